using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>Whether whole replicas fit beside the renamed volumes. All guests of a host fail over together, so all are counted.</summary>
/// <param name="root">Where the cluster's files are.</param>
/// <param name="zfs">This host's ZFS.</param>
/// <param name="copies">This host's kept copies.</param>
/// <param name="self">This host.</param>
internal sealed class ReplicaSpaceCheck(string root, ZfsPools zfs, KeptZfsCopies copies, MemberName self)
{
    private readonly ProxmoxClusterFiles[] _kinds = [new(root, self), new(root, self) { Kind = ProxmoxGuestKind.Container }];

    /// <summary>See <see cref="ReplicationFacts.LacksRoom"/>. It holds back only a replica that comes in addition to a kept copy.</summary>
    internal bool IsLacking(ReplicatedVm vm)
    {
        var kept = copies.AllVolumes(vm).ToList();
        var pools = vm.Disks.Where(IsToReplace).Select(disk => disk.Pool).ToHashSet();
        if (pools.Count == 0) return false;
        var missing = Guests(kept).SelectMany(guest => guest.Disks).Where(IsToReplace).ToList();
        return pools.Any(pool => !HasRoom(pool, missing, kept));

        // The size of a new thin disk says nothing about the room that it needs.
        bool IsToReplace(ReplicatedDisk disk) => kept.Exists(volume => volume.Original == disk.Dataset) && IsMissing(disk);
    }

    private bool HasRoom(string dataset, List<ReplicatedDisk> missing, List<KeptZfsVolume> kept)
    {
        var name = ZfsPool.RootOf(dataset);
        if (zfs.Find(name) is not { } whole || zfs.Find(dataset) is not { } own) return false;
        // The storage's dataset may have a quota.
        if (missing.Where(disk => disk.Pool == dataset).Sum(disk => Need(disk, kept)) > own.Available) return false;
        var needs = missing.Where(disk => ZfsPool.RootOf(disk.Pool) == name).Select(disk => Need(disk, kept));
        return ReplicationFacts.HasRoom(needs, whole.Available, whole.Size);
    }

    /// <summary>A volume gets its first snapshot at the end of its receive.</summary>
    private bool IsMissing(ReplicatedDisk disk) => disk.In(zfs) is not { Snapshots.Count: > 0 };

    /// <summary>The bytes that a replica has yet to take: as many as its kept volume.</summary>
    private long Need(ReplicatedDisk disk, List<KeptZfsVolume> kept)
    {
        // A volume that is not sparse reserves its whole size beside what its snapshot holds.
        var estimate = kept.Where(one => one.Original == disk.Dataset).Max(one => one.Volume.Used + (disk.IsSparse ? 0 : one.Volume.Size));
        return Math.Max(0, estimate - (disk.In(zfs)?.Used ?? 0));
    }

    /// <summary>The VMs and containers of other hosts that have a kept copy here.</summary>
    private IEnumerable<ReplicatedVm> Guests(List<KeptZfsVolume> kept) =>
        from id in kept.Select(volume => volume.Guest).Distinct()
        from files in _kinds
        let file = files.Find(id)
        where file is not null && file.Node != self
        select new ReplicatedVm(id, file, files);
}
