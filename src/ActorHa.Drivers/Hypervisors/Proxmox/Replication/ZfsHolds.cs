using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>
/// Keeps jobs from overwriting a guest's volumes, with a held snapshot <c>actorha-hold-…</c> on each. To receive from a host that lacks
/// that snapshot, ZFS would have to destroy it. So the receive fails, and so does the rollback with which Proxmox cleans up.
/// </summary>
internal sealed partial class ZfsHolds(ProxmoxClusterFiles files, ZfsPools zfs, MemberName self, Action<string> log)
{
    private const string Prefix = "actorha-hold-", Tag = "actorha";

    /// <summary>
    /// See <see cref="Ports.IHoldsDisks.HoldDisksAsync"/>. An older hold may be from before the other host's last run. On a host that has
    /// lost the guest, a job would also destroy the volumes that it no longer sends. On its own host, people may delete those.
    /// </summary>
    internal void Hold(ReplicatedVm vm)
    {
        zfs.Forget();
        var older = HoldsOf(vm);
        if (vm.Disks.Find(disk => zfs.Find(disk.Pool) is null) is { } hidden)
            throw new IOException($"the ZFS pool {hidden.Pool} is not imported on {self}");
        var volumes = VolumesOf(vm).Where(volume => vm.File.Node != self || vm.RoleOf(volume.Dataset) == VolumeRole.Written);
        var name = $"{Prefix}{Guid.NewGuid().ToString("n")[..8]}";
        foreach (var ofOnePool in volumes.GroupBy(volume => ZfsPool.RootOf(volume.Dataset), volume => $"{volume.Dataset}@{name}").ToList())
            zfs.SnapshotAndHold(Tag, [.. ofOnePool]);
        log($"no job can overwrite the disks of VM {vm.Id} while their snapshot {name} is held");
        older.ForEach(End);
    }

    /// <summary>For a step that may come before the agent's hold. A failure is no reason to leave the writes unkept.</summary>
    internal void HoldUnlessHeld(ReplicatedVm vm)
    {
        try
        {
            if (!VolumesOf(vm).TrueForAll(volume => HoldsOf(volume).Any())) Hold(vm);
        }
        catch (IOException e)
        {
            log($"the outdated disks of VM {vm.Id} could not be held: {e.Message}");
        }
    }

    /// <summary>Ends a guest's hold, so that its disks can be rolled back.</summary>
    internal void End(ReplicatedVm vm) => HoldsOf(vm).ForEach(End);

    /// <summary>See <see cref="Ports.IHoldsDisks.EndHoldsAsync"/>. No job touches a kept copy, so that needs no hold.</summary>
    internal void EndUnless(Func<string, bool> isNeeded)
    {
        var volumes = files.ZfsPoolsOf(self).Select(zfs.FindIfWorking).OfType<ZfsPool>().SelectMany(pool => pool.Volumes).ToList();
        foreach (var volume in volumes.Where(volume => HoldsOf(volume).Any()))
        {
            if (GuestVolume().Match(volume.Name) is { Success: true } guest && isNeeded(guest.Groups[1].Value)) continue;
            foreach (var snapshot in HoldsOf(volume)) End(snapshot);
        }
    }

    private List<string> HoldsOf(ReplicatedVm vm) => [.. VolumesOf(vm).SelectMany(HoldsOf)];

    private List<ZfsVolume> VolumesOf(ReplicatedVm vm) => vm.OwnedIn(zfs, self).FindAll(volume => !vm.IsCloudInit(volume));

    /// <summary>The snapshots that may be ours. A receive that cannot destroy a snapshot renames it to <c>recv-PID-N</c>.</summary>
    private static IEnumerable<string> HoldsOf(ZfsVolume volume) =>
        from name in volume.Snapshots
        where name.StartsWith(Prefix, StringComparison.Ordinal) || name.StartsWith("recv-", StringComparison.Ordinal)
        select $"{volume.Dataset}@{name}";

    /// <summary>A snapshot that was sent here by a job has our name, but no hold.</summary>
    private void End(string snapshot)
    {
        var isOurs = zfs.Release(Tag, snapshot) || snapshot.Contains($"@{Prefix}", StringComparison.Ordinal);
        if (!isOurs) return;
        zfs.DestroySnapshot(snapshot);
        log($"the snapshot {snapshot} is no longer needed, and was destroyed");
    }

    [GeneratedRegex("^(?:vm|subvol)-([0-9]+)-")]
    private static partial Regex GuestVolume();
}
