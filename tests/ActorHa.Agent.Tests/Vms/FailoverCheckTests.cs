using System.Threading.Channels;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Agent.Tests.Observing;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Vms;

/// <summary>Which VMs a host checks before it must take them, how often, and what it says.</summary>
public sealed class FailoverCheckTests
{
    private static readonly MemberName Self = new("rainbowdash"), Owner = new("applejack");
    private static readonly VmConfig Movable = new(0, 64, true, [], 3, default, default, "", "");
    private readonly FakeTimeProvider _time = new();
    private readonly ClusterReadModel _readModel = new();
    private readonly Dictionary<string, string> _lacks = [];
    private readonly List<string> _asked = [];
    private readonly FailoverCheck _check;
    private ClusterState _state = PowerOnly.Site(Owner, "192.0.2.7");

    public FailoverCheckTests() => _check = new FailoverCheck(Self, new Looking(_lacks, _asked), _readModel, _time) { Storage = null };

    [Fact]
    public async Task Only_vms_that_could_fail_over_here_are_checked_and_seldom_while_nothing_is_missing()
    {
        Runs("mail", Movable);
        Runs("pinned", Movable with { Failover = false });
        Runs("elsewhere", Movable with { Hosts = [Owner] });
        Runs("here", Movable, Self);
        Runs("stopped", Movable, isWanted: false);
        await ChecksAsync(6);
        Assert.Equal(["mail"], _asked);
        await ChecksAsync(1);
        Runs("mail", Movable with { Definition = "another" });
        await ChecksAsync(1);
        Assert.Equal(["mail", "mail", "mail"], _asked);
        Assert.Empty(_check.Alarms);
    }

    [Fact]
    public async Task A_need_that_cannot_be_checked_is_named_without_an_alarm()
    {
        Runs("mail", Movable);
        Runs("router", Movable);
        await ChecksAsync(1);
        Assert.Equal(new("router", "VLAN 20 on the switch"), Assert.Single(_check.UncheckedNeeds!));
        Assert.Empty(_check.Alarms);
    }

    [Fact]
    public void The_gate_passes_such_a_need_on() =>
        Assert.Equal("VLAN 20 on the switch", OpenGate.For(new Looking(_lacks, _asked)).UncheckedNeeds(new("router")));

    [Fact]
    public async Task A_prerequisite_missing_twice_in_a_row_is_an_alarm_until_it_returns_or_is_not_needed()
    {
        Runs("mail", Movable);
        Runs("lists", Movable);
        _lacks["mail"] = _lacks["lists"] = "the bridge br7";
        await ChecksAsync(1);
        Assert.Empty(_check.Alarms);
        await ChecksAsync(1);
        const string because = "lists, mail could not fail over to rainbowdash, which lacks the bridge br7";
        Assert.Equal(new("failover-would-fail", because) { Subject = "rainbowdash lacks the bridge br7" }, Assert.Single(_check.Alarms));
        _lacks.Remove("lists");
        await ChecksAsync(1);
        Assert.StartsWith("mail could not", Assert.Single(_check.Alarms).Because);
        Runs("mail", Movable, isWanted: false);
        await ChecksAsync(1);
        Assert.Empty(_check.Alarms);
    }

    [Fact]
    public async Task A_missing_mount_is_few_alarms_for_many_vms()
    {
        for (var i = 10; i < 30; i++)
        {
            Runs($"vm{i}", Movable);
            _lacks[$"vm{i}"] = $"/srv/vm{i}.img";
        }

        await ChecksAsync(2);
        Assert.Equal(4, _check.Alarms.Count);
        Assert.Equal("vm13, vm14, vm15, vm16 and 13 more could not fail over to rainbowdash either", _check.Alarms[^1].Because);
    }

    [Fact]
    public async Task Many_vms_are_checked_in_turn_and_all_at_once_when_one_lacks_something()
    {
        var names = Enumerable.Range(100, 100).Select(i => $"vm{i}").ToList();
        names.ForEach(name => Runs(name, Movable));
        await ChecksAsync(6);
        _asked.Clear();
        await ChecksAsync(100);
        Assert.Equal(names, _asked.Order());
        names.ForEach(name => _lacks[name] = "the bridge br7");
        await ChecksAsync(3);
        Assert.Equal(100, _check.Lacks?.Count);
    }

