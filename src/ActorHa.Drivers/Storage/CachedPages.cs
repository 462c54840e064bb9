namespace ActorHa.Drivers.Storage;

/// <summary>
/// Drops what this host has cached of a VM's block devices, because another host may have written to them since. The kernel keeps those
/// pages while any program has the device open. A shared file system checks its own cache when a file is opened, and DRBD has none while
/// it is Secondary.
/// </summary>
internal sealed class CachedPages(StorageSystem system) : IStorageKind
{
    public void Prepare(VmStorageParts vm)
    {
        foreach (var path in vm.Paths)
            if (system.DeviceOf(path) is { } device && !BlockDeviceStack.IsDrbd(device)) system.DropCachedPages(path);
    }
}
