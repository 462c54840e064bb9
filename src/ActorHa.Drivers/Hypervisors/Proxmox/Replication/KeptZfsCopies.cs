using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>A volume of a kept copy, with the dataset that it was.</summary>
internal sealed record KeptZfsVolume(string Copy, string Original, ZfsVolume Volume);

/// <summary>
/// A VM's outdated volumes under the names <c>actorha-kept-COPY-vm-ID-disk-N</c>. Proxmox lists only volumes whose names begin with
/// their owner, so no job overwrites or removes these.
/// </summary>
internal sealed partial class KeptZfsCopies(ZfsPools zfs, ZfsCopier copier, MemberName self, Action<string> log)
{
    /// <summary>See <see cref="ReplicationFacts.Kept"/>.</summary>
    internal ImmutableArray<KeptCopy> Of(ReplicatedVm vm) =>
    [
        .. Volumes(vm).GroupBy(kept => kept.Copy, kept => kept.Volume).OrderBy(copy => copy.Key, StringComparer.Ordinal)
            .Select(copy => new KeptCopy(copy.Key, new(copy.Select(volume => volume.Dataset)), copy.Sum(volume => volume.Used))),
    ];

    /// <summary>The guest's kept volumes.</summary>
    internal IEnumerable<KeptZfsVolume> Volumes(ReplicatedVm vm) =>
        from pool in vm.PoolsIn(zfs, self)
        from volume in pool.Volumes
        let name = KeptName().Match(volume.Name)
        where name.Success && name.Groups[3].Value == vm.Id
        select new KeptZfsVolume(name.Groups[1].Value, $"{pool.Dataset}/{name.Groups[2].Value}", volume);

    /// <summary>See <see cref="ReplicationAction.Keep"/>. No disk changes before the copies are complete or given up.</summary>
    /// <param name="vm">The guest.</param>
    /// <param name="step">The step.</param>
    /// <param name="hold">Is called before the disks are copied.</param>
    /// <param name="cancel">Ends the copying.</param>
    internal ReplicationAnswer Keep(ReplicatedVm vm, ReplicationStep step, Action hold, CancellationToken cancel)
    {
        var copy = Check(vm, step.Copy);
        if (vm.File.Node == self) throw new IOException($"Proxmox has VM {vm.Id} on {self}, so its disks here are the current ones");
        if (vm.File.IsMigrating) throw new IOException($"Proxmox is migrating VM {vm.Id}, and may need its disks here");

        var answer = ReplicationAnswer.Done;
        if (step.Aside is { Need: not CopyNeed.None } terms)
        {
            hold();
            answer = CopyAside(vm, copy, terms, cancel);
        }
        if (answer.Failure is not null) return answer;
        cancel.ThrowIfCancellationRequested();

        var volumes = Unkept(vm, copy).ToLookup(volume => FateOf(vm, volume, step.Aside));
        foreach (var volume in volumes[Fate.Destroyed]) zfs.Destroy(volume.Dataset);
        foreach (var volume in volumes[Fate.Renamed]) Rename(volume, copy);
        foreach (var volume in volumes[Fate.Left]) Leave(vm, volume);

        var kept = Volumes(vm).Where(kept => kept.Copy == copy).ToList();
        foreach (var one in kept) zfs.DropReservation(one.Volume.Dataset);
        if (kept.Count > 0 && answer.Copied == CopyOutcome.NothingWritten) answer = ReplicationAnswer.Done;
        return answer with { Left = [.. volumes[Fate.Left].Select(volume => volume.Dataset)] };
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
        copier.RemoveUnfinished(vm.PoolsIn(zfs, self));
        var volumes = Unkept(vm, copy).FindAll(volume => FateOf(vm, volume, terms) == Fate.Copied);
        var kept = Volumes(vm).ToLookup(kept => kept.Copy, kept => kept.Volume);
        if (!kept.Contains(copy) && !volumes.Exists(volume => zfs.HasWrites(volume.Dataset, terms.Snapshot)))
            return ReplicationAnswer.Done with { Copied = CopyOutcome.NothingWritten };

        var withoutRoom = terms.WithoutRoom(volumes.Sum(volume => volume.Content));
        if (terms.GivingWay(FitsWithout, HasRenamedVolume) is not { } replaced) return withoutRoom;

        foreach (var name in replaced) Discard(vm, name);
        var isCopied = copier.TryCopy(volumes, copy, volume => KeptAs(volume, copy), cancel);
        return (isCopied ? ReplicationAnswer.Done : withoutRoom) with { Replaced = [.. replaced] };

        bool FitsWithout(IReadOnlyList<string> names) => copier.Fits(volumes, [.. names.SelectMany(name => kept[name])]);

        bool HasRenamedVolume(string name) => kept[name].Any(volume => volume.CopiedFor != name);
    }

