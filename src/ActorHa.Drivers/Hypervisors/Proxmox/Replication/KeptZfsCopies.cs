using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>A volume of a kept copy, with the dataset that it was and the ID of its guest.</summary>
internal sealed record KeptZfsVolume(string Copy, string Original, string Guest, ZfsVolume Volume);

/// <summary>
/// A VM's outdated volumes under the names <c>actorha-kept-COPY-vm-ID-disk-N</c>. Proxmox lists only volumes whose names begin with
/// their owner, so no job overwrites or removes these.
/// </summary>
internal sealed partial class KeptZfsCopies(ProxmoxClusterFiles files, ZfsPools zfs, MemberName self, Action<string> log)
{
    /// <summary>See <see cref="ReplicationFacts.Kept"/>.</summary>
    internal ImmutableArray<KeptCopy> Of(ReplicatedVm vm) =>
    [
        .. Volumes(vm).GroupBy(kept => kept.Copy, kept => kept.Volume).OrderBy(copy => copy.Key, StringComparer.Ordinal)
            .Select(copy => new KeptCopy(copy.Key, new(copy.Select(volume => volume.Dataset)), copy.Sum(volume => volume.Used))),
    ];

    /// <summary>The kept volumes of all guests, in the pools that this one may use.</summary>
    internal IEnumerable<KeptZfsVolume> AllVolumes(ReplicatedVm vm) =>
        from pool in Pools(vm)
        from volume in pool.Volumes
        let name = KeptName().Match(volume.Name)
        where name.Success
        select new KeptZfsVolume(name.Groups[1].Value, $"{pool.Dataset}/{name.Groups[2].Value}", name.Groups[3].Value, volume);

    /// <summary>See <see cref="ReplicationAction.Keep"/>.</summary>
    internal void Keep(ReplicatedVm vm, string? copy)
    {
        Check(vm, copy);
        if (vm.File.Node == self) throw new IOException($"Proxmox has VM {vm.Id} on {self}, so its disks here are the current ones");
        if (vm.File.IsMigrating) throw new IOException($"Proxmox is migrating VM {vm.Id}, and may need its disks here");
        foreach (var pool in Pools(vm))
        {
            foreach (var volume in pool.Volumes.Where(v => ProxmoxVolume.BelongsTo(vm.Id, v.Name)))
            {
                // The cloud-init volume has no writes of the guest, and Proxmox migrates no VM to a node that still has it.
                if (volume.Name == $"vm-{vm.Id}-cloudinit")
                {
                    zfs.Destroy(volume.Dataset);
                    continue;
                }

                var kept = $"{pool.Dataset}/actorha-kept-{copy}-{volume.Name}";
                // The step is being repeated, and this is a new replica already.
                if (pool.Volumes.Any(other => other.Dataset == kept)) continue;
                zfs.Rename(volume.Dataset, kept);
                log($"{volume.Dataset} may have writes that were never replicated: it is kept as {kept}");
            }
        }

        foreach (var kept in Volumes(vm).Where(kept => kept.Copy == copy)) zfs.DropReservation(kept.Volume.Dataset);
    }

    /// <summary>See <see cref="ReplicationAction.Discard"/>.</summary>
    internal void Discard(ReplicatedVm vm, string? copy)
    {
        Check(vm, copy);
        foreach (var kept in Volumes(vm).Where(kept => kept.Copy == copy))
        {
            zfs.Destroy(kept.Volume.Dataset);
            log($"{kept.Volume.Dataset} was destroyed");
        }
    }

    private void Check(ReplicatedVm vm, string? copy)
    {
        if (!CopyName().IsMatch(copy ?? "")) throw new IOException($"'{copy}' is not the name of a kept copy");
        // Just after a boot, a pool that shows no volumes may still have them.
        if (vm.Disks.Find(disk => zfs.Find(disk.Pool) is null) is { } hidden)
            throw new IOException($"the ZFS pool {hidden.Pool} is not imported on {self}");
    }

    /// <summary>All pools of this node, because the VM's disks may have changed their storage since.</summary>
    private List<ZfsPool> Pools(ReplicatedVm vm) =>
        [.. files.ZfsPoolsOf(self).Union(vm.Disks.Select(disk => disk.Pool)).Select(zfs.Find).OfType<ZfsPool>()];

    private IEnumerable<KeptZfsVolume> Volumes(ReplicatedVm vm) => AllVolumes(vm).Where(kept => kept.Guest == vm.Id);

    [GeneratedRegex(@"^[0-9-]+\z")]
    private static partial Regex CopyName();

    [GeneratedRegex("^actorha-kept-([0-9-]+)-((?:vm|subvol)-([0-9]+)-.*)")]
    private static partial Regex KeptName();
}
