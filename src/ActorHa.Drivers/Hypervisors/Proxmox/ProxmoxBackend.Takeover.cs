using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// Making this host's replica a VM's disks. Each refusal is an IOException.
internal abstract partial class ProxmoxBackend
{
    /// <summary>See <see cref="ReplicationAction.TakeOver"/>. Returns the common snapshot.</summary>
    private ReplicaSnapshot? TakeOver(string id, ReplicationStep step, CancellationToken cancel)
    {
        if (ReplicationOf(id).File.Node == _self)
        {
            // A node that has just come back may only believe that it has the VM.
            _waits.Until(() => _quorum.Ensure(cancel)?.Why, cancel);
            if (CurrentReplicationOf(id, cancel) is var own && own.File.Node == _self)
            {
                CreateCloudInit(own);
                return own.CommonSnapshot(_zfs);
            }
        }

        var from = UsableReplica(id, step, cancel).Vm.File.Node;
        string? WhyOnline() => _quorum.Ensure(cancel)?.Why ?? (_files.IsOnline(from) ? $"Proxmox still sees {from} online" : null);
        // With a proof, pvesr can load while Proxmox is still waiting for the dead node.
        if (!_hosts.IsProvenOff(from)) _waits.Until(WhyOnline, cancel);
        _waits.Until(() => _quorum.Ensure(cancel)?.Why ?? _jobs.Disable(_files.JobsOf(id)), cancel);
        _waits.Until(WhyOnline, cancel);

        // Seconds have passed, and only now can no further receive begin.
        var (vm, common) = UsableReplica(id, step, cancel);
        if (step.RollbackTarget(common) is { } snapshot)
        {
            foreach (var disk in vm.Disks) _zfs.RollBack(disk.Dataset, snapshot.Name);
            _log($"the disks of VM {id} were rolled back to {snapshot.Name}");
        }

        // Cached pages outlast a rollback and a receive (OpenZFS issue 10931). Proxmox mounts the file system again at the start.
        foreach (var disk in vm.Disks.Where(disk => disk.IsFileSystem)) _zfs.Unmount(disk.Dataset);

        if (vm.File.HasSavedMemory)
        {
            // The saved memory may be newer than these disks. The marker tells the next agent so, too.
            _memory.Mark(id);
            _memory.Outdate(id);
        }

        StartRefusal? WhyNotFetch(VmFile file) => (WhyNotOn(from, new(id, file, _files)) ?? WhyOnline()) is { } why ? new(why) : null;
        if (_relocator.MoveHere(id, WhyNotFetch, cancel) is { } refusal) throw new IOException(refusal.Why);
        _network.Fetched(id);
        CreateCloudInit(vm);
        return common;
    }

    /// <summary>
    /// A start waits five minutes for a missing cloud-init volume before it creates one. That volume would keep the VM from being migrated
    /// here, so it is created only when the configuration has come.
    /// </summary>
    private void CreateCloudInit(ReplicatedVm vm)
    {
        try
        {
            if (vm.CloudInit is { } image && image.In(_zfs) is null) _zfs.CreateVolume(image.Dataset, "4M");
        }
        catch (IOException e)
        {
            _log($"the cloud-init volume of VM {vm.Id} is left to Proxmox: {e.Message}");
        }
    }

    /// <summary>
    /// A path on a file server that is down may never answer, and an open takeover would keep the returning source waiting.
    /// </summary>
    private string? MissingForStart(ReplicatedVm vm, CancellationToken cancel)
    {
        try
        {
            var look = HostStorage.OnThread(() => _prerequisites.Missing(vm.Id, vm.File).FirstOrDefault());
            return look.WaitAsync(_options.CallTimeout, cancel).GetAwaiter().GetResult();
        }
        catch (TimeoutException)
        {
            return "a storage that does not answer";
        }
    }

    /// <summary>Ends pending receives, and checks what they have left.</summary>
    private (ReplicatedVm Vm, ReplicaSnapshot? Common) UsableReplica(string id, ReplicationStep step, CancellationToken cancel)
    {
        var vm = ReplicationOf(id);
        if ((WhyNotOn(step.Peer, vm) ?? _starter.WhyNever(id, vm.File) ?? vm.Unreplicated) is { } why) throw new IOException(why);
        if (step.WhyNoStart(MissingForStart(vm, cancel)) is { } lack) throw new IOException(lack);
        MustBeStopped(id);
        _waits.EndReceives(id, cancel);
        _zfs.Forget();
        if (vm.Disks.Find(disk => disk.In(_zfs) is null) is { } missing) throw new IOException($"{_self} has no copy of {missing.Dataset}");
        var common = vm.CommonSnapshot(_zfs);
        return step.WhyNot(common) is { } unusable ? throw new IOException(unusable) : (vm, common);
    }
}
