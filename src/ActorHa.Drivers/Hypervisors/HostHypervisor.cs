using System.Threading.Channels;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// The guests of this host. Each kind has an <see cref="IHypervisorBackend"/>, and an <see cref="IGuestRuntime"/> that finds, watches and
/// kills them. It stores nothing: the next agent finds the same guests, with their epochs. This class only connects the parts.
/// </summary>
/// <remarks>
/// There must be one instance per host and process namespace, which the agent's lock ensures. Orders for one VM run one after the other,
/// and a stop cancels every start that was requested before it.
/// </remarks>
public sealed class HostHypervisor
    : IHypervisor, IKnowsVms, IKnowsHosts, IDescribesVms, IFollowsDisks, IFollowsOperations, IMigratesVms, IObservesVms,
        IChecksGuests, IUsesStorage, IReplicatesDisks, IHoldsDisks, IHasQuorumDevice, IKnowsHostWork
{
    private readonly HostBackends _backends;
    private readonly VmStorageControl _storage;
    private readonly VmProcessMonitor _processes;
    private readonly VmInspector _inspector;
    private readonly LiveMigrations _migrations;
    private readonly VmStarter _starter;
    private readonly VmStopper _stopper;
    private readonly HostScanner _scanner;
    private readonly GuestChecker _checks;
    private readonly CancellationTokenSource _closing = new();
    private int _disposed;

    /// <summary>Creates the driver, without starting or adopting any VM.</summary>
    public HostHypervisor(HypervisorOptions options)
        : this(options, BackendRegistry.Make(options), new BlockingSystemCalls())
    {
    }

    internal HostHypervisor(HypervisorOptions options, IReadOnlyList<IHypervisorBackend> backends, BlockingSystemCalls kernel)
    {
        _backends = new(backends);
        _storage = new(_backends, new HostStorage(new StorageSystem(), options.Log));
        _processes = new(options, _backends, kernel, _storage, _closing.Token);
        var refusals = new RefusedStarts(options.Qemu.RuntimeDirectory);
        _inspector = new(_backends.All, kernel.SearchTimeout, refusals, _storage.UnmountedShare);
        _migrations = new(options.Migration, options.Qemu.RuntimeDirectory, _processes) { PrepareAsync = _storage.PrepareMigrationAsync };
        _starter = new(_backends, _processes, _storage, refusals, _closing.Token);
        _stopper = new(options, _backends, kernel, _processes, _storage);
        _scanner = new(_backends, _processes, _migrations);
        _checks = new(_backends, _processes);
        Directory.CreateDirectory(options.Qemu.RuntimeDirectory);
        foreach (var one in _backends.All) one.Begin(_processes);
    }

    /// <inheritdoc/>
    public ChannelReader<VmNotice> Notices => _processes.Notices;

    /// <inheritdoc/>
    public IReadOnlyDictionary<VmName, int> Progress => _migrations.Progress;

    internal IVmProcessMonitor Processes => _processes;

    /// <summary>Proxmox VE's backends share their device, so either answers for both.</summary>
    private IHasQuorumDevice QuorumDevice => _backends.All.Select(one => one.QuorumDevice).First(device => device is not null)!;

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<MemberName, bool> hosts)
    {
        foreach (var one in _backends.All) one.KnowHosts(hosts);
    }

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
        foreach (var one in _backends.All) one.KnowGivenBack(givenBack);
    }

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<VmName, VmDefinition> managed)
    {
        var hasChanged = _backends.Know(managed);
        if (hasChanged) _processes.ForgetOtherGuests();
    }

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<VmName, VmPlace> places)
    {
        foreach (var one in _backends.All) one.KnowPlaces(places);
    }

    /// <inheritdoc/>
    public void Confirm(bool isCurrent)
    {
        foreach (var one in _backends.All) one.Confirm(isCurrent);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => _processes.FindAsync(cancel);

    /// <inheritdoc/>
    public Task<HostSearch> SearchAsync(CancellationToken cancel) => _scanner.SearchAsync(cancel);

    /// <inheritdoc/>
    public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel) => _starter.StartAsync(order, cancel);

    /// <inheritdoc/>
    public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) =>
        _stopper.StopAsync(vm, grace, mayKill: true, cancel);

    /// <inheritdoc/>
    public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) =>
        _stopper.StopAsync(vm, grace, mayKill: false, cancel);

    /// <summary>
    /// Only presses the VM's power button. If the guest then shuts down, that is reported as its own shutdown. Returns false if the VM has
    /// no known process, or the button cannot be pressed.
    /// </summary>
    public async Task<bool> PressPowerButtonAsync(VmName vm, CancellationToken cancel) =>
        _processes.ByPid.Values.FirstOrDefault(w => w.Process.Vm == vm) is { Backend: { } backend } watched
        && await backend.PressPowerButtonAsync(watched, cancel);

    /// <inheritdoc/>
    public Task<MigrationAnswer> MigrateAsync(VmName vm, MigrationOrder order)
    {
        // A VM that has left the configuration may still be in a migration.
        var backend = _backends.Of(order.Driver) ?? _processes.LiveProcessesOf(vm).FirstOrDefault()?.Backend;
        if (order.Step == MigrationStep.CheckStart) return _inspector.CheckStartAsync(backend, vm, order);
        return _migrations.RunAsync(vm, order, backend?.Migration, _processes.QueueOf(vm));
    }

    /// <inheritdoc/>
    public RequestStart Identify(VmName vm, HookCall hook)
    {
        if (_backends.Of(vm, hook) is not { } backend || backend.Identify(vm, hook) is not { } request)
            throw new ArgumentException($"driver \"{hook.Driver}\" has no hook", nameof(hook));
        if (_backends.Managed.GetValueOrDefault(vm) is not { } definition) return request;
        return request with { UnmountedShare = _storage.UnmountedShare(backend, vm, definition.Text) };
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) => _inspector.DescribeAsync(cancel);

    /// <inheritdoc/>
    public Task<string> LacksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _backends.Of(definition.Driver) is { } backend ? _inspector.LacksAsync(backend, vm, definition.Text, cancel) : Task.FromResult("");

    /// <inheritdoc/>
    public string RefusedStart(VmName vm, VmDefinition definition) =>
        _backends.Of(definition.Driver) is { } backend ? _inspector.RefusedStart(backend, vm, definition) : "";

    /// <inheritdoc/>
    public string UncheckedNeeds(VmName vm) => _inspector.UncheckedNeeds(vm);

    /// <inheritdoc/>
    public LiveDisks? DisksOf(VmName vm) => _backends.All.Select(one => one.DisksOf(vm)).FirstOrDefault(disks => disks is not null);

    /// <inheritdoc/>
    public bool HadAutostart(VmName vm) => _backends.All.Any(one => one.HadAutostart(vm));

    /// <inheritdoc/>
    public string? RunningBackup() => _backends.All.Select(backend => backend.RunningBackup()).FirstOrDefault(job => job is not null);

    /// <inheritdoc/>
    public bool IsOtherGuest(VmName vm, HookCall hook) => _backends.IsOtherGuest(vm, hook);

    /// <inheritdoc/>
    public Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) => _backends.InspectAsync(cancel);

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel) =>
        _backends.GiveBackAsync(autostart, cancel);

    /// <inheritdoc/>
    public Task<ProbeAnswer> PingGuestAgentAsync(VmName vm, TimeSpan timeout, CancellationToken cancel) =>
        _checks.PingGuestAgentAsync(vm, timeout, cancel);

    /// <inheritdoc/>
    public Task<ProbeAnswer> RunInGuestAsync(VmName vm, ProbeConfig probe, CancellationToken cancel) =>
        _checks.RunInGuestAsync(vm, probe, cancel);

    /// <inheritdoc/>
    public Task<ProbeAnswer> ReadDisksAsync(VmName vm, VmConfig config, TimeSpan timeout, CancellationToken cancel) =>
        _checks.ReadDisksAsync(vm, config, timeout, cancel);

    /// <inheritdoc/>
    public Task<bool> ResumeAfterIoErrorAsync(VmName vm, CancellationToken cancel) => _checks.ResumeAfterIoErrorAsync(vm, cancel);

    /// <inheritdoc/>
    public void Use(IStorageAuthority authority) => _storage.Use(authority);

    /// <inheritdoc/>
    public Task ReleaseDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _storage.ReleaseDisksAsync(vm, definition, cancel);

    /// <inheritdoc/>
    public Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel) =>
        _storage.LookAtReplicaAsync(resource, cancel);

    /// <inheritdoc/>
    public string? WhyStorageNeedsHost() => _storage.WhyStorageNeedsHost();

    /// <inheritdoc/>
    public Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _storage.LookAtDisksAsync(vm, definition, _processes.Watched(vm)?.Process.Pid ?? 0, cancel);

    /// <inheritdoc/>
    public Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _backends.Of(definition.Driver)?.Replication?.LookAtReplicationAsync(vm, definition, cancel)
        ?? Task.FromResult(ReplicationFacts.Shared);

    /// <inheritdoc/>
    public Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel) =>
        _backends.Of(order.Driver)?.Replication?.ReplicateAsync(vm, order, cancel)
        ?? Task.FromResult(new ReplicationAnswer($"the driver {order.Driver} replicates no disks"));

    /// <inheritdoc/>
    public Task HoldDisksAsync(VmDefinition definition, CancellationToken cancel) =>
        _backends.Of(definition.Driver)?.Holds?.HoldDisksAsync(definition, cancel)
        ?? Task.FromException(new IOException($"the driver {definition.Driver} replicates no disks"));

    /// <summary>VMs and containers share their pools, so one backend ends the holds of both.</summary>
    public Task EndHoldsAsync(Func<string, bool> isNeeded, CancellationToken cancel) =>
        _backends.All.Select(one => one.Holds).First(holds => holds is not null)!.EndHoldsAsync(isNeeded, cancel);

    /// <inheritdoc/>
    public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) => QuorumDevice.LookAtDeviceAsync(cancel);

    /// <inheritdoc/>
    public Task<bool?> HasQuorumAsync(CancellationToken cancel) => QuorumDevice.HasQuorumAsync(cancel);

    /// <inheritdoc/>
    public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) =>
        QuorumDevice.RestoreVoteAsync(isOtherHostRunning, cancel);

    /// <summary>Stops watching. The VMs go on.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 1) return;
        await _closing.CancelAsync();
        _processes.Dispose();
        _migrations.Dispose();
        _processes.Disconnect();
        foreach (var one in _backends.All) await one.DisposeAsync();
        _closing.Dispose();
    }
}
