using ActorHa.Core;

namespace ActorHa.Drivers.Storage;

/// <summary>
/// Reads from /sys which devices are below a disk. A replica that is made below a volume or a file system has the same identity as its
/// original, however old it is.
/// </summary>
internal sealed class BlockDeviceStack(StorageSystem system)
{
    private const string OffZfs = "move it to shared storage, or set failover = no";

    /// <summary>Whether the kernel's name of a device is one of DRBD's.</summary>
    public static bool IsDrbd(string device) => device.StartsWith("drbd", StringComparison.Ordinal);

    /// <summary>Whether a path without symbolic links is a DRBD device.</summary>
    public static bool IsDrbdNode(string real) => real.Split('/') is ["", "dev", var device] && IsDrbd(device);

    /// <summary>The devices that one is made of: a partition's disk, a logical volume's physical ones.</summary>
    public IEnumerable<string> PartsOf(string device)
    {
        var folder = $"/sys/class/block/{device}";
        return system.Read($"{folder}/partition") is null
            ? system.List($"{folder}/slaves")
            : [Path.GetFileName(Path.GetDirectoryName(system.Resolve(folder))) ?? ""];
    }

    /// <summary>Whether a device has lost its storage. A multipath map that is open stays when its last path has gone.</summary>
    public bool IsOffline(string device)
    {
        var folder = $"/sys/class/block/{device}";
        if (system.Read($"{folder}/device/state") is "offline" or "transport-offline") return true;
        var parts = PartsOf(device).ToList();
        return (IsMultipath(device) || parts.Count > 0) && parts.TrueForAll(IsOffline);
    }

    /// <summary>The multipath devices among these devices, and below them.</summary>
    public IEnumerable<string> MultipathsOf(IEnumerable<string> devices) =>
        devices.SelectMany(device => IsMultipath(device) ? [device] : MultipathsOf(PartsOf(device)));

    /// <summary>The block device that a path is, or that has its file system; none for a network file system.</summary>
    public IEnumerable<string> DevicesAt(string real)
    {
        if (system.DeviceOf(real) is { } device) return [device];
        return Mount.Of(system, real) is { } mount && DeviceOf(mount) is { } below ? [below] : [];
    }

    /// <summary>The doubt about a disk in a file system; null = there is none.</summary>
    public DiskDoubt? DoubtAbout(string disk, Mount mount)
    {
        if (mount.Type == "zfs") return new(disk, "is on ZFS, so another host has at best an older copy", OffZfs);
        return DeviceOf(mount) is { } device ? DoubtAbout(disk, [device]) : null;
    }

    /// <summary>The doubt about a disk that lies on these devices; null = there is none.</summary>
    public DiskDoubt? DoubtAbout(string disk, IEnumerable<string> devices)
    {
        foreach (var device in devices)
        {
            if (IsDrbd(device))
                return new(disk, $"lies on {device}, where ActorHa cannot tell which copy is newer", "give it a DRBD device of its own");
            if (device.StartsWith("zd", StringComparison.Ordinal))
                return new(disk, "lies on a ZFS volume, so another host has at best an older copy", OffZfs);
            if (DoubtAbout(disk, PartsOf(device)) is { } doubt) return doubt;
        }
        return null;
    }

    private string? DeviceOf(Mount mount) =>
        mount.Device.StartsWith("/dev/", StringComparison.Ordinal) ? system.DeviceOf(mount.Device) : null;

    private bool IsMultipath(string device) =>
        system.Read($"/sys/class/block/{device}/dm/uuid")?.StartsWith("mpath-", StringComparison.Ordinal) == true;
}
