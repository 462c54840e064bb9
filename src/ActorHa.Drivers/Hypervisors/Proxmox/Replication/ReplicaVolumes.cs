using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>Describes this host's copies of the volumes that a guest's jobs send.</summary>
/// <param name="zfs">This host's ZFS.</param>
/// <param name="copies">This host's kept copies.</param>
/// <param name="self">This host.</param>
internal sealed class ReplicaVolumes(ZfsPools zfs, KeptZfsCopies copies, MemberName self)
{
    /// <summary>See <see cref="ReplicationFacts.Volumes"/>.</summary>
    internal ImmutableArray<ReplicaVolume> Of(ReplicatedVm vm)
    {
        var kept = copies.Volumes(vm).ToLookup(one => one.Original, one => one.Volume);
        return [.. vm.Volumes.Select(volume => Describe(vm, volume, kept[volume.Dataset]))];
    }

    private ReplicaVolume Describe(ReplicatedVm vm, ReplicatedDisk disk, IEnumerable<ZfsVolume> kept)
    {
        var own = disk.In(zfs);
        var runs = vm.RunsOn(own);
        // A volume gets its first snapshot at the end of its receive. The size of a thin disk says nothing about the room that it needs.
        var isMissing = own is not { Snapshots.Count: > 0 };
        var measured = own is not null && (!isMissing || vm.File.Node == self) ? [own] : kept;
        return new(disk.Dataset, vm.RoleOf(disk.Dataset)!.Value, SpaceOf(disk))
        {
            Id = own?.Id,
            Snapshots = own is null ? [] : [.. zfs.GuidsOf(own, runs.ConvertAll(run => run.Name))],
            NewestAt = runs.LastOrDefault()?.TakenAt,
            IsMissing = isMissing,
            WholeBytes = measured.Select(WholeBytes).DefaultIfEmpty().Max(),
            UsedBytes = own?.Used ?? 0,
        };

        // A volume that is not sparse reserves its whole size beside what its snapshot holds.
        long WholeBytes(ZfsVolume volume) => volume.Content + (disk.IsSparse ? 0 : volume.Size);
    }

    private PoolSpace? SpaceOf(ReplicatedDisk disk) => zfs.Find(disk.Pool) is { } storage && zfs.Find(ZfsPool.RootOf(disk.Pool)) is { } pool
        ? new(pool.Dataset, pool.Available, pool.Size, storage.Dataset, storage.Available)
        : null;
}
