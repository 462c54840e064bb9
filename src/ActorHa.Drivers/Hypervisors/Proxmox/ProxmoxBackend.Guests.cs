using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// The guests' disks.
internal abstract partial class ProxmoxBackend
{
    public IEnumerable<string> DiskPaths(VmName vm, VmConfig config) =>
        _files.Find(config.Definition) is { } file ? ProxmoxDisks.Paths(file, _files.Storages(), _options.HostRoot) : [];

    /// <summary>
    /// Proxmox VE activates its volumes and knows which are shared, and its QEMU locks no files. It breaks no lock on Ceph,
    /// and ends no delegation on NFS.
    /// </summary>
    public virtual VmStorageParts StorageOf(VmName vm, string definition)
    {
        var storages = _files.Storages();
        if (_files.Find(definition) is not { } file) return VmStorageParts.None;
        var images = file.AllDrives.Where(drive => drive.IsWritable && !drive.MayShare)
            .Select(
                drive => storages.GetValueOrDefault(drive.Storage ?? "")?.RbdImageOf(drive.Volume.Split(':', 2)[^1], _options.Directory));
        return new([], [.. images.OfType<RbdImage>()])
        {
            OfHypervisor = [.. ProxmoxDisks.OnDevices(file, storages)],
            UnlockedFiles = [.. ProxmoxDisks.Files(file, storages)],
            Folders = [.. _prerequisites.Folders(file)],
            MountPoints = [.. storages.Values.Select(storage => storage.MountPoint).OfType<string>()],
        };
    }
}
