using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Which hosts have all writes to a VM's disks, according to the simulated disks and not to the journal.</summary>
public static class DiskContents
{
    /// <summary>Whether this host has them, and its storage shows that. An isolated DRBD copy, for one, cannot show it.</summary>
    public static bool AreNewestOn(WorldModel world, VmName vm, SimMember host)
    {
        var storage = world.Storage;
        var disks = storage.Configured(vm) ?? DiskSet.Empty;
        if (storage.Local.GetValueOrDefault(vm, host.Name) != host.Name) return false;
        if (storage.Unmounted.Contains(host)) return false;
        if (storage.Namesakes.Exists(disk => disks.Has(disk.Name) && !disk.WasLastWrittenOn(host))) return false;
        if (DrbdResources(world, vm).Any(resource => !IsInSync(resource, host))) return false;
        return SimReplication.Of(world, vm) is not { } replication || IsSource(world, replication, host);
    }

    /// <summary>The VM's disks that are DRBD resources.</summary>
    public static IEnumerable<SimReplica> DrbdResources(WorldModel world, VmName vm) =>
        world.Storage.Replicas.Where(resource => world.Storage.Configured(vm)?.Has(resource.Name) == true);

    /// <summary>Without the handler on both hosts, a copy can fall behind unnoticed.</summary>
    private static bool IsInSync(SimReplica resource, SimMember host) =>
        resource.WithoutHandler.Count == 0 && resource.CopyOn(host) is { IsInSync: true, IsGuarded: true };

    private static bool IsSource(WorldModel world, SimReplication replication, SimMember host)
    {
        if (replication.Home != host || replication.PoolOf(host).Disks[0] is not { } own) return false;
        var copies = world.Hosts.Select(other => replication.PoolOf(other).Disks[0]).OfType<SimVolume>();
        return copies.All(copy => copy.Writes.IsSubsetOf(own.Writes));
    }
}
