namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>The checks that come before a change to a replicated guest's disks. Each refusal is an <see cref="IOException"/>.</summary>
internal sealed class ReplicationPreconditions(ProxmoxContext pve, IProxmoxGuests guests, ReplicationStepWaiter waits)
{
    internal ReplicatedVm CurrentReplicationOf(string id, CancellationToken cancel)
    {
        waits.Until(() => pve.Describer.AreFilesCurrent ? null : $"Proxmox has no quorum on {pve.Self}", cancel);
        return pve.ReplicationOf(id);
    }

    internal void MustBeStopped(string id)
    {
        if (guests.IsRunning(id)) throw new IOException($"VM {id} has a process on {pve.Self}");
    }
}
