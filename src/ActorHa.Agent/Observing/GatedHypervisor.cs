using System.Collections.Immutable;
using System.Threading.Channels;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Observing;

/// <summary>
/// A hypervisor that is only searched and read unless the gate is open. While VMs are given back, it is told that none is managed.
/// It offers every capability, and answers by itself for one that the driver lacks.
/// </summary>
public sealed class GatedHypervisor
    : IHypervisor, IDescribesVms, IFollowsDisks, IFollowsOperations, IMigratesVms, IObservesVms,
        IChecksGuests, IUsesStorage, IReplicatesDisks, IHoldsDisks, IHasQuorumDevice, IKnowsHostWork
{
    private static readonly Task<IReadOnlyList<VmDescription>> Nothing = Task.FromResult<IReadOnlyList<VmDescription>>([]);
    private static readonly Task<ProbeAnswer> CannotCheck = Task.FromResult(new ProbeAnswer(ProbeOutcome.Unknown, "the driver cannot"));

    private readonly IHypervisor _inner;
    private readonly ActionGate _gate;

    // The driver's optional capabilities; null = it lacks that one.
    private readonly IKnowsVms? _vms;
    private readonly IKnowsHosts? _hosts;
    private readonly IDescribesVms? _descriptions;
    private readonly IFollowsDisks? _disks;
    private readonly IFollowsOperations? _operations;
    private readonly IMigratesVms? _migrations;
    private readonly IObservesVms? _observation;
    private readonly IChecksGuests? _checks;
    private readonly IUsesStorage? _storage;
    private readonly IReplicatesDisks? _replication;
    private readonly IHoldsDisks? _holds;
    private readonly IHasQuorumDevice? _quorumDevice;
    private readonly IKnowsHostWork? _work;

    // Only the decision loop touches these.
    private IReadOnlyDictionary<VmName, VmDefinition>? _configured;
    private bool _isCurrent;

    /// <summary>Puts a driver behind a gate, and connects its storage to the cluster. Without that, no start would compare disks.</summary>
    public GatedHypervisor(IHypervisor inner, ActionGate gate, IStorageAuthority authority)
    {
        (_inner, _gate) = (inner, gate);
        _vms = inner as IKnowsVms;
        _hosts = inner as IKnowsHosts;
        _descriptions = inner as IDescribesVms;
        _disks = inner as IFollowsDisks;
        _operations = inner as IFollowsOperations;
        _migrations = inner as IMigratesVms;
        _observation = inner as IObservesVms;
        _checks = inner as IChecksGuests;
        _storage = inner as IUsesStorage;
        _replication = inner as IReplicatesDisks;
        _holds = inner as IHoldsDisks;
        _quorumDevice = inner as IHasQuorumDevice;
        _work = inner as IKnowsHostWork;
        Use(authority);
        gate.Changed += Tell;
    }

    /// <inheritdoc/>
    public ChannelReader<VmNotice> Notices => _inner.Notices;

    /// <inheritdoc/>
    public IReadOnlyDictionary<VmName, int> Progress => _migrations?.Progress ?? ImmutableDictionary<VmName, int>.Empty;

    /// <inheritdoc/>
    public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => _gate.IsOpen
        ? _inner.StartAsync(order, cancel)
        : Task.FromResult(new StartAnswer(order.Vm, order.Epoch, false, 0, ActionGate.Refusal));

    /// <inheritdoc/>
    public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) =>
        _gate.IsOpen ? _inner.StopAsync(vm, grace, cancel) : Task.FromResult(new StopAnswer(vm, false, ActionGate.Refusal));

    /// <inheritdoc/>
    public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) =>
        _gate.IsOpen ? _inner.ShutDownAsync(vm, grace, cancel) : Task.FromResult(new StopAnswer(vm, false, ActionGate.Refusal));

    /// <inheritdoc/>
    public Task<MigrationAnswer> MigrateAsync(VmName vm, MigrationOrder order) => _gate.IsOpen && _migrations is not null
        ? _migrations.MigrateAsync(vm, order)
        : Task.FromResult(new MigrationAnswer(MigrationOutcome.Failed, ActionGate.Refusal));

    /// <summary>A driver corrects its hypervisor's configuration while it describes it.</summary>
    public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) =>
        _gate.IsOpen ? _descriptions?.DescribeAsync(cancel) ?? Nothing : InspectAsync(cancel);

    /// <inheritdoc/>
    public Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) =>
        _observation?.InspectAsync(cancel) ?? Nothing;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel)
    {
        if (_gate.State != ActionGateState.GivingBack) return [ActionGate.Refusal];
        return _observation is not null ? await _observation.GiveBackAsync(autostart, cancel) : [];
    }

    /// <inheritdoc/>
    public bool HadAutostart(VmName vm) => _observation is not null && _observation.HadAutostart(vm);

    /// <summary>Passes a new state to the driver. Only the decision loop calls this.</summary>
    public void Update(HypervisorUpdate update)
    {
        _hosts?.Know(update.Hosts);

        // The released VMs come first, because the driver gives a VM back as soon as it is missing from the managed ones.
        _observation?.Know(update.GivenBack);
        _configured = update.Managed;
        Tell();

        // New places can make the driver write definitions, so it must have those by now.
        _operations?.Know(update.Places);
    }

    /// <summary>See <see cref="IKnowsVms.Confirm"/>. Only the decision loop calls this.</summary>
    public void Confirm(bool isCurrent)
    {
        _isCurrent = isCurrent;
        Tell();
    }

    void IObservesVms.Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack) => _observation?.Know(givenBack);

    void IFollowsOperations.Know(IReadOnlyDictionary<VmName, VmPlace> places) => _operations?.Know(places);

    /// <inheritdoc/>
    public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => _inner.FindAsync(cancel);

    /// <inheritdoc/>
    public async Task<HostSearch> SearchAsync(CancellationToken cancel)
    {
        if (_operations is null)
            return new(await _inner.FindAsync(cancel), ImmutableDictionary<VmName, VmActivity>.Empty);
        var wasGivingBack = _gate.State == ActionGateState.GivingBack;
        var search = await _operations.SearchAsync(cancel);
        // Meanwhile the driver is told that no VM is managed, and would list the configured ones as unmanaged.
        return wasGivingBack || _gate.State == ActionGateState.GivingBack ? search with { Guests = null } : search;
    }

    /// <inheritdoc/>
    public bool IsOtherGuest(VmName vm, HookCall hook) => _operations is not null && _operations.IsOtherGuest(vm, hook);

    /// <inheritdoc/>
    public RequestStart Identify(VmName vm, HookCall hook) =>
        _operations?.Identify(vm, hook) ?? throw new NotSupportedException("the driver has no hook");

    /// <inheritdoc/>
    public Task<string> LacksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _inner.LacksAsync(vm, definition, cancel);

    /// <inheritdoc/>
    public string RefusedStart(VmName vm, VmDefinition definition) => _inner.RefusedStart(vm, definition);

    /// <inheritdoc/>
    public string UncheckedNeeds(VmName vm) => _inner.UncheckedNeeds(vm);

    /// <inheritdoc/>
    public Task<ProbeAnswer> PingGuestAgentAsync(VmName vm, TimeSpan timeout, CancellationToken cancel) =>
        _checks?.PingGuestAgentAsync(vm, timeout, cancel) ?? CannotCheck;

    /// <inheritdoc/>
    public Task<ProbeAnswer> RunInGuestAsync(VmName vm, ProbeConfig probe, CancellationToken cancel) =>
        _checks?.RunInGuestAsync(vm, probe, cancel) ?? CannotCheck;

    /// <inheritdoc/>
    public Task<ProbeAnswer> ReadDisksAsync(VmName vm, VmConfig config, TimeSpan timeout, CancellationToken cancel) =>
        _checks?.ReadDisksAsync(vm, config, timeout, cancel) ?? CannotCheck;

    /// <inheritdoc/>
    public Task<bool> ResumeAfterIoErrorAsync(VmName vm, CancellationToken cancel) =>
        _gate.IsOpen && _checks is not null ? _checks.ResumeAfterIoErrorAsync(vm, cancel) : Task.FromResult(false);

    /// <summary>The driver changes storage only in a start, a stop or a release.</summary>
    public void Use(IStorageAuthority authority) => _storage?.Use(authority);

    /// <inheritdoc/>
    public Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _storage?.LookAtDisksAsync(vm, definition, cancel) ?? Task.FromResult(DiskFacts.None);

    /// <inheritdoc/>
    public Task ReleaseDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _gate.IsOpen && _storage is not null ? _storage.ReleaseDisksAsync(vm, definition, cancel) : Task.CompletedTask;

    /// <inheritdoc/>
    public Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel) =>
        _storage?.LookAtReplicaAsync(resource, cancel) ?? Task.FromResult<ReplicaCopy?>(null);

    /// <inheritdoc/>
    public Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _replication?.LookAtReplicationAsync(vm, definition, cancel) ?? Task.FromResult(ReplicationFacts.Shared);

    /// <inheritdoc/>
    public Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel) =>
        _gate.IsOpen && _replication is not null
            ? _replication.ReplicateAsync(vm, order, cancel)
            : Task.FromResult(new ReplicationAnswer(ActionGate.Refusal));

    /// <inheritdoc/>
    public Task HoldDisksAsync(VmDefinition definition, CancellationToken cancel) =>
        _gate.IsOpen && _holds is not null
            ? _holds.HoldDisksAsync(definition, cancel)
            : Task.FromException(new IOException(ActionGate.Refusal));

    /// <summary>Also passes in observe mode, because it only takes back what ActorHa has done.</summary>
    public Task EndHoldsAsync(Func<string, bool> isNeeded, CancellationToken cancel) =>
        _holds?.EndHoldsAsync(isNeeded, cancel) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) =>
        _quorumDevice?.LookAtDeviceAsync(cancel) ?? Task.FromResult((DeviceVote.NeverLowered, false));

    /// <inheritdoc/>
    public Task<bool?> HasQuorumAsync(CancellationToken cancel) => _quorumDevice?.HasQuorumAsync(cancel) ?? Task.FromResult<bool?>(null);

    /// <inheritdoc/>
    public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) =>
        _gate.IsOpen && _quorumDevice is not null ? _quorumDevice.RestoreVoteAsync(isOtherHostRunning, cancel) : Task.CompletedTask;

    /// <inheritdoc/>
    public string? RunningBackup() => _work?.RunningBackup();

    /// <inheritdoc/>
    public string? WhyStorageNeedsHost() => _work?.WhyStorageNeedsHost();

    /// <inheritdoc/>
    public LiveDisks? DisksOf(VmName vm) => _disks?.DisksOf(vm);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _inner.DisposeAsync();

    /// <summary>
    /// Passes the VMs to the driver, which needs them for its scans. It takes over or gives back VMs only while the list is confirmed.
    /// </summary>
    private void Tell()
    {
        if (_vms is null) return;
        var state = _gate.State;
        if (state == ActionGateState.Closed) _vms.Confirm(false);
        if (state == ActionGateState.GivingBack) _observation?.Know(_gate.GivenBack);
        if (state == ActionGateState.GivingBack) _vms.Know(ImmutableDictionary<VmName, VmDefinition>.Empty);
        else if (_configured is not null) _vms.Know(_configured);
        if (state != ActionGateState.Closed) _vms.Confirm(_isCurrent);
    }
}
