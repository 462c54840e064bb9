using System.Collections.Immutable;
using System.Threading.Channels;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Tests.Observing;

/// <summary>Whatever a module asks of its drivers, only readings reach them until the journal says that the cluster is protected.</summary>
public sealed class ActionGateTests : IDisposable
{
    private static readonly MemberName Self = new("applejack");
    private static readonly VmName Mail = new("mail");
    private static readonly ClusterState Protected = ClusterState.Empty with { ConfigNumber = 1 };
    private static readonly ClusterState Observing = Protected with { Observation = new(1) };
    private static readonly ClusterState GivingBack = Protected with { Observation = new(2) { WasProtected = true, GivingBack = [Self] } };

    private readonly ActionGate _gate = new();
    private readonly Drivers _drivers = new();
    private readonly AgentDrivers _parts;

    public ActionGateTests() => _parts = _gate.Guard(
        new AgentDrivers(null!, null!, null!, null!, _drivers, (_, _, _) => _drivers, [], () => default), UnusedStorage.Authority);

    [Fact]
    public async Task Nothing_acts_before_the_journal_is_read_or_in_observe_mode()
    {
        Assert.Equal(["inspect"], await TryEverythingAsync());
        foreach (var state in new[] { null, ClusterState.Empty, Observing, GivingBack })
        {
            _gate.Follow(Self, state);
            Assert.Equal(["inspect"], await TryEverythingAsync());
        }
        _gate.Follow(Self, Protected);
        Assert.Equal(["off", "on", "check", "start", "stop", "shut down", "describe", "vote", "open"], await TryEverythingAsync());
    }

    [Theory]
    [InlineData("GatedWatchdog")]
    [InlineData("GatedDevice")]
    [InlineData("GatedHypervisor")]
    public void A_gate_hides_no_method_of_its_driver_behind_the_default_of_an_interface(string name)
    {
        var gate = typeof(ActionGate).Assembly.GetTypes().Single(type => type.Name == name);
        var implementations = gate.GetInterfaces().SelectMany(each => gate.GetInterfaceMap(each).TargetMethods);
        Assert.Empty(implementations.Where(method => method.DeclaringType != gate).Select(method => method.Name));
    }

    [Fact]
    public void Routes_are_allowed_from_protect_until_every_host_has_given_its_vms_back()
    {
        var config = PowerOnly.Site(Self, "192.0.2.7").Config;
        bool? AllowsRoutes(ClusterState? state)
        {
            _gate.Follow(new MemberName("witness"), state);
            return _gate.AllowsRoutes;
        }

        Assert.Null(AllowsRoutes(null));
        Assert.Null(AllowsRoutes(ClusterState.Empty));
        Assert.False(AllowsRoutes(Observing with { Config = config }));
        Assert.True(AllowsRoutes(Protected with { Config = config }));
        Assert.True(AllowsRoutes(GivingBack with { Config = config }));
    }

    [Fact]
    public void A_driver_may_take_vms_only_when_protected_and_is_told_that_it_has_none_while_it_gives_them_back()
    {
        var hypervisor = (GatedHypervisor)_parts.Hypervisor!;
        _gate.Follow(Self, Observing);
        var managed = new Dictionary<VmName, VmDefinition> { [Mail] = new("libvirt", "") };
        hypervisor.Update(HypervisorUpdate.Of(Observing, Self) with { Managed = managed });
        hypervisor.Confirm(true);
        Assert.Empty(_drivers.Confirmed);
        _gate.Follow(Self, Protected);
        Assert.Equal([1], _drivers.Confirmed.Distinct());
        _drivers.Confirmed.Clear();
        _gate.Follow(Self, GivingBack);
        _gate.Follow(Self, Observing);
        Assert.Equal([0], _drivers.Confirmed.Distinct());
        Assert.Equal(1, _drivers.Known);
    }

    [Fact]
    public void A_driver_learns_of_released_vms_before_they_are_missing_from_the_managed_ones()
    {
        _gate.Follow(Self, Protected);
        ((GatedHypervisor)_parts.Hypervisor!).Update(HypervisorUpdate.Of(Protected, Self));
        Assert.Equal(["hosts", "given back", "managed", "places"], _drivers.Calls);
    }

    [Fact]
    public void A_running_watchdog_is_taken_up_only_if_it_may_be_ours()
    {
        _drivers.IsRunning = true;
        _gate.Follow(Self, Observing);
        Assert.Throws<WatchdogException>(Watchdog.Open);
        _gate.Follow(Self, GivingBack);
        Assert.True(Watchdog.Open().Running);
    }

