using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>A line of a guest's file that names a volume which the guest's jobs send.</summary>
internal sealed record NamedVolume(ProxmoxVmLine Line, ReplicatedDisk Volume)
{
    private const string Detached = "unused", Memory = "vmstate";

    /// <summary>Whether the line names a disk that is not attached now.</summary>
    internal bool IsDetached => Line.Section == ProxmoxVmSection.Current && KindOf(Line) == Detached;

    /// <summary>Whether a snapshot with this line has a ZFS snapshot of its name on the volume.</summary>
    internal bool IsDrive => KindOf(Line) is not (Detached or Memory);

    /// <summary>
    /// All such lines, in the current, the pending and the snapshots' sections (<c>get_replicatable_volumes</c> in qemu-server and in
    /// pve-container).
    /// </summary>
    internal static IEnumerable<NamedVolume> In(string id, VmFile file, IReadOnlyDictionary<string, ProxmoxStorage> storages) =>
        from line in ProxmoxVmLine.Read(file.Text)
        where line.Section != ProxmoxVmSection.Other || line.Snapshot is not null
        where KindOf(line) is Detached or Memory || ProxmoxDrive.Kinds.Contains(KindOf(line))
        let drive = new ProxmoxDrive(new(line.Key!, new(line.Value), IsPending: false))
        let storage = storages.GetValueOrDefault(drive.Storage ?? "")
        where drive.Value["media"] != "cdrom" && !drive.IsCloudInit && !ProxmoxDisks.IsShared(drive, storages)
        where ProxmoxVolume.WhyNotReplicated(id, drive.Value, storage) is null
        select new NamedVolume(line, ReplicatedDisk.Of(drive, storage!));

    private static string? KindOf(ProxmoxVmLine line) => line.Key?.TrimEnd([.. "0123456789"]);
}
