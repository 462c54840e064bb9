using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// Checks of guests and their disks.
internal sealed partial class ProxmoxBackend
{
    /// <inheritdoc/>
    public async Task<bool> ResumeAfterIoErrorAsync(WatchedVm vm, CancellationToken cancel)
    {
        if (vm.Process.Id is not { } id || await _guests.StatusAsync(id) != "io-error") return false;
        // A migration that began with the guest in this state may have copied it.
        if (await TryReadAsync(id, cancel) is not { Lock: null } file || file.Node != _self) return false;
        var resumed = await _guests.AskAsync(id, "cont") is not null;
        _guests.Look(vm.Process, id);
        return resumed;
    }

    /// <inheritdoc/>
    public IEnumerable<string> DiskPaths(VmName vm, VmConfig config) =>
        _files.Find(config.Definition) is { } file ? ProxmoxDisks.Paths(file, _files.Storages(), _options.HostRoot) : [];

    /// <summary>
    /// Proxmox VE activates its volumes and knows which are shared, and its QEMU locks no files. It breaks no lock on Ceph.
    /// </summary>
    public VmStorageParts StorageOf(VmName vm, string definition)
    {
        var storages = _files.Storages();
        if (!storages.Values.Any(storage => storage.Type == "rbd") || _files.Find(definition) is not { } file) return VmStorageParts.None;
        var images = file.AllDrives.Where(drive => drive.IsWritable && !drive.Value.Is("shared"))
            .Select(
                drive => storages.GetValueOrDefault(drive.Storage ?? "")?.RbdImageOf(drive.Volume.Split(':', 2)[^1], _options.Directory));
        return new([], [.. images.OfType<RbdImage>()]);
    }
}
