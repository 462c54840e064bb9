using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Live migration by <c>qm migrate</c>. Proxmox starts the target's process, carries the stream through ssh, and commits by moving the
/// configuration: only after that is the guest resumed on the target, and from then on never on the source.
/// </summary>
internal sealed class ProxmoxLiveMigration(ProxmoxContext pve, ProxmoxMigrations migrations, PausedGuestMonitor guests) : IMigrationBackend
{
    private const int Terminate = 15;
    private const int MaxUnlocks = 5;

    private static readonly TimeSpan UnlockAgain = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public bool UsesTunnel => false;

    internal async Task<bool> IsInertAsync(WatchedVm vm)
    {
        if (vm.Process.Id is not { } id || await pve.Configs.ReadAsync(id) is not { } file || file.Node == pve.Self) return false;
        // The file alone proves nothing: after a failover the guest runs while its configuration is still in the dead node's directory.
        var status = await StatusAsync(id);
        return status is "inmigrate" or "postmigrate" or "finish-migrate" || (status == "paused" && vm.Process.CameByMigration);
    }

    /// <inheritdoc/>
    public async Task<MigrationCheck> CheckAsync(WatchedVm vm, MigrationOrder order)
    {
        var id = IdOf(vm);
        // A task that has just begun is recorded with the next search, and the move then waits for it. Its lock is no reason to go offline.
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(ProxmoxMigrations.ProgressEvery))
        {
            if (await pve.Tasks.WorkerAsync(id, await pve.Configs.ReadAsync(id), default) is not { } work) break;
            if (Stopwatch.GetElapsedTime(began) > pve.Options.CallTimeout) throw new IOException($"Proxmox is busy with it: {work}");
        }

