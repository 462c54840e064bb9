using System.Collections.Immutable;
using System.Threading.Channels;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Observing;

/// <summary>
/// A hypervisor that is only searched and read unless the gate is open. While VMs are given back, it is told that none is managed.
/// </summary>
internal sealed class GatedHypervisor
    : IHypervisor, IKnowsVms, IKnowsHosts, IDescribesVms, IFollowsDisks, IFollowsOperations, IMigratesVms, IObservesVms,
        IChecksGuests, IUsesStorage, IReplicatesDisks, IHasQuorumDevice, IKnowsHostWork
{
    private static readonly Task<IReadOnlyList<VmDescription>> Nothing = Task.FromResult<IReadOnlyList<VmDescription>>([]);
    private static readonly Task<ProbeAnswer> CannotCheck = Task.FromResult(new ProbeAnswer(ProbeOutcome.Unknown, "the driver cannot"));

    private readonly IHypervisor _inner;
    private readonly ActionGate _gate;

    // Only the decision loop touches these.
    private IReadOnlyDictionary<VmName, VmDefinition>? _configured;
    private bool _isCurrent;

    public GatedHypervisor(IHypervisor inner, ActionGate gate)
    {
        (_inner, _gate) = (inner, gate);
        gate.Changed += Tell;
    }

    public ChannelReader<VmNotice> Notices => _inner.Notices;

    public IReadOnlyDictionary<VmName, int> Progress => (_inner as IMigratesVms)?.Progress ?? ImmutableDictionary<VmName, int>.Empty;

    public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => _gate.IsOpen
        ? _inner.StartAsync(order, cancel)
        : Task.FromResult(new StartAnswer(order.Vm, order.Epoch, false, 0, ActionGate.Refusal));

    public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) =>
        _gate.IsOpen ? _inner.StopAsync(vm, grace, cancel) : Task.FromResult(new StopAnswer(vm, false, ActionGate.Refusal));

    public Task<MigrationAnswer> MigrateAsync(VmName vm, MigrationOrder order) => _gate.IsOpen && _inner is IMigratesVms migrates
        ? migrates.MigrateAsync(vm, order)
        : Task.FromResult(new MigrationAnswer(MigrationOutcome.Failed, ActionGate.Refusal));

    /// <summary>A driver corrects its hypervisor's configuration while it describes it.</summary>
    public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) =>
        _gate.IsOpen ? (_inner as IDescribesVms)?.DescribeAsync(cancel) ?? Nothing : InspectAsync(cancel);

    public Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) =>
        (_inner as IObservesVms)?.InspectAsync(cancel) ?? Nothing;

    public async Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel)
    {
        if (_gate.State != ActionGateState.GivingBack) return [ActionGate.Refusal];
        return _inner is IObservesVms observes ? await observes.GiveBackAsync(autostart, cancel) : [];
    }

    public bool HadAutostart(VmName vm) => _inner is IObservesVms observes && observes.HadAutostart(vm);

    public void Know(IReadOnlyDictionary<VmName, VmDefinition> managed)
    {
        _configured = managed;
        Tell();
    }

    public void Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack) => (_inner as IObservesVms)?.Know(givenBack);

    public void Confirm(bool isCurrent)
    {
        _isCurrent = isCurrent;
        Tell();
    }

    public void Know(IReadOnlyDictionary<MemberName, bool> hosts) => (_inner as IKnowsHosts)?.Know(hosts);

    public void Know(IReadOnlyDictionary<VmName, VmPlace> places) => (_inner as IFollowsOperations)?.Know(places);

    public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => _inner.FindAsync(cancel);

    public async Task<HostSearch> SearchAsync(CancellationToken cancel)
    {
        if (_inner is not IFollowsOperations follows)
            return new(await _inner.FindAsync(cancel), ImmutableDictionary<VmName, VmActivity>.Empty);
        var wasGivingBack = _gate.State == ActionGateState.GivingBack;
        var search = await follows.SearchAsync(cancel);
        // Meanwhile the driver is told that no VM is managed, and would list the configured ones as unmanaged.
        return wasGivingBack || _gate.State == ActionGateState.GivingBack ? search with { Guests = null } : search;
    }

    public bool IsOtherGuest(VmName vm, HookCall hook) => _inner is IFollowsOperations follows && follows.IsOtherGuest(vm, hook);

    public RequestStart Identify(VmName vm, HookCall hook) => ((IFollowsOperations)_inner).Identify(vm, hook);

    public Task<string> LacksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _inner.LacksAsync(vm, definition, cancel);

    public Task<ProbeAnswer> PingGuestAgentAsync(VmName vm, TimeSpan timeout, CancellationToken cancel) =>
        (_inner as IChecksGuests)?.PingGuestAgentAsync(vm, timeout, cancel) ?? CannotCheck;

    public Task<ProbeAnswer> RunInGuestAsync(VmName vm, ProbeConfig probe, CancellationToken cancel) =>
        (_inner as IChecksGuests)?.RunInGuestAsync(vm, probe, cancel) ?? CannotCheck;

    public Task<ProbeAnswer> ReadDisksAsync(VmName vm, VmConfig config, TimeSpan timeout, CancellationToken cancel) =>
        (_inner as IChecksGuests)?.ReadDisksAsync(vm, config, timeout, cancel) ?? CannotCheck;

    public Task<bool> ResumeAfterIoErrorAsync(VmName vm, CancellationToken cancel) =>
        _gate.IsOpen && _inner is IChecksGuests checks ? checks.ResumeAfterIoErrorAsync(vm, cancel) : Task.FromResult(false);

    /// <summary>The driver changes storage only in a start, a stop or a release.</summary>
    public void Use(IStorageAuthority authority) => (_inner as IUsesStorage)?.Use(authority);

    public Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        (_inner as IUsesStorage)?.LookAtDisksAsync(vm, definition, cancel) ?? Task.FromResult(DiskFacts.None);

    public Task ReleaseDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _gate.IsOpen && _inner is IUsesStorage storage ? storage.ReleaseDisksAsync(vm, definition, cancel) : Task.CompletedTask;

    public Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel) =>
        (_inner as IUsesStorage)?.LookAtReplicaAsync(resource, cancel) ?? Task.FromResult<ReplicaCopy?>(null);

    public Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        (_inner as IReplicatesDisks)?.LookAtReplicationAsync(vm, definition, cancel) ?? Task.FromResult(ReplicationFacts.Shared);

    public Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel) =>
        _gate.IsOpen && _inner is IReplicatesDisks replicates
            ? replicates.ReplicateAsync(vm, order, cancel)
            : Task.FromResult(new ReplicationAnswer(ActionGate.Refusal));

    public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) =>
        (_inner as IHasQuorumDevice)?.LookAtDeviceAsync(cancel) ?? Task.FromResult((DeviceVote.NeverLowered, false));

    public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) =>
        _gate.IsOpen && _inner is IHasQuorumDevice device ? device.RestoreVoteAsync(isOtherHostRunning, cancel) : Task.CompletedTask;

    public string? RunningBackup() => (_inner as IKnowsHostWork)?.RunningBackup();

    public string? WhyStorageNeedsHost() => (_inner as IKnowsHostWork)?.WhyStorageNeedsHost();

    public LiveDisks? DisksOf(VmName vm) => (_inner as IFollowsDisks)?.DisksOf(vm);

    public ValueTask DisposeAsync() => _inner.DisposeAsync();

    /// <summary>
    /// Passes the VMs to the driver, which needs them for its scans. It takes over or gives back VMs only while the list is confirmed.
    /// </summary>
    private void Tell()
    {
        if (_inner is not IKnowsVms driver) return;
        var state = _gate.State;
        if (state == ActionGateState.Closed) driver.Confirm(false);
        if (state == ActionGateState.GivingBack) Know(_gate.GivenBack);
        if (state == ActionGateState.GivingBack) driver.Know(ImmutableDictionary<VmName, VmDefinition>.Empty);
        else if (_configured is not null) driver.Know(_configured);
        if (state != ActionGateState.Closed) driver.Confirm(_isCurrent);
    }
}