    [Fact]
    public void An_inherited_deadline_lets_a_running_watchdog_be_opened_before_the_journal_is_read()
    {
        var inherited = _gate.Guard(_drivers, hasInheritedDeadline: true);
        Assert.Throws<WatchdogException>(inherited.Open);
        _drivers.IsRunning = true;
        Assert.Throws<WatchdogException>(Watchdog.Open);
        Assert.True(inherited.Open().Running);
    }

    public void Dispose() => _drivers.Dispose();

    private IWatchdogDevice Watchdog => _gate.Guard(_drivers, hasInheritedDeadline: false);

    private async Task<List<string>> TryEverythingAsync()
    {
        _drivers.Calls.Clear();
        var device = _parts.MakeDevice("ims", new("modular-server", ImmutableSortedDictionary<string, string>.Empty), "1");
        await device.ForceOffAsync(null, default, default);
        await device.PowerOnAsync(default, default);
        await device.CheckAsync([], default, default);
        await _parts.Hypervisor!.StartAsync(new(Mail, Epoch.None, ""), default);
        await _parts.Hypervisor.StopAsync(Mail, default, default);
        await _parts.Hypervisor.ShutDownAsync(Mail, default, default);
        await ((IDescribesVms)_parts.Hypervisor).DescribeAsync(default);
        await ((IHasQuorumDevice)_parts.Hypervisor).RestoreVoteAsync(true, default);
        Record.Exception(Watchdog.Open);
        return _drivers.Calls;
    }

    private sealed class Drivers
        : IHypervisor, IKnowsVms, IKnowsHosts, IObservesVms, IFollowsOperations, IDescribesVms, IHasQuorumDevice,
            IFenceDevice, IWatchdogDevice
    {
        private bool _isCurrent;

        public List<string> Calls { get; } = [];

        /// <summary>The lengths of the lists that it has had while it was allowed to act on them.</summary>
        public List<int> Confirmed { get; } = [];

        public int Known { get; private set; }

        public bool IsRunning { get; set; }

        public string Name => "all drivers";

        public ChannelReader<VmNotice> Notices => throw new NotSupportedException();

        public void Know(IReadOnlyDictionary<VmName, VmDefinition> managed)
        {
            Calls.Add("managed");
            Known = managed.Count;
            Confirm(_isCurrent);
        }

        public void Know(IReadOnlyDictionary<MemberName, bool> hosts) => Calls.Add("hosts");

        public void Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack) => Calls.Add("given back");

        public void Know(IReadOnlyDictionary<VmName, VmPlace> places) => Calls.Add("places");

        public Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) =>
            Task.FromResult<IReadOnlyList<VmDescription>>([]);

        public Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel) =>
            throw new NotSupportedException();

        public bool HadAutostart(VmName vm) => false;

        public Task<HostSearch> SearchAsync(CancellationToken cancel) => throw new NotSupportedException();

        public RequestStart Identify(VmName vm, HookCall hook) => throw new NotSupportedException();

        public void Confirm(bool isCurrent)
        {
            if (_isCurrent = isCurrent) Confirmed.Add(Known);
        }

        public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => Note<StartAnswer>("start");

        public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => Note<StopAnswer>("shut down");

        public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => Note<StopAnswer>("stop");

        public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) => Note<IReadOnlyList<VmDescription>>("describe");

        public Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan time, CancellationToken cancel) => Note<SwitchAnswer>("off");

        public Task<SwitchAnswer> PowerOnAsync(TimeSpan time, CancellationToken cancel) => Note<SwitchAnswer>("on");

        public Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> macs, TimeSpan time, CancellationToken cancel) =>
            Note<ProtectionCheck>("check");

        public Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> macs, TimeSpan time, CancellationToken cancel) =>
            Note<ProtectionCheck>("inspect");

        public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) => Note<bool>("vote");

        public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) => throw new NotSupportedException();

        public WatchdogFacts Open()
        {
            Calls.Add("open");
            return Look();
        }

        public WatchdogFacts Look() => new("test", true, true, IsRunning);

        public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => throw new NotSupportedException();

        public Task<PowerReading> ReadAsync(TimeSpan time, CancellationToken cancel) => throw new NotSupportedException();

        public SwitchStamp? Stamp() => null;

        public TimeSpan ReadTimeout() => throw new NotSupportedException();

        public void SetTimeout(TimeSpan timeout) => throw new NotSupportedException();

        public void Feed() => throw new NotSupportedException();

        public bool Release() => throw new NotSupportedException();

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;

        private Task<T> Note<T>(string call)
        {
            Calls.Add(call);
            return Task.FromResult<T>(default!);
        }
    }
}