    [Fact]
    public async Task The_decision_loop_is_told_which_vms_were_checked_and_what_each_lacks()
    {
        FailoverLacksReported? told = null;
        var check = new FailoverCheck(Self, new Looking(_lacks, _asked), _readModel, _time)
        {
            Tell = report => told = report,
            Storage = null,
        };
        Runs("mail", Movable);
        Runs("lists", Movable);
        _lacks["mail"] = "the bridge br7";
        for (var round = 0; round < 2; round++)
        {
            await check.CheckAsync(CancellationToken.None);
            _time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.Equal(["lists: ", "mail: the bridge br7"], told!.Missing.Select(vm => $"{vm.Key}: {vm.Value}"));
    }

    [Fact]
    public async Task A_refused_start_is_an_alarm_and_counts_for_the_forecast_but_not_for_the_rules_that_fence()
    {
        FailoverLacksReported? told = null;
        const string Refusal = "KVM (a start there has failed: KVM virtualisation configured, but not available)";
        var check = new FailoverCheck(Self, new Looking(_lacks, _asked) { Refusal = Refusal }, _readModel, _time)
        {
            Tell = report => told = report,
            Storage = null,
        };
        Runs("mail", Movable);
        await check.CheckAsync(CancellationToken.None);
        await check.CheckAsync(CancellationToken.None);

        Assert.EndsWith(Refusal, Assert.Single(check.Alarms).Because);
        Assert.Equal((Refusal, ""), (check.Lacks!["mail"], told!.Missing[new("mail")]));
    }

    [Fact]
    public async Task A_look_at_the_disks_that_fails_is_an_alarm_until_one_succeeds()
    {
        var disks = new FailingStorage { Error = "lvs exited with code 5" };
        var monitor = new StorageMonitor(Self, disks, UnusedStorage.Replication, _readModel, _ => { }, _time);
        var check = new FailoverCheck(Self, new Looking(_lacks, _asked), _readModel, _time) { Storage = monitor };
        Runs("mail", Movable);
        await RoundAsync();
        await RoundAsync();
        Assert.Contains(disks.Error, Assert.Single(check.Alarms).Because);
        disks.Error = null;
        await RoundAsync();
        Assert.Empty(check.Alarms);

        async Task RoundAsync()
        {
            await monitor.LookAsync(CancellationToken.None);
            await check.CheckAsync(CancellationToken.None);
            _time.Advance(TimeSpan.FromSeconds(5));
        }
    }

    private void Runs(string name, VmConfig config, MemberName? on = null, bool isWanted = true)
    {
        var (vm, host) = (new VmName(name), on ?? Owner);
        _state = _state.With(host, h => h with { Joined = new Incarnation(1), Admitted = new Incarnation(1) });
        _state = _state with { Config = _state.Config with { Vms = _state.Config.Vms.SetItem(vm, config) } };
        _state = _state.With(vm, v => v with { Owner = new Owner(host, new Incarnation(1)), Active = true, Wanted = isWanted });
        _readModel.Publish(new DecisionSnapshot(_state, new JournalHead(1, 3, ""), 3, new View { Self = Self, Run = new AgentRun("run") }, [], null));
    }

    private async Task ChecksAsync(int rounds)
    {
        for (var i = 0; i < rounds; i++)
        {
            await _check.CheckAsync(CancellationToken.None);
            _time.Advance(TimeSpan.FromSeconds(5));
        }
    }

    private sealed class FailingStorage : IUsesStorage
    {
        public string? Error { get; set; }

        public Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
            Error is null ? Task.FromResult(DiskFacts.None) : throw new IOException(Error);

        public void Use(IStorageAuthority authority) => throw new NotSupportedException();

        public Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel) => throw new NotSupportedException();
    }

    /// <summary>Only looks: whatever else is asked of it is a mistake.</summary>
    private sealed class Looking(Dictionary<string, string> lacks, List<string> asked) : IHypervisor
    {
        public ChannelReader<VmNotice> Notices => throw new NotSupportedException();

        public string Refusal { get; init; } = "";

        public string RefusedStart(VmName vm, VmDefinition definition) => Refusal;

        public string UncheckedNeeds(VmName vm) => vm.Value == "router" ? "VLAN 20 on the switch" : "";

        public Task<string> LacksAsync(VmName vm, VmDefinition definition, CancellationToken cancel)
        {
            asked.Add(vm.Value);
            return Task.FromResult(lacks.GetValueOrDefault(vm.Value, ""));
        }

        public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => throw new NotSupportedException();

        public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => throw new NotSupportedException();

        public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
