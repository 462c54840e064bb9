using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Proxmox VE's virtual machines. Each is a QEMU process with a pid file and a QMP monitor.</summary>
internal sealed class ProxmoxVmBackend : ProxmoxBackend, IHypervisorBackend
{
    private static readonly TimeSpan PressAgain = TimeSpan.FromSeconds(5);

    /// <summary>Within this time Proxmox has begun to clear up after a VM.</summary>
    private static readonly TimeSpan CleanupBeginsWithin = TimeSpan.FromSeconds(0.9);

    /// <summary>The configuration only adds to what the tasks say, so a file system that hangs is not waited for.</summary>
    private static readonly TimeSpan ConfigTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>datacenter.cfg may allow an unencrypted stream.</summary>
    private static readonly string[] SecureMigration = ["--migration_type", "secure"];

    /// <summary>The hibernation that was seen last. The hook is not called for one.</summary>
    private readonly ConcurrentDictionary<string, HypervisorTask> _hibernations = new();

    private readonly ProxmoxProcessIdentifier _claims;
    private PausedGuestMonitor _guests = null!;
    private ProxmoxLiveMigration _migration = null!;

    internal ProxmoxVmBackend(HypervisorOptions options, QDeviceControl device)
        : base(options, ProxmoxGuestKind.Vm, device, SecureMigration) => _claims = new ProxmoxProcessIdentifier(Pve.Ids);

    /// <inheritdoc/>
    public IMigrationBackend Migration => _migration;

    /// <inheritdoc/>
    public override void Begin(IVmProcessMonitor processes)
    {
        base.Begin(processes);
        _guests = new PausedGuestMonitor(Pve.Options.RuntimeDirectory, processes);
        _migration = new ProxmoxLiveMigration(Pve, Migrations, _guests);
    }

    /// <inheritdoc/>
    public Task<bool> IsInertAsync(WatchedVm vm) => _migration.IsInertAsync(vm);

    /// <inheritdoc/>
    public override void OnScanned(VmProcess process)
    {
        base.OnScanned(process);
        if (process.Id is { } id) _guests.Look(process, id);
    }

