using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>Makes this host's replica a VM's disks. Each refusal is an <see cref="IOException"/>.</summary>
internal sealed class ReplicaTakeover(
    ProxmoxContext pve, ZfsPools zfs, ZfsHolds holds, ReplicationStepWaiter waits, ReplicationPreconditions checks)
{
    /// <summary>See <see cref="ReplicationAction.TakeOver"/>.</summary>
    internal ReplicationAnswer TakeOver(string id, ReplicationStep step, CancellationToken cancel)
    {
        if (pve.ReplicationOf(id).File.Node == pve.Self)
        {
            // A node that has just come back may only believe that it has the VM.
            waits.Until(() => pve.Quorum.Ensure(cancel)?.Why, cancel);
            if (checks.CurrentReplicationOf(id, cancel) is var own && own.File.Node == pve.Self)
            {
                Hold(own);
                CreateCloudInit(own);
                return RemoveLostEntries(id, rolledBackTo: null) with { Snapshot = own.CommonSnapshot(zfs) };
            }
        }

        var from = UsableReplica(id, step, cancel).Vm.File.Node;
        bool IsOnline() => !step.IsPeerRunning && pve.Files.IsOnline(from);
        string? WhyOnline() => pve.Quorum.Ensure(cancel)?.Why ?? (IsOnline() ? $"Proxmox still sees {from} online" : null);
        // With a proof, pvesr can load while Proxmox is still waiting for the dead node.
        if (!pve.Hosts.IsProvenOff(from)) waits.Until(WhyOnline, cancel);
        waits.Until(() => pve.Quorum.Ensure(cancel)?.Why ?? pve.Jobs.Disable(pve.Files.JobsOf(id)), cancel);
        waits.Until(WhyOnline, cancel);

        // Seconds have passed, and only now can no further receive begin.
        var (vm, common) = UsableReplica(id, step, cancel);
        var target = step.RollbackTarget(common);
        if (target is not null) RollBack(vm, target);
        Hold(vm);

        // A run that a running node had begun before its job was disabled may have sent a disk between the rollback and the hold.
        if (step.IsPeerRunning && target is not null && vm.HasSnapshotAfter(target, zfs))
            throw new IOException($"a run of its job has changed the disks of VM {id} meanwhile");

        // Cached pages outlast a rollback and a receive (OpenZFS issue 10931). Proxmox mounts the file system again at the start.
        foreach (var disk in vm.Volumes.Where(disk => disk.IsFileSystem && disk.In(zfs) is not null)) zfs.Unmount(disk.Dataset);

        if (vm.File.HasSavedMemory)
        {
            // The saved memory may be newer than these disks. The marker tells the next agent so, too.
            pve.Memory.Mark(id);
            pve.Memory.Outdate(id);
        }

        StartRefusal? WhyNotFetch(VmFile file) =>
            (new ReplicatedVm(id, file, pve.Files).WhyNotOn(from) ?? WhyOnline()) is { } why ? new(why) : null;
        if (pve.Relocator.MoveHere(id, WhyNotFetch, cancel) is { } refusal) throw new IOException(refusal.Why);
        pve.Network.Fetched(id);
        CreateCloudInit(vm);
        return RemoveLostEntries(id, target) with { Snapshot = common };
    }

    /// <summary>Makes the file agree with the disks. A failure does not keep the guest down: its job then names what is missing.</summary>
    private ReplicationAnswer RemoveLostEntries(string id, ReplicaSnapshot? rolledBackTo)
    {
        var answer = ReplicationAnswer.Done;
        try
        {
            if (pve.Files.Find(id, pve.Self) is not { } file || file.Node != pve.Self) return answer;
            var lost = new LostEntries(new(id, file, pve.Files), zfs, rolledBackTo);
            if (string.Join(", ", lost.Snapshots.Concat(lost.Disks)) is not [_, ..] names) return answer;
            answer = answer with { LostSnapshots = [.. lost.Snapshots], LostDisks = [.. lost.Disks] };
            pve.Log($"VM {id} has lost {names}, which the disks on {pve.Self} lack");
            pve.Files.Replace(id, lost.Remaining());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            pve.Log($"the configuration of VM {id} may list what its disks lack: {e.Message}");
        }
        return answer;
    }

    private void RollBack(ReplicatedVm vm, ReplicaSnapshot snapshot)
    {
        holds.End(vm);
        var others = vm.Volumes.Except(vm.Disks).Where(volume => volume.In(zfs)?.Snapshots.Contains(snapshot.Name) == true).ToList();
        foreach (var disk in vm.Disks.Concat(others)) zfs.RollBack(disk.Dataset, snapshot.Name);
        pve.Log($"the disks of VM {vm.Id} were rolled back to {snapshot.Name}");
    }

    /// <summary>A failure does not keep the guest down. The agent holds the disks again after the takeover, or raises an alarm.</summary>
    private void Hold(ReplicatedVm vm)
    {
        try
        {
            holds.Hold(vm);
        }
        catch (IOException e)
        {
            pve.Log($"the disks of VM {vm.Id} could not be held: {e.Message}");
        }
    }

    /// <summary>
    /// A start waits five minutes for a missing cloud-init volume before it creates one. That volume would keep the VM from being migrated
    /// here, so it is created only when the configuration has come.
    /// </summary>
    private void CreateCloudInit(ReplicatedVm vm)
    {
        try
        {
            if (vm.CloudInit is { } image && image.In(zfs) is null) zfs.CreateVolume(image.Dataset, "4M");
        }
        catch (IOException e)
        {
            pve.Log($"the cloud-init volume of VM {vm.Id} is left to Proxmox: {e.Message}");
        }
    }

    /// <summary>
    /// A path on a file server that is down may never answer, and an open takeover would keep the returning source waiting.
    /// </summary>
    private string? MissingForStart(ReplicatedVm vm, CancellationToken cancel)
    {
        try
        {
            var look = HostStorage.OnThread(() => pve.Prerequisites.Missing(vm.Id, vm.File).FirstOrDefault() ?? pve.RefusedStartOf(vm.Id));
            return look.WaitAsync(pve.Options.CallTimeout, cancel).GetAwaiter().GetResult();
        }
        catch (TimeoutException)
        {
            return "a storage that does not answer";
        }
    }

    /// <summary>Ends pending receives, and checks what they have left.</summary>
    private (ReplicatedVm Vm, ReplicaSnapshot? Common) UsableReplica(string id, ReplicationStep step, CancellationToken cancel)
    {
        var vm = pve.ReplicationOf(id);
        if ((vm.WhyNotOn(step.Peer) ?? pve.Starter.WhyNever(id, vm.File) ?? vm.Unreplicated) is { } why) throw new IOException(why);
        var mayHaveTask = step.IsPeerRunning && vm.File.Lock is not null;
        if (mayHaveTask && ProxmoxLocks.HeldElsewhere(id, vm.File, vm.File.Node) is { IsBlocked: true } task)
            throw new IOException(task.Why);
        if (step.WhyNoStart(MissingForStart(vm, cancel)) is { } lack) throw new IOException(lack);
        checks.MustBeStopped(id);
        waits.EndReceives(id, cancel);
        zfs.Forget();
        if (vm.Disks.Find(disk => disk.In(zfs) is null) is { } missing)
            throw new IOException($"{pve.Self} has no copy of {missing.Dataset}");
        var common = vm.CommonSnapshot(zfs);
        return step.WhyNot(common) is { } unusable ? throw new IOException(unusable) : (vm, common);
    }
}
