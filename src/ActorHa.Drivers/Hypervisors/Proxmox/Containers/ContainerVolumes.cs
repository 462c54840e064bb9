using System.Runtime.InteropServices;
using ActorHa.Configuration.Proxmox;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Ext4;
using ActorHa.Drivers.Storage.Lvm;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>
/// A container's volumes on this host. The host's kernel writes to them for as long as they are mounted in any namespace, so the block
/// devices themselves are asked. All calls may block.
/// </summary>
internal sealed class ContainerVolumes(StorageSystem system, ProxmoxClusterFiles files, ProxmoxOptions options)
{
    private const int Exclusive = 0x80, Busy = 16;

    /// <summary>The container's ext4 volumes that another host could mount.</summary>
    internal IEnumerable<Ext4Volume> Shared(VmFile file)
    {
        var storages = files.Storages();
        return file.AllDrives.Where(drive => drive is { IsWritable: true, IsFolder: false } && ProxmoxDisks.IsShared(drive, storages))
            .Select(drive => new Ext4Volume(drive.Volume, PathOf(drive, storages)));
    }

    /// <summary>Why this host may still write to a stopped container's volumes; null = it cannot.</summary>
    /// <param name="id">The container's ID.</param>
    /// <param name="file">The container's configuration. Without it, volumes are known only by the ID in their names.</param>
    internal string? WhyInUse(string id, VmFile? file)
    {
        if (File.ReadLines("/proc/self/mounts").Any(line => line.Contains($" {options.LxcPath}/{id}/rootfs ", StringComparison.Ordinal)))
            return $"its volumes are still mounted (pct unmount {id})";
        var drives = file?.AllDrives.Where(drive => drive is { IsWritable: true, IsFolder: false }).ToList() ?? [];
        var names = drives.Where(drive => !drive.IsPath).Select(drive => ProxmoxVolume.NameOf(drive.Volume)).ToHashSet();
        // Skip DRBD's backing devices, which DRBD always holds open. LINSTOR names them RESOURCE_00000.
        bool IsOwn(string name) => names.Contains(name) || (ProxmoxVolume.BelongsTo(id, name) && !name.Contains('_'));
        var named = system.List("/sys/class/block").Where(device => VolumeOn(device) is { } name && IsOwn(name));
        var linked = drives.Select(d => d.IsPath ? d.Volume : ProxmoxVolume.DrbdDeviceOf(d.Volume))
            .Select(system.DeviceOf).OfType<string>();
        if (named.Concat(linked).FirstOrDefault(IsMounted) is { } mounted) return $"its volume on /dev/{mounted} is still mounted";
        return file is null ? null : Flush(file);
    }

    /// <summary>Shared folders stay mounted on the host, which must have written out what the container wrote to them.</summary>
    private string? Flush(VmFile file)
    {
        var storages = files.Storages();
        var shared = file.Folders.Where(drive => ProxmoxDisks.IsShared(drive, storages)).Select(drive => PathOf(drive, storages));
        foreach (var folder in shared.Concat(file.SharedEntries(storages)))
        {
            if (folder is null || RootSquashFileAccess.Open(folder, out _) is not (>= 0 and var fd)) continue;
            var error = SyncFileSystem(fd) == 0 ? null : Marshal.GetLastPInvokeErrorMessage();
            _ = LinuxNative.Close(fd);
            if (error is not null) return $"{folder} could not be flushed: {error}";
        }
        return null;
    }

    /// <summary>Null for a volume that has a path only while it is mapped, as on Ceph.</summary>
    private static string? PathOf(ProxmoxDrive drive, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        if (drive.IsPath) return drive.Volume;
        var (storage, name) = (storages.GetValueOrDefault(drive.Storage ?? ""), drive.Volume.Split(':', 2)[^1]);
        return storage?.VolumeGroup is { } group ? $"/dev/{group}/{name}" : storage?.FileOf(name);
    }

    /// <summary>The name of the volume behind a block device. An image's folders are those of another mount namespace.</summary>
    private string? VolumeOn(string device) => device.TrimEnd([.. "0123456789"]) switch
    {
        "loop" => Path.GetFileName(system.Read($"/sys/class/block/{device}/loop/backing_file")),
        "dm-" => Path.GetFileName(LvmStorage.NameOf($"/dev/mapper/{system.Read($"/sys/class/block/{device}/dm/name")}")),
        "rbd" => system.Read($"/sys/bus/rbd/devices/{device[3..]}/name"),
        _ => null,
    };

    /// <summary>A file system holds its device exclusively until it has written its last block.</summary>
    private static bool IsMounted(string device)
    {
        var fd = LinuxNative.Open(
            $"/dev/{device}", LinuxNative.OReadOnly | LinuxNative.OCloseOnExec | LinuxNative.ONonBlock | Exclusive, 0);
        if (fd < 0) return Marshal.GetLastPInvokeError() == Busy;
        _ = LinuxNative.Close(fd);
        return false;
    }

    [DllImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    private static extern int SyncFileSystem(int fd);
}
