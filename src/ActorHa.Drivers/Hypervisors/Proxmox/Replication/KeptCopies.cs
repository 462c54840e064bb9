using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>
/// A VM's outdated volumes under the names <c>actorha-kept-COPY-vm-ID-disk-N</c>. Proxmox lists only volumes whose names begin with
/// their owner, so no job overwrites or removes these.
/// </summary>
internal sealed partial class KeptCopies(ClusterFiles files, ZfsPools zfs, MemberName self, Action<string> say)
{
    /// <summary>See <see cref="ReplicationFacts.Kept"/>.</summary>
    internal ImmutableArray<KeptCopy> Of(ReplicatedVm vm) =>
    [
        .. Volumes(vm).GroupBy(kept => kept.Copy, kept => kept.Volume).OrderBy(copy => copy.Key, StringComparer.Ordinal)
            .Select(copy => new KeptCopy(copy.Key, new(copy.Select(volume => volume.Dataset)), copy.Sum(volume => volume.Used))),
    ];

    /// <summary>See <see cref="ReplicationFacts.LacksRoom"/>. The size of a new replica is estimated from the kept volumes.</summary>
    internal bool LacksRoom(ReplicatedVm vm)
    {
        var kept = Volumes(vm).ToLookup(k => k.Original, k => k.Volume);
        // A volume that is not sparse reserves its whole size beside what its snapshot holds.
        long Need(ReplicatedDisk disk) => kept[disk.Dataset].Select(v => v.Used + (disk.IsSparse ? 0 : v.Size)).DefaultIfEmpty().Max();
        return vm.Disks.Where(disk => disk.In(zfs) is null).GroupBy(disk => disk.Pool)
            .Any(missing => missing.Sum(Need) > zfs.Find(missing.Key)?.Available);
    }

    /// <summary>See <see cref="ReplicationAction.Keep"/>.</summary>
    internal void Keep(ReplicatedVm vm, string? copy)
    {
        Check(vm, copy);
        if (vm.File.Node == self) throw new IOException($"Proxmox has VM {vm.Id} on {self}, so its disks here are the current ones");
        if (vm.File.IsMigrating) throw new IOException($"Proxmox is migrating VM {vm.Id}, and may need its disks here");
        foreach (var pool in Pools(vm))
        {
            foreach (var volume in pool.Volumes.Where(v => ProxmoxVolume.BelongsTo(vm.Id, v.Name) && v.Name != $"vm-{vm.Id}-cloudinit"))
            {
                var kept = $"{pool.Dataset}/actorha-kept-{copy}-{volume.Name}";
                // The step is being repeated, and this is a new replica already.
                if (pool.Volumes.Any(other => other.Dataset == kept)) continue;
                zfs.Rename(volume.Dataset, kept);
                say($"{volume.Dataset} may have writes that were never replicated: it is kept as {kept}");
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
            say($"{kept.Volume.Dataset} was destroyed");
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
    private List<ZfsPool> Pools(ReplicatedVm vm)
    {
        var own = files.Storages().Values.Where(storage => !storage.IsDisabled && storage.IsFor(files.NodeOf(self)));
        return [.. own.Select(s => s.ZfsPool).OfType<string>().Union(vm.Disks.Select(d => d.Pool)).Select(zfs.Find).OfType<ZfsPool>()];
    }

    private IEnumerable<(string Copy, string Original, ZfsVolume Volume)> Volumes(ReplicatedVm vm) =>
        from pool in Pools(vm)
        from volume in pool.Volumes
        let parts = KeptName().Match(volume.Name).Groups
        where ProxmoxVolume.BelongsTo(vm.Id, parts[2].Value)
        select (parts[1].Value, $"{pool.Dataset}/{parts[2].Value}", volume);

    [GeneratedRegex(@"^[0-9-]+\z")]
    private static partial Regex CopyName();

    [GeneratedRegex("^actorha-kept-([0-9-]+)-((?:vm|subvol)-.*)")]
    private static partial Regex KeptName();
}