    /// <summary>
    /// The job sends differences to a volume with the common snapshot, and stops for good at one without. It destroys a volume that it no
    /// longer sends, if that has one of its snapshots (<c>prepare_local_job</c> in pve-manager).
    /// </summary>
    private Fate FateOf(ReplicatedVm vm, ZfsVolume volume, CopyTerms? terms)
    {
        // The cloud-init volume has no writes of the guest, and Proxmox migrates no VM to a node that still has it.
        if (vm.IsCloudInit(volume)) return Fate.Destroyed;
        var role = vm.RoleOf(volume.Dataset);
        var isMemory = volume.Name.StartsWith($"vm-{vm.Id}-state-", StringComparison.Ordinal);
        if (terms is null || !volume.Snapshots.Contains(terms.Snapshot))
        {
            if (role == VolumeRole.Written || isMemory) return Fate.Renamed;
            return role is null ? Fate.Left : Fate.Unchanged;
        }

        if (role is not null && volume.IsEncryptionRoot) return Fate.Renamed;
        if (role == VolumeRole.Written) return Fate.Copied;
        // Saved memory is written once, but a disk may have been detached or deleted after its last writes.
        if (isMemory || !zfs.HasWrites(volume.Dataset, terms.Snapshot)) return Fate.Unchanged;
        return role is null ? Fate.Renamed : Fate.Copied;
    }

    /// <summary>The guest's volumes that this copy lacks. A step that is repeated has kept some already.</summary>
    private List<ZfsVolume> Unkept(ReplicatedVm vm, string copy)
    {
        var kept = Volumes(vm).Select(kept => kept.Volume.Dataset).ToHashSet();
        return vm.OwnedIn(zfs, self).FindAll(volume => !kept.Contains(KeptAs(volume, copy)));
    }

    private void Rename(ZfsVolume volume, string copy)
    {
        zfs.Rename(volume.Dataset, KeptAs(volume, copy));
        log($"{volume.Dataset} may have writes that were never replicated: it is kept as {KeptAs(volume, copy)}");
    }

    /// <summary>A run that was interrupted has left its snapshot, for which the job would destroy the disk's only copy.</summary>
    private void Leave(ReplicatedVm vm, ZfsVolume volume)
    {
        foreach (var run in vm.RunsOn(volume)) zfs.DestroySnapshot($"{volume.Dataset}@{run.Name}");
        log($"VM {vm.Id} no longer lists {volume.Dataset}, which stays on {self}");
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

    [GeneratedRegex(@"^[0-9-]+\z")]
    private static partial Regex CopyName();

    [GeneratedRegex("^actorha-kept-([0-9-]+)-((?:vm|subvol)-([0-9]+)-.*)")]
    private static partial Regex KeptName();

    /// <summary>What becomes of a volume on a host whose disks are outdated.</summary>
    private enum Fate
    {
        /// <summary>It keeps its name, and is copied aside.</summary>
        Copied,

        /// <summary>It becomes part of the copy.</summary>
        Renamed,

        /// <summary>The guest has not written to it.</summary>
        Unchanged,

        /// <summary>The guest no longer lists it, and no other host may have it.</summary>
        Left,

        /// <summary>Proxmox writes it anew.</summary>
        Destroyed,
    }
}
