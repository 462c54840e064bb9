using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Which disks a VM writes to, and whether another node would see the same data in them.</summary>
internal static class ProxmoxDisks
{
    /// <summary>The disks that no other VM may write to, now or after its next start.</summary>
    internal static DiskSet Exclusive(VmFile file) =>
        new(file.AllDrives.Where(d => d.IsWritable && !d.MayShare).Select(NameOf));

    /// <summary>See <see cref="HostGuest.SharedDisks"/>.</summary>
    internal static DiskSet MarkedShared(VmFile file) =>
        new(file.AllDrives.Where(d => d.IsWritable && d.MayShare).Select(NameOf));

    /// <summary>Why the VM cannot leave its node; empty where all disks that it writes to are shared.</summary>
    /// <exception cref="IOException">The cluster's files cannot be read.</exception>
    internal static string WhyLocal(string id, VmFile file, ProxmoxClusterFiles files)
    {
        var writable = file.AllDrives.Where(d => d.IsWritable && !(d.IsMountPoint && d.IsPath)).ToList();
        var storages = files.Storages();
        var reasons = writable.Where(d => !IsShared(d, storages)).GroupBy(d => d.Storage ?? d.Volume);
        return string.Join("; ", reasons.Select(drives => Explain(id, [.. drives], storages, files)).Concat(file.Ties(storages)));
    }

    /// <summary>
    /// The paths to read to test whether this node reaches the VM's disks. A volume without a path is listed by its name.
    /// </summary>
    internal static IEnumerable<string> Paths(VmFile file, IReadOnlyDictionary<string, ProxmoxStorage> storages, string root)
    {
        foreach (var drive in file.AllDrives.Where(d => d.IsWritable && !d.IsFolder))
        {
            var (storage, name) = (storages.GetValueOrDefault(drive.Storage ?? ""), drive.Volume.Split(':', 2)[^1]);
            if (drive.IsPath || storage?.FileOf(name) is not null) yield return root + (storage?.FileOf(name) ?? drive.Volume);
            else if (storage?.VolumeGroup is { } group) yield return ActiveVolume($"{root}/dev/{group}", name) ?? drive.Volume;
            else yield return drive.Volume;
        }
    }

    /// <summary>The files on shared storage that a VM or its start writes to.</summary>
    internal static IEnumerable<(string Path, bool IsCached)> Files(VmFile file, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        var written = file.AllDrives.Where(drive => drive.IsWritable || drive.IsCloudInit);
        foreach (var drive in written.Where(drive => !drive.IsMountPoint && IsShared(drive, storages)))
        {
            var path = drive.Storage is { } storage ? storages[storage].FileOf(drive.Volume.Split(':', 2)[1]) : drive.Volume;
            if (path is not null) yield return (path, drive.IsCached);
        }
    }

    /// <summary>The shared disks whose devices this node may have, each with its device or its storage's folder.</summary>
    internal static IEnumerable<(string Name, string Path)> OnDevices(VmFile file, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        foreach (var drive in file.AllDrives.Where(d => d.IsWritable && IsShared(d, storages)))
        {
            var storage = storages.GetValueOrDefault(drive.Storage ?? "");
            var path = storage is { Type: "dir" or "btrfs" } ? storage.FolderOf("images") : DeviceOf(drive, storage);
            if (path is not null) yield return (drive.Volume, path);
        }
    }

    /// <summary>See <see cref="VmStorageParts.SharedVolumes"/>.</summary>
    internal static IEnumerable<HypervisorVolume> SharedVolumes(VmFile file, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        foreach (var drive in file.AllDrives.Where(d => d.IsWritable && !d.MayShare && IsShared(d, storages)))
        {
            var storage = storages.GetValueOrDefault(drive.Storage ?? "");
            var name = NameOf(drive);
            var path = storage is { HasFiles: true } ? $"{storage.FolderOf("images")}/{name.Split(':', 2)[1]}" : DeviceOf(drive, storage);
            var isMountedAtStart = storage is { HasFiles: true, Type: not ("dir" or "btrfs") };
            if (path is not null) yield return new(name, path, isMountedAtStart);
        }
    }

    private static string? DeviceOf(ProxmoxDrive drive, ProxmoxStorage? storage) => storage switch
    {
        null => drive.Volume,
        { Type: "drbd" } => ProxmoxVolume.DrbdDeviceOf(drive.Volume),
        { Type: "iscsi" } => ProxmoxVolume.LunOf(drive.Volume),
        { Type: "nvmeof" } => ProxmoxVolume.NamespaceOf(drive.Volume),
        { VolumeGroup: { } group } => $"/dev/{group}/{ProxmoxVolume.NameOf(drive.Volume)}",
        _ => null,
    };

    /// <summary>A logical volume is active only where its VM runs. On another node, any active one of its group stands for it.</summary>
    private static string? ActiveVolume(string group, string name)
    {
        if (Path.Exists($"{group}/{name}")) return $"{group}/{name}";
        return Directory.Exists(group) ? Directory.EnumerateFileSystemEntries(group).Order(StringComparer.Ordinal).FirstOrDefault() : null;
    }

    /// <summary>On a storage, a drive's own <c>shared=1</c> proves nothing: a replica would still be older.</summary>
    internal static bool IsShared(ProxmoxDrive drive, IReadOnlyDictionary<string, ProxmoxStorage> storages) =>
        drive.Storage is { } name ? storages.GetValueOrDefault(name) is { IsShared: true } : drive.Value.Is("shared");

    private static string Explain(
        string id, List<ProxmoxDrive> drives, IReadOnlyDictionary<string, ProxmoxStorage> storages, ProxmoxClusterFiles files)
    {
        var disks = string.Join(" and ", drives.Select(d => $"{d.Label} ({d.Volume})"));
        if (drives[0].Storage is not { } name)
            return $"{disks} is a path on one node. If every node sees the same disk there, add shared=1 to the drive";
        var place = $"{disks} {(drives.Count == 1 ? "is" : "are")} on storage {name}";
        if (!storages.TryGetValue(name, out var storage)) return $"{place}, which is not in storage.cfg";
        if (files.JobsOf(id).Count > 0)
            return $"{place}, which is replicated, not shared: the other node's copy is older. Move the disk to shared storage"
                + (storage.ZfsPool is null ? "" : ", or accept a limited loss: actorha vm set NAME max-data-loss=…");
        if (!storage.CanBeMarkedShared) return $"{place} ({storage.Type}), which is not shared. Move the disk to shared storage";
        return $"{place}, which is not marked as shared. If every node sees the same data there, set 'shared 1' in storage.cfg "
            + $"(pvesm set {name} --shared 1); otherwise move the disk to shared storage";
    }

    /// <summary>A linked clone can be written with or without its base image: <c>nas:100/base-100-disk-0.raw/101/vm-101-…</c>.</summary>
    private static string NameOf(ProxmoxDrive drive)
    {
        if (drive.Storage is not { } storage) return $"/{string.Join('/', drive.Volume.Split('/').Where(p => p is not ("" or ".")))}";
        var parts = drive.Volume[(storage.Length + 1)..].Split('/');
        var baseImage = Array.FindIndex(parts[..^1], part => part.StartsWith("base-", StringComparison.Ordinal));
        return $"{storage}:{string.Join('/', parts[(baseImage + 1)..])}";
    }
}
