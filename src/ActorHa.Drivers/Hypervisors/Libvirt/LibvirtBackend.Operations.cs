using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

// This part reports the operations that people and tools run on domains. It uses files and events, so a hung daemon delays no scan.
internal sealed partial class LibvirtBackend
{
    /// <summary>How long a scan waits for the daemon to say whether a start has finished.</summary>
    private static readonly TimeSpan StartQueryTimeout = TimeSpan.FromMilliseconds(200);

    private volatile IReadOnlyDictionary<VmName, VmPlace> _places = new Dictionary<VmName, VmPlace>();

    /// <inheritdoc/>
    public IMigrationBackend Migration => _migration;

    /// <inheritdoc/>
    public void KnowPlaces(IReadOnlyDictionary<VmName, VmPlace> places)
    {
        _places = places;
        if (_definitions.Know(places)) _ = DescribeAsync(CancellationToken.None);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync(TimeSpan readTimeout)
    {
        // Check the pending starts first: one that has finished by now has written its status file.
        var starting = await _granted.OpenAsync(StartQueryTimeout);
        return _definitions.Vms.Keys.ToDictionary(vm => vm, vm => ActivityOf(vm, starting.Contains(vm) || _starts.IsOpen(vm)));
    }

    private VmActivity ActivityOf(VmName vm, bool isStarting)
    {
        if (NameOf(vm) == vm.Value && _namesakes.Exists(vm)) return VmActivity.None;
        var status = DomainStatus.Read(_options.RuntimeDirectory, NameOf(vm));
        // A daemon that is not running leaves the file of a process that has ended.
        if (status is null || !Directory.Exists($"/proc/{status.Pid}"))
            return new VmActivity { IsBusy = isStarting, EndedBy = status is null ? Hibernation(vm) : null, WasMigrated = HasLeft(vm) };
        var task = _migration.IsSending(vm) ? null : LibvirtTasks.OfJob(status.Job);
        if (_exitReasons.IsShuttingDown(vm)) task ??= LibvirtTasks.Of(OperationKind.Stop);
        return new VmActivity { Task = task, IsBusy = isStarting || task is not null || status.Job.Length > 0 };
    }

    /// <summary>
    /// Whether the VM was migrated away. That is forgotten once the journal has it elsewhere, so that a later failover to this host does
    /// not see it.
    /// </summary>
    private bool HasLeft(VmName vm)
    {
        var hasLeft = _migrated.HasLeft(vm);
        if (_definitions.IsCurrent && _places.GetValueOrDefault(vm) is { IsHere: false, IsSettled: true }) _migrated.Forget(vm);
        return hasLeft;
    }

    /// <summary>Every start removes a managed save, so one that exists has ended the last process.</summary>
    private HypervisorTask? Hibernation(VmName vm) =>
        File.Exists(Path.Combine(_options.SaveDirectory, $"{NameOf(vm)}.save")) ? LibvirtTasks.Of(OperationKind.Hibernate) : null;

    /// <inheritdoc/>
    public Task<bool> IsInertAsync(WatchedVm vm) => _migration.IsInertAsync(vm);

    /// <inheritdoc/>
    public async Task<HypervisorTask?> EndedByAsync(VmProcess process)
    {
        if (_migration.IsConfirmed(process)) return null;
        if (!_client.ReceivesEvents) return Hibernation(process.Vm);
        return await _exitReasons.TaskAsync(process.Vm) is { } kind ? LibvirtTasks.Of(kind) : null;
    }

    /// <inheritdoc/>
    public RequestStart Identify(VmName vm, HookCall hook)
    {
        if (LibvirtDomain.Read(hook.Definition, out _)?.Name is { } name) _ids.Learn(name, vm);
        var kind = hook.Purpose == "migrate" ? OperationKind.Migration : OperationKind.Start;
        return new RequestStart(vm, LibvirtTasks.Of(kind))
        {
            RestoresMemory = hook.Purpose == "restore",
            Disks = VmDisks.Of(vm, new VmConfig(0, 0, false, [], 0, default, default, Driver, hook.Definition)),
        };
    }
}