        var file = await pve.Configs.ReadAsync(id) ?? throw new IOException($"Proxmox has no configuration of VM {id}");
        if (file.Node != pve.Self) throw new IOException($"Proxmox still has its configuration on {file.Node}");
        if (pve.Starter.WhyOther(id, file) is { } other) throw new IOException(other.Why);
        if (file.Lock is { } held) throw new IOException($"Proxmox has locked it ({held}): if no task is running, run qm unlock {id}");
        if (MigrationObstacles.Of(id, file, pve.Files, order.Peer) is { } obstacle) return new(obstacle);
        // Proxmox's own daemons use the monitor too, and one missed answer should not cost a reboot.
        if ((await guests.StatusAsync(id) ?? await StatusAsync(id)) != "running") return new("its guest is paused");
        return new(null) { NeedsSameProcessor = MigrationObstacles.UsesHostProcessor(file) };
    }

    /// <inheritdoc/>
    public Task<MigrationAnswer> ReceiveAsync(VmName vm, MigrationOrder order, string machine, CancellationToken cancel) =>
        Task.FromResult(MigrationAnswer.Done);

    /// <inheritdoc/>
    public async Task<MigrationAnswer> SendAsync(
        WatchedVm vm, MigrationOrder order, string socket, Action<int> progress, CancellationToken abort)
    {
        var id = IdOf(vm);
        // Version 9 can move the firewall's connection state, by this helper. Version 8 refuses the option.
        string[] state = File.Exists($"{pve.Options.HostRoot}/usr/libexec/qemu-server/dbus-vmstate") ? ["--with-conntrack-state", "1"] : [];
        var replication = await HostStorage.OnThread(() => pve.ReplicationOf(id));
        string[] disks = replication.IsSentTo(order.Peer) ? ["--with-local-disks", "1"] : [];
        var call = migrations.MigrateAsync(replication, order.Peer, ["--online", .. state, .. disks], abort);
        var isInterrupted = false;
        while (!await call.EndsWithinAsync(ProxmoxMigrations.ProgressEvery, CancellationToken.None))
        {
            if (pve.Commands.MigrationLogOf(id).Percent is { } percent) progress(percent);
            // qm may still be loading, and has no task yet.
            if (abort.IsCancellationRequested && !isInterrupted) isInterrupted = await InterruptAsync(id);
        }

        var end = await call;
        // After the commit, Proxmox reports what else went wrong, but the guest is on the target.
        if (end.Succeeded || (await pve.Configs.TryReadAsync(id, CancellationToken.None))?.Node == order.Peer) return MigrationAnswer.Done;
        var log = pve.Commands.MigrationLogOf(id);
        var why = log.Error ?? end.LastOutput;
        // A running guest has the machine type of its host's QEMU. Unless that is pinned, a boot takes one that the target has.
        var isTooNew = log.TargetRefusal is { Lack: HostLack.MachineType } && !ProxmoxHardware.IsMachinePinned(replication.File);
        var isRefused = (log.HasLastingObstacle || isTooNew) && !log.HasBegunCopy && !abort.IsCancellationRequested;
        return new(isRefused ? MigrationOutcome.Impossible : MigrationOutcome.Failed, $"qm migrate: {why}");
    }

    /// <inheritdoc/>
    public async Task<bool> IsCompleteAsync(WatchedVm vm)
    {
        // Until the configuration has moved, Proxmox may have let the guest continue on the source.
        if (!vm.Process.CameByMigration || (await pve.Configs.ReadAsync(IdOf(vm)))?.Node != pve.Self) return false;
        return await StatusAsync(IdOf(vm)) is "paused" or "running";
    }

    /// <inheritdoc/>
    public async Task ResumeAsync(WatchedVm vm)
    {
        var id = IdOf(vm);
        if (await guests.StatusAsync(id) != "running"
            && await pve.Commands.CallAsync("resume", id, "--skiplock", "--nocheck") is { Succeeded: false } end)
            throw new IOException($"qm resume: {end.LastOutput}");
        // The source is lost, so writes stall for seconds. The guest does not need this one.
        _ = UnlockAsync(id);
    }

    /// <inheritdoc/>
    public async Task AbortAsync(WatchedVm vm, bool mayResume)
    {
        var id = IdOf(vm);
        var isInterrupted = false;
        for (var began = Stopwatch.GetTimestamp(); await pve.Tasks.IsMigratingAsync(id); await Task.Delay(ProxmoxMigrations.ProgressEvery))
        {
            if (!isInterrupted) isInterrupted = await InterruptAsync(id);
            if (Stopwatch.GetElapsedTime(began) > pve.Options.CallTimeout) throw new IOException("Proxmox's migration task does not end");
        }

        // Finish the cleanup that a killed task has left undone. If the configuration is still here, the target was never resumed.
        if (!mayResume || await pve.Configs.ReadAsync(id) is not { IsMigrating: true } file || file.Node != pve.Self) return;
        await guests.AskAsync(id, "migrate_cancel");
        while (await StatusAsync(id) == "finish-migrate") await Task.Delay(ProxmoxBackend.PollInterval);
        if (await StatusAsync(id) == "postmigrate") await pve.Commands.CallAsync("resume", id, "--skiplock");
        await UnlockAsync(id);
    }

    private static string IdOf(WatchedVm vm) => vm.Process.Id ?? throw new IOException("its process is ending");

    private async Task<string> StatusAsync(string id) =>
        await guests.StatusAsync(id) ?? throw new IOException("its QMP monitor does not answer");

    /// <summary>
    /// Tells the migration's task to abort; false if there is none. Only its own process gets the signal: after the commit the task ignores
    /// it, but its ssh, which resumes the guest on the target, would die.
    /// </summary>
    private async Task<bool> InterruptAsync(string id)
    {
        var tasks = await pve.Tasks.ListAsync(default);
        var task = tasks.Find(w => w.Upid is { Type: "qmigrate" } upid && upid.Vm == id && upid.Pid == w.Pid);
        return task is not null && LinuxNative.Kill(task.Pid, Terminate) == 0;
    }

    /// <summary>Removes the lock of a migration whose task is gone.</summary>
    private async Task UnlockAsync(string id)
    {
        string? why = null;
        for (var tries = 0; tries < MaxUnlocks; tries++, await Task.Delay(UnlockAgain))
        {
            try
            {
                if (await pve.Configs.ReadAsync(id) is not { IsMigrating: true } file || file.Node != pve.Self) return;
                if (await pve.Tasks.IsMigratingAsync(id)) return;
                if (await pve.Commands.CallAsync("unlock", id) is not { Succeeded: false } end) return;
                why = end.LastOutput;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
            {
                why = e.Message;
            }
        }

        pve.Log($"VM {id} is still locked after its migration ({why}): run qm unlock {id}");
    }
}
