using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// Live migration by "qm migrate". Proxmox starts the target's process, carries the stream through ssh, and commits by moving the
// configuration: only after that is the guest resumed on the target, and from then on never on the source.
internal sealed partial class ProxmoxVmBackend : IMigrationBackend
{
    private const int Terminate = 15;
    private const int MaxUnlocks = 5;

    /// <summary>datacenter.cfg may allow an unencrypted stream.</summary>
    protected override string[] MigrationOptions => ["--migration_type", "secure"];

    /// <inheritdoc/>
    public IMigrationBackend Migration => this;

    /// <inheritdoc/>
    public bool UsesTunnel => false;

    /// <inheritdoc/>
    public async Task<bool> IsInertAsync(WatchedVm vm)
    {
        if (vm.Process.Id is not { } id || await ReadAsync(id) is not { } file || file.Node == _self) return false;
        // The file alone proves nothing: after a failover the guest runs while its configuration is still in the dead node's directory.
        var status = await StatusAsync(id);
        return status is "inmigrate" or "postmigrate" or "finish-migrate" || (status == "paused" && vm.Process.CameByMigration);
    }

    /// <inheritdoc/>
    public async Task<MigrationCheck> CheckAsync(WatchedVm vm, MigrationOrder order)
    {
        var id = IdOf(vm);
        // A task that has just begun is recorded with the next search, and the move then waits for it. Its lock is no reason to go offline.
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(ProgressEvery))
        {
            if (await WorkerAsync(id, await ReadAsync(id), default) is not { } work) break;
            if (Stopwatch.GetElapsedTime(began) > _options.CallTimeout) throw new IOException($"Proxmox is busy with it: {work}");
        }

        var file = await ReadAsync(id) ?? throw new IOException($"Proxmox has no configuration of VM {id}");
        if (file.Node != _self) throw new IOException($"Proxmox still has its configuration on {file.Node}");
        if (_starter.WhyOther(id, file) is { } other) throw new IOException(other.Why);
        if (file.Lock is { } held) throw new IOException($"Proxmox has locked it ({held}): if no task is running, run qm unlock {id}");
        if (MigrationObstacles.Of(id, file, _files, order.Peer) is { } obstacle) return new(obstacle);
        // Proxmox's own daemons use the monitor too, and one missed answer should not cost a reboot.
        if ((await _guests.StatusAsync(id) ?? await StatusAsync(id)) != "running") return new("its guest is paused");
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
        string[] state = File.Exists($"{_options.HostRoot}/usr/libexec/qemu-server/dbus-vmstate") ? ["--with-conntrack-state", "1"] : [];
        var replication = await HostStorage.OnThread(() => ReplicationOf(id));
        string[] disks = replication.IsSentTo(order.Peer) ? ["--with-local-disks", "1"] : [];
        var call = MigrateAsync(replication, order.Peer, ["--online", .. state, .. disks], abort);
        for (var isInterrupted = false; await Task.WhenAny(call, Task.Delay(ProgressEvery, CancellationToken.None)) != call;)
        {
            if (MigrationLogOf(id).Percent is { } percent) progress(percent);
            // qm may still be loading, and has no task yet.
            if (abort.IsCancellationRequested && !isInterrupted) isInterrupted = await InterruptAsync(id);
        }

        var end = await call;
        // After the commit, Proxmox reports what else went wrong, but the guest is on the target.
        if (end.Succeeded || (await TryReadAsync(id, CancellationToken.None))?.Node == order.Peer) return MigrationAnswer.Done;
        var log = MigrationLogOf(id);
        var why = log.Error ?? end.LastOutput;
        var isRefused = log.HasLastingObstacle && !log.HasBegunCopy && !abort.IsCancellationRequested;
        return new(isRefused ? MigrationOutcome.Impossible : MigrationOutcome.Failed, $"qm migrate: {why}");
    }

    /// <inheritdoc/>
    public async Task<bool> IsCompleteAsync(WatchedVm vm)
    {
        // Until the configuration has moved, Proxmox may have let the guest continue on the source.
        if (!vm.Process.CameByMigration || (await ReadAsync(IdOf(vm)))?.Node != _self) return false;
        return await StatusAsync(IdOf(vm)) is "paused" or "running";
    }

    /// <inheritdoc/>
    public async Task ResumeAsync(WatchedVm vm)
    {
        var id = IdOf(vm);
        if (await _guests.StatusAsync(id) != "running"
            && await CallAsync("resume", id, "--skiplock", "--nocheck") is { Succeeded: false } end)
            throw new IOException($"qm resume: {end.LastOutput}");
        // The source is lost, so writes stall for seconds. The guest does not need this one.
        _ = UnlockAsync(id);
    }

    /// <inheritdoc/>
    public async Task AbortAsync(WatchedVm vm, bool mayResume)
    {
        var id = IdOf(vm);
        var isInterrupted = false;
        for (var began = Stopwatch.GetTimestamp(); await IsMigratingAsync(id); await Task.Delay(ProgressEvery))
        {
            if (!isInterrupted) isInterrupted = await InterruptAsync(id);
            if (Stopwatch.GetElapsedTime(began) > _options.CallTimeout) throw new IOException("Proxmox's migration task does not end");
        }

        // Finish the cleanup that a killed task has left undone. If the configuration is still here, the target was never resumed.
        if (!mayResume || await ReadAsync(id) is not { IsMigrating: true } file || file.Node != _self) return;
        await _guests.AskAsync(id, "migrate_cancel");
        while (await StatusAsync(id) == "finish-migrate") await Task.Delay(PollInterval);
        if (await StatusAsync(id) == "postmigrate") await CallAsync("resume", id, "--skiplock");
        await UnlockAsync(id);
    }

    private static string IdOf(WatchedVm vm) => vm.Process.Id ?? throw new IOException("its process is ending");

    private async Task<string> StatusAsync(string id) =>
        await _guests.StatusAsync(id) ?? throw new IOException("its QMP monitor does not answer");

    /// <summary>
    /// Tells the migration's task to abort; false if there is none. Only its own process gets the signal: after the commit the task ignores
    /// it, but its ssh, which resumes the guest on the target, would die.
    /// </summary>
    private async Task<bool> InterruptAsync(string id)
    {
        var task = (await WorkAsync(default)).Find(w => w.Upid is { Type: "qmigrate" } upid && upid.Vm == id && upid.Pid == w.Pid);
        return task is not null && LinuxNative.Kill(task.Pid, Terminate) == 0;
    }

    /// <summary>Removes the lock of a migration whose task is gone.</summary>
    private async Task UnlockAsync(string id)
    {
        string? why = null;
        for (var tries = 0; tries < MaxUnlocks; tries++, await Task.Delay(PressAgain))
        {
            try
            {
                if (await ReadAsync(id) is not { IsMigrating: true } file || file.Node != _self || await IsMigratingAsync(id)) return;
                if (await CallAsync("unlock", id) is not { Succeeded: false } end) return;
                why = end.LastOutput;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
            {
                why = e.Message;
            }
        }

        _log($"VM {id} is still locked after its migration ({why}): run qm unlock {id}");
    }
}
