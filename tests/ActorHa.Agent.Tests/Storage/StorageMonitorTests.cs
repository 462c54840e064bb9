using ActorHa.Agent.Quorum;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Storage;

/// <summary>How often a host looks at the disks of many VMs.</summary>
public sealed class StorageMonitorTests
{
    private static readonly MemberName Self = new("applejack");
    private static readonly string[] Plain = [.. Enumerable.Range(100, 50).Select(i => $"vm{i}")];
    private readonly FakeTimeProvider _time = new();
    private readonly ClusterReadModel _readModel = new();
    private readonly List<string> _asked = [];
    private readonly Replicas _replicas = new();
    private readonly StorageMonitor _monitor;
    private ClusterState _state = PowerOnly.Site(Self, "192.0.2.7");
    private StorageReported? _told;

    public StorageMonitorTests() => _monitor =
        new(Self, new Disks(_asked), _replicas, _readModel, said => _told = said, _time);

    [Fact]
    public async Task Plain_disks_take_turns_and_hold_up_neither_replicas_nor_a_changed_vm()
    {
        foreach (var vm in Plain.Append("replicated")) Define(vm, "");
        await RoundsAsync(30);
        Assert.Equal(51, _told?.Vms.Count);
        await RoundsAsync(150);
        Assert.Equal(50, _asked.RemoveAll(vm => vm == "replicated"));
        Assert.Equal(Plain, _asked.Order());
        Define("vm149", "another");
        await RoundsAsync(1);
        Assert.Contains("vm149", _asked);
    }

    [Fact]
    public async Task A_disk_that_is_missing_is_looked_for_as_often_as_a_replica()
    {
        foreach (var vm in Plain.Append("missing")) Define(vm, "");
        await RoundsAsync(30);
        await RoundsAsync(30);
        Assert.Equal(10, _asked.Count(vm => vm == "missing"));
    }

    [Fact]
    public async Task A_recorded_resource_is_followed_until_a_configured_vm_has_it()
    {
        _state = _state with { Replicas = _state.Replicas.SetItem("r0", new(Self, PeerCopy.Outdated, 1)) };
        Define("mail", "");
        await RoundsAsync(6);
        Assert.Equal(2, _asked.Count(name => name == "r0"));
        Assert.Equal("r0", Assert.Single(_told!.UnmanagedReplicas.Replicas).Resource);

        _state = _state with { Vms = _state.Vms.SetItem(new("mail"), new() { Storage = new(Self, [], new(["r0"])) }) };
        Define("mail", "");
        await RoundsAsync(6);
        Assert.DoesNotContain("r0", _asked);
        Assert.Empty(_told.UnmanagedReplicas.Replicas);
    }

    [Fact]
    public async Task A_failed_look_at_a_replica_is_reported_in_its_own_words_until_one_succeeds()
    {
        var mail = new VmName("mail");
        Define("mail", "", maxDataLoss: TimeSpan.FromMinutes(10));
        await RoundsAsync(6);

        _replicas.Failure = "pool I/O is currently suspended";
        await RoundsAsync(6);
        Assert.Equal(_replicas.Failure, _told!.Vms[mail].Replication!.LookFailure);
        Assert.Contains(_replicas.Failure, _monitor.FailureOf(mail), StringComparison.Ordinal);

        _replicas.Failure = null;
        await RoundsAsync(6);
        Assert.Null(_told.Vms[mail].Replication!.LookFailure);
        Assert.Null(_monitor.FailureOf(mail));
    }

    private void Define(string vm, string definition, TimeSpan? maxDataLoss = null)
    {
        var config = new VmConfig(0, 64, true, [], 3, default, default, "", "") { Definition = definition, MaxDataLoss = maxDataLoss };
        _state = _state with { Config = _state.Config with { Vms = _state.Config.Vms.SetItem(new(vm), config) } };
        _readModel.Publish(new DecisionSnapshot(_state, new JournalHead(1, 3, ""), 3, new View { Self = Self, Run = new AgentRun("run") }, [], null));
    }

    private async Task RoundsAsync(int rounds)
    {
        _asked.Clear();
        for (var i = 0; i < rounds; i++)
        {
            await _monitor.LookAsync(CancellationToken.None);
            _time.Advance(TimeSpan.FromSeconds(2));
        }
    }

    private sealed class Replicas : IReplicatesDisks
    {
        public string? Failure { get; set; }

        public Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
            Failure is null ? Task.FromResult(new ReplicationFacts()) : Task.FromException<ReplicationFacts>(new IOException(Failure));

        public Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel) =>
            throw new NotSupportedException();
    }

    private sealed class Disks(List<string> asked) : IUsesStorage
    {
        public Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel)
        {
            asked.Add(vm.Value);
            return Task.FromResult(vm.Value switch
            {
                "replicated" => new DiskFacts { Replicas = [new("r0")] },
                "missing" => new DiskFacts { Missing = new(["/a.img"]) },
                _ => DiskFacts.None,
            });
        }

        public void Use(IStorageAuthority authority) => throw new NotSupportedException();

        public Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel)
        {
            asked.Add(resource);
            return Task.FromResult<ReplicaCopy?>(new(resource));
        }
    }
}
