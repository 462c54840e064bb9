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
internal sealed partial class KeptZfsCopies(ProxmoxClusterFiles files, ZfsPools zfs, ZfsCopier copier, MemberName self, Action<string> log)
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

    /// <summary>See <see cref="ReplicationAction.Keep"/>. No disk changes before the copies are complete or given up.</summary>
    internal ReplicationAnswer Keep(ReplicatedVm vm, ReplicationStep step, CancellationToken cancel)
    {
        var copy = Check(vm, step.Copy);
        if (vm.File.Node == self) throw new IOException($"Proxmox has VM {vm.Id} on {self}, so its disks here are the current ones");
        if (vm.File.IsMigrating) throw new IOException($"Proxmox is migrating VM {vm.Id}, and may need its disks here");

        var answer = step.Aside is { Need: not CopyNeed.None } terms ? CopyAside(vm, copy, terms, cancel) : ReplicationAnswer.Done;
        if (answer.Failure is not null) return answer;
        cancel.ThrowIfCancellationRequested();

        foreach (var volume in Unkept(vm, copy).FindAll(volume => !KeepsItsName(vm, volume, step.Aside))) PutAway(vm, volume, copy);
        var kept = Volumes(vm).Where(kept => kept.Copy == copy).ToList();
        foreach (var one in kept) zfs.DropReservation(one.Volume.Dataset);
        return kept.Count > 0 && answer.Copied == CopyOutcome.NothingWritten ? ReplicationAnswer.Done : answer;
    }

    /// <summary>See <see cref="ReplicationFacts.LacksRoomForCopy"/>.</summary>
    internal bool LacksRoomForCopy(ReplicatedVm vm) =>
        vm.File.Node == self && !copier.Fits([.. vm.Disks.Select(disk => disk.In(zfs)).OfType<ZfsVolume>()], destroyed: []);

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

    private ReplicationAnswer CopyAside(ReplicatedVm vm, string copy, CopyTerms terms, CancellationToken cancel)
    {
        using var turn = copier.AwaitTurn(cancel);
        zfs.Forget();
        copier.RemoveUnfinished(Pools(vm));
        var volumes = Unkept(vm, copy).FindAll(volume => KeepsItsName(vm, volume, terms));
        var kept = Volumes(vm).ToLookup(kept => kept.Copy, kept => kept.Volume);
        if (!kept.Contains(copy) && !volumes.Exists(volume => zfs.HasWrites(volume.Dataset, terms.Snapshot)))
            return ReplicationAnswer.Done with { Copied = CopyOutcome.NothingWritten };

        if (terms.GivingWay(names => copier.Fits(volumes, [.. names.SelectMany(name => kept[name])])) is not { } replaced)
            return terms.WithoutRoom();

        foreach (var name in replaced) Discard(vm, name);
        var isCopied = copier.TryCopy(volumes, copy, volume => KeptAs(volume, copy), cancel);
        return (isCopied ? ReplicationAnswer.Done : terms.WithoutRoom()) with { Replaced = [.. replaced] };
    }

    /// <summary>
    /// Whether the job can send differences to a volume. It stops for good at one without a common snapshot, and destroys one that the
    /// guest no longer has.
    /// </summary>
    private static bool KeepsItsName(ReplicatedVm vm, ZfsVolume volume, CopyTerms? terms) =>
        terms is not null
        && vm.Disks.Exists(disk => disk.Dataset == volume.Dataset)
        && volume.Snapshots.Contains(terms.Snapshot)
        && !volume.IsEncryptionRoot;

    /// <summary>The guest's volumes that this copy lacks. A step that is repeated has kept some already.</summary>
    private List<ZfsVolume> Unkept(ReplicatedVm vm, string copy)
    {
        var all = Pools(vm).SelectMany(pool => pool.Volumes).ToList();
        var datasets = all.Select(volume => volume.Dataset).ToHashSet();
        return all.FindAll(volume => ProxmoxVolume.BelongsTo(vm.Id, volume.Name) && !datasets.Contains(KeptAs(volume, copy)));
    }

    private void PutAway(ReplicatedVm vm, ZfsVolume volume, string copy)
    {
        // The cloud-init volume has no writes of the guest, and Proxmox migrates no VM to a node that still has it.
        if (volume.Name == $"vm-{vm.Id}-cloudinit")
        {
            zfs.Destroy(volume.Dataset);
            return;
        }

        zfs.Rename(volume.Dataset, KeptAs(volume, copy));
        log($"{volume.Dataset} may have writes that were never replicated: it is kept as {KeptAs(volume, copy)}");
    }

    private static string KeptAs(ZfsVolume volume, string copy) => $"{volume.Parent}/actorha-kept-{copy}-{volume.Name}";

    private string Check(ReplicatedVm vm, string? copy)
    {
        if (copy is null || !CopyName().IsMatch(copy)) throw new IOException($"'{copy}' is not the name of a kept copy");
        // Just after a boot, a pool that shows no volumes may still have them.
        if (vm.Disks.Find(disk => zfs.Find(disk.Pool) is null) is { } hidden)
            throw new IOException($"the ZFS pool {hidden.Pool} is not imported on {self}");
        return copy;
    }

    /// <summary>The VM's pools, and this node's others that work, because its disks may have changed their storage since.</summary>
    private List<ZfsPool> Pools(ReplicatedVm vm)
    {
        var own = vm.Disks.Select(disk => disk.Pool).Distinct().ToList();
        return [.. own.Select(zfs.Find).Concat(files.ZfsPoolsOf(self).Except(own).Select(zfs.FindIfWorking)).OfType<ZfsPool>()];
    }

    private IEnumerable<KeptZfsVolume> Volumes(ReplicatedVm vm) => AllVolumes(vm).Where(kept => kept.Guest == vm.Id);

    [GeneratedRegex(@"^[0-9-]+\z")]
    private static partial Regex CopyName();

    [GeneratedRegex("^actorha-kept-([0-9-]+)-((?:vm|subvol)-([0-9]+)-.*)")]
    private static partial Regex KeptName();
}
