using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Reports the operations that people and tools run on domains, and why a domain has ended. It uses files and events, so a hung daemon
/// delays no scan.
/// </summary>
internal sealed class DomainOperations(LibvirtContext libvirt, DomainLifecycle lifecycle)
{
    /// <summary>How long a scan waits for the daemon to say whether a start has finished.</summary>
    private static readonly TimeSpan StartQueryTimeout = TimeSpan.FromMilliseconds(200);

    private volatile IReadOnlyDictionary<VmName, VmPlace> _places = new Dictionary<VmName, VmPlace>();

    internal void Know(IReadOnlyDictionary<VmName, VmPlace> places) => _places = places;

    internal async Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync(TimeSpan readTimeout)
    {
        // Check the pending starts first: one that has finished by now has written its status file.
        var starting = await libvirt.HookStarts.OpenAsync(StartQueryTimeout);
        return libvirt.Definitions.Vms.Keys.ToDictionary(vm => vm, vm => ActivityOf(vm, starting.Contains(vm) || lifecycle.IsStarting(vm)));
    }

    private VmActivity ActivityOf(VmName vm, bool isStarting)
    {
        if (libvirt.NameOf(vm) == vm.Value && libvirt.Namesakes.Exists(vm)) return VmActivity.None;
        var status = DomainStatus.Read(libvirt.Options.RuntimeDirectory, libvirt.NameOf(vm));
        // A daemon that is not running leaves the file of a process that has ended.
        if (status is null || !Directory.Exists($"/proc/{status.Pid}"))
            return new VmActivity { IsBusy = isStarting, EndedBy = status is null ? Hibernation(vm) : null, WasMigrated = HasLeft(vm) };
        var task = libvirt.Migration.IsSending(vm) ? null : LibvirtTasks.OfJob(status.Job);
        if (libvirt.ExitReasons.IsShuttingDown(vm)) task ??= LibvirtTasks.Of(OperationKind.Stop);
        return new VmActivity { Task = task, IsBusy = isStarting || task is not null || status.Job.Length > 0 };
    }

    /// <summary>
    /// Whether the VM was migrated away. That is forgotten once the journal has it elsewhere, so that a later failover to this host does
    /// not see it.
    /// </summary>
    private bool HasLeft(VmName vm)
    {
        var hasLeft = libvirt.Migrated.HasLeft(vm);
        if (libvirt.Definitions.IsCurrent && _places.GetValueOrDefault(vm) is { IsHere: false, IsSettled: true })
            libvirt.Migrated.Forget(vm);
        return hasLeft;
    }

    /// <summary>Every start removes a managed save, so one that exists has ended the last process.</summary>
    private HypervisorTask? Hibernation(VmName vm) =>
        File.Exists(Path.Combine(libvirt.Options.SaveDirectory, $"{libvirt.NameOf(vm)}.save"))
            ? LibvirtTasks.Of(OperationKind.Hibernate)
            : null;

    internal async Task<HypervisorTask?> EndedByAsync(VmProcess process)
    {
        if (libvirt.Migration.IsConfirmed(process)) return null;
        if (!libvirt.Client.ReceivesEvents) return Hibernation(process.Vm);
        return await libvirt.ExitReasons.TaskAsync(process.Vm) is { } kind ? LibvirtTasks.Of(kind) : null;
    }

    internal Task<string?> WhyEndedAsync(VmProcess process)
    {
        // libvirt's event would come only after the target has taken the guest over.
        if (libvirt.Migration.IsConfirmed(process)) return Task.FromResult<string?>(DomainExitReasons.WasMigrated);
        return libvirt.Client.ReceivesEvents ? libvirt.ExitReasons.WhyAsync(process.Vm) : Task.FromResult<string?>(null);
    }

    internal async Task<MigrationExit> DepartureAsync(VmProcess process)
    {
        // libvirt notes a migration in the status file before it begins, and removes the file only after it has handled the exit.
        var (status, isFinal) = libvirt.Tracker.End(process);
        if (libvirt.Migration.HasSent(process))
        {
            libvirt.Migrated.Forget(process.Vm);
            return MigrationExit.Possible;
        }

        if (libvirt.Migration.IsConfirmed(process) || libvirt.Migrated.LogSaysMigrated(process.Id ?? process.Vm.Value))
            return MigrationExit.Migrated;
        if (status is { MayBeMoving: true }) return MigrationExit.Possible;
        if (isFinal) return MigrationExit.None;
        if (!libvirt.Client.ReceivesEvents) return MigrationExit.Possible;
        return await libvirt.ExitReasons.MayHaveMovedAsync(process.Vm) ? MigrationExit.Possible : MigrationExit.None;
    }

    internal RequestStart Identify(VmName vm, HookCall hook)
    {
        if (LibvirtDomain.Read(hook.Definition, out _)?.Name is { } name) libvirt.Ids.Learn(name, vm);
        var kind = hook.Purpose == "migrate" ? OperationKind.Migration : OperationKind.Start;
        return new RequestStart(vm, LibvirtTasks.Of(kind))
        {
            RestoresMemory = hook.Purpose == "restore",
            Disks = VmDisks.Of(vm, new VmConfig(0, 0, false, [], 0, default, default, LibvirtContext.Driver, hook.Definition)),
        };
    }
}