    /// <inheritdoc/>
    public VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments) => _claims.Claim(process, arguments);

    /// <inheritdoc/>
    public VmName? OwnerOf(int pid)
    {
        foreach (var (id, vm) in Pve.Ids.Managed)
            if (PidOf(id) == pid && !Pve.Ids.IsOther(id)) return vm;
        return null;
    }

    /// <summary>
    /// Asks the guest to shut down, and retries until it has exited or its grace period is over. Proxmox refuses while another task is
    /// working on the VM, including its own shutdown of the guest with the host.
    /// </summary>
    public async Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel)
    {
        if (vm.Process.Id is not { } id) return false;
        while (!vm.Ended.IsCompleted)
        {
            try
            {
                var end = await ShutDownAsync(id, vm).WaitAsync(cancel);
                // A paused guest cannot shut down, and would be killed after its grace period.
                if (end.LastOutput.Contains("VM is paused", StringComparison.Ordinal))
                {
                    // A backup's process for a stopped VM has no guest yet, and must not boot one.
                    if (await _guests.StatusAsync(id) == "prelaunch") return false;
                    await Pve.Commands.CallAsync("resume", id, "--skiplock").WaitAsync(cancel);
                    end = await ShutDownAsync(id, vm).WaitAsync(cancel);
                }
                if (end.Succeeded) return true;
            }
            catch (Exception e) when (e is IOException or Win32Exception)
            {
                return false;
            }
            await vm.Ended.EndsWithinAsync(PressAgain, cancel);
            cancel.ThrowIfCancellationRequested();
        }
        return true;
    }

    /// <summary>
    /// Reads the exit's cause from the arguments of <c>qm cleanup</c>, which Proxmox runs for almost a second after each exit.
    /// </summary>
    public async Task<string?> WhyEndedAsync(VmProcess process)
    {
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < CleanupBeginsWithin; await Task.Delay(PollInterval))
        {
            var work = await Pve.Tasks.ListAsync(CancellationToken.None);
            var guestShutDown = work.Select(w => w.GuestShutDown(process.Id!)).FirstOrDefault(t => t is not null);
            if (guestShutDown is not null) return guestShutDown.Value ? "guest-shutdown" : null;
        }
        return null;
    }

    /// <inheritdoc/>
    public async Task<HypervisorTask?> EndedByAsync(VmProcess process)
    {
        if (process.Id is not { } id) return null;
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval))
        {
            var work = await Pve.Tasks.ListAsync(CancellationToken.None);
            var hibernation = NoteHibernation(id, work);
            var by = Operations.StoppedBy(id, work)
                ?? HibernatedBy(id, work, await Pve.Configs.TryReadAsync(id, ConfigTimeout, CancellationToken.None));
            // A hibernation changes its lock only after QEMU has quit. One whose QEMU has crashed never does.
            if (by is not null || hibernation is null || Stopwatch.GetElapsedTime(began) > CleanupBeginsWithin - ConfigTimeout) return by;
        }
    }

    /// <inheritdoc/>
    public async Task<bool> ResumeAfterIoErrorAsync(WatchedVm vm, CancellationToken cancel)
    {
        if (vm.Process.Id is not { } id || await _guests.StatusAsync(id) != "io-error") return false;
        // A migration that began with the guest in this state may have copied it.
        if (await Pve.Configs.TryReadAsync(id, cancel) is not { Lock: null } file || file.Node != Pve.Self) return false;
        var resumed = await _guests.AskAsync(id, "cont") is not null;
        _guests.Look(vm.Process, id);
        return resumed;
    }

    public override int? PidOf(string id)
    {
        var file = ProcessTable.ReadFile(Path.Combine(Pve.Options.RuntimeDirectory, $"{id}.pid"));
        return file is not null && int.TryParse(file, CultureInfo.InvariantCulture, out var pid) ? pid : null;
    }

    public override bool IsRunning(string id) => PidOf(id) is { } pid && ProxmoxProcessIdentifier.IsVm(pid, id);

    public override bool RunsByOurStart(string id) => IsRunning(id) && PidOf(id) is { } pid && ProxmoxProcessIdentifier.IsOurs(pid);

    /// <summary>
    /// <c>qm reboot</c> leaves a request for <c>qm cleanup</c>, which then starts the VM, and may not have begun yet. Our own process has
    /// ended when this is called: if there is one, somebody has started it since, and the request is theirs.
    /// </summary>
    protected override void CancelReboot(string id)
    {
        if (File.Exists(RebootRequestOf(id)) && !IsRunning(id)) File.Delete(RebootRequestOf(id));
    }

    /// <summary>
    /// Gives <c>qm cleanup</c> time to begin. It deactivates the VM's volumes and removes the pid file, but only while the configuration
    /// is still here. If a start overtook it, it would take the new process for the old one.
    /// </summary>
    protected override async Task AwaitCleanupAsync(string id, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp();
            Stopwatch.GetElapsedTime(began) < CleanupBeginsWithin;
            await Task.Delay(PollInterval, cancel))
            if (PidOf(id) is null || (await Pve.Tasks.ListAsync(cancel)).Exists(w => w.IsCleanup(id))) return;
    }

    public override bool HasRebootRequest(string id) => File.Exists(RebootRequestOf(id));

    protected override Task<string?> WhyLeftAsync(string id, VmFile? file, CancellationToken cancel) =>
        Task.FromResult(HelpersOf(id) is [_, ..] helpers ? $"its helpers are still there: pid {string.Join(", ", helpers)}" : null);

    public override async Task<VmActivity> CompleteAsync(
        string id, VmActivity activity, List<ProxmoxTaskProcess> work, TimeSpan readTimeout)
    {
        if (NoteHibernation(id, work) is null && IsRunning(id)) _hibernations.TryRemove(id, out _);
        if (activity.EndedBy is not null || (IsRunning(id) && !_hibernations.ContainsKey(id))) return activity;
        try
        {
            var file = await Pve.Configs.ReadAsync(id).WaitAsync(readTimeout);
            return activity with { EndedBy = HibernatedBy(id, work, file) };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            // Only the VM's configuration shows whether it was hibernated.
            return activity with { IsIncomplete = true };
        }
    }

    private HypervisorTask? NoteHibernation(string id, List<ProxmoxTaskProcess> work)
    {
        var operations = ProxmoxOperations.Of(id, work.FindAll(w => w.IsAbout(id, null)));
        return operations.Find(task => task.Kind == OperationKind.Hibernate) is { } hibernation ? _hibernations[id] = hibernation : null;
    }

    private HypervisorTask? HibernatedBy(string id, List<ProxmoxTaskProcess> work, VmFile? file)
    {
        if (file is not { HasSavedMemory: true } || file.Node != Pve.Self) return null;
        var hasQuit = file.Lock == "suspending" && work.Exists(w => w.CallOn(id) is ["cleanup", _, "1", "0"]);
        // Memory that a start has touched says nothing about the end of the process that this start created.
        if (!hasQuit && !(file.IsHibernated && (_hibernations.ContainsKey(id) || Pve.Memory.IsUntouched(id, file)))) return null;
        return _hibernations.GetValueOrDefault(id) ?? new HypervisorTask(OperationKind.Hibernate, ProxmoxOperations.UnknownUser, "");
    }

    /// <summary>
    /// Runs <c>qm shutdown</c> with a timeout above any grace period. Locks are skipped: the cluster has waited for their holder, or was
    /// told not to.
    /// </summary>
    private Task<ProxmoxProgramResult> ShutDownAsync(string id, WatchedVm vm) =>
        Pve.Commands.CallAsync("shutdown", id, "--skiplock", "--timeout", ProxmoxCommands.ShutdownTimeoutOf(vm));

    /// <summary>Processes of its control group: the TPM's, and those of shared folders.</summary>
    private string[] HelpersOf(string id)
    {
        try
        {
            return File.ReadAllLines(Path.Combine(Pve.Options.Scopes, $"{id}.scope", "cgroup.procs"));
        }
        catch (IOException)
        {
            // The control group no longer exists.
            return [];
        }
    }

    private string RebootRequestOf(string id) => Path.Combine(Pve.Options.RuntimeDirectory, $"{id}.reboot");
}
