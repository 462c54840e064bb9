using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Storage;

/// <summary>Finds out what a file or a block device is, whatever its name.</summary>
internal sealed class DiskIdentities(StorageSystem system) : IStorageKind
{
    /// <summary>File systems that only one host can have mounted.</summary>
    private static readonly string[] Local = ["ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs"];

    public DiskFacts Check(VmStorageParts vm, DiskFacts facts) =>
        facts with { Identities = [.. facts.Identities, .. vm.Paths.Select(Of).OfType<DiskIdentity>()] };

    /// <summary>Null if the path is missing, or nothing tells its disk from others.</summary>
    public DiskIdentity? Of(string path)
    {
        if (system.Resolve(path) is not { } real) return null;
        if (system.DeviceOf(real) is { } device) return OfDevice(device) is { } id ? new(path, PlainText.Short(id), IsExact: true) : null;
        if (real.StartsWith("/dev/", StringComparison.Ordinal) && !real.StartsWith("/dev/shm/", StringComparison.Ordinal)) return null;
        if (Mount.Of(system, real) is not { } mount) return null;
        if (Local.Contains(mount.Type)) return FileOwner.Identify(real) is { } file ? new(path, file, IsExact: true) : null;
        // Two hosts may reach one server by different addresses.
        var source = mount["addr"] is { } server && mount.Type is "nfs" or "nfs4"
            ? $"{server}:{mount.Source[(mount.Source.IndexOf(':', mount.Source.IndexOf(']') + 1) + 1)..]}"
            : $"{mount.Type}:{mount.Source}";
        return new(path, $"{source}/{Path.GetRelativePath(mount.Place, real)}", IsExact: false);
    }

    /// <summary>Null for a device that may be the same as one with another ID, such as DRBD's.</summary>
    private string? OfDevice(string name)
    {
        var folder = $"/sys/class/block/{name}";
        if (system.Read($"{folder}/partition") is { } number)
            return OfDevice(Path.GetFileName(Path.GetDirectoryName(system.Resolve(folder))) ?? "") is { } whole
                ? $"{whole} part {number}"
                : null;
        if (system.Read($"{folder}/dm/uuid") is not { } uuid)
            return (system.Read($"{folder}/device/wwid") ?? system.Read($"{folder}/wwid")) is { Length: > 0 } wwid ? wwid : null;
        if (uuid.StartsWith("LVM-", StringComparison.Ordinal)) return uuid;
        var below = system.List($"{folder}/slaves").Select(OfDevice).FirstOrDefault(id => id is not null);
        return uuid.Split('-')[0] switch
        {
            "mpath" => below,
            ['p', 'a', 'r', 't', .. var part] when below is not null => $"{below} part {part}",
            _ => null,
        };
    }
}
