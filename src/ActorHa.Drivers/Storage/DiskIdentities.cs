using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Storage;

/// <summary>Finds out what a file or a block device is, whatever its name.</summary>
internal sealed class DiskIdentities(StorageSystem system) : IStorageKind
{
    private readonly BlockDeviceStack _stack = new(system);

    public DiskFacts Check(VmStorageParts vm, DiskFacts facts)
    {
        foreach (var path in vm.Paths)
        {
            if (system.Resolve(path) is not { } real)
            {
                facts = facts.WithMissing(path);
                continue;
            }
            facts = WithMultipathsAt(real, facts);
            if (IsOffline(real))
            {
                facts = facts.WithMissing(path).WithLack($"a working path to {path}");
                continue;
            }
            var identity = Of(path, real);
            if (identity is not null) facts = facts with { Identities = facts.Identities.Add(identity) };
            facts = facts.With(DoubtByStack(path, real));
            if (identity is null && NeedsIdentity(real)) facts = facts.With(new(path, "has no ID that would tell it from a copy", null));
            facts = facts.With(DoubtByFileSystem(path, real));
        }
        // The journal follows the disks of a guest that runs.
        if (vm.Pid == 0) facts = facts.With(vm.NewerImage);

        foreach (var (name, path) in vm.OfHypervisor)
        {
            var real = system.Resolve(path);
            if (real is not null) facts = WithMultipathsAt(real, facts).With(DoubtByStack(name, real));
            var isLost = real is null ? path.StartsWith("/dev/disk/", StringComparison.Ordinal) : IsOffline(real);
            if (isLost) facts = facts.WithLack($"a working path to {name}");
        }
        return facts;
    }

    /// <summary>Null if the path is missing, or nothing tells its disk from others.</summary>
    public DiskIdentity? Of(string path) => system.Resolve(path) is { } real ? Of(path, real) : null;

    /// <summary>DRBD's devices are judged by their resources, and the other two hold no data.</summary>
    private static bool NeedsIdentity(string real) => !BlockDeviceStack.IsDrbdNode(real) && real is not ("/dev/null" or "/dev/zero");

    public static bool IsDevice(string real) =>
        real.StartsWith("/dev/", StringComparison.Ordinal) && !real.StartsWith("/dev/shm/", StringComparison.Ordinal);

    private DiskFacts WithMultipathsAt(string real, DiskFacts facts) => facts.WithMultipaths(_stack.MultipathsOf(_stack.DevicesAt(real)));

    private bool IsOffline(string real) => NeedsIdentity(real) && system.DeviceOf(real) is { } device && _stack.IsOffline(device);

    private DiskIdentity? Of(string path, string real)
    {
        if (system.DeviceOf(real) is { } device) return OfDevice(device) is { } id ? new(path, PlainText.Short(id), IsExact: true) : null;
        if (IsDevice(real) || Mount.Of(system, real) is not { } mount) return null;
        if (mount.IsLocal) return RootSquashFileAccess.Identify(real) is { } file ? new(path, file, IsExact: true) : null;
        var inMount = Path.GetRelativePath(mount.Place, real);
        if (mount is not { Type: "nfs" or "nfs4" } || mount["addr"] is not { } address)
            return new(path, $"{mount.Type}:{mount.Source}/{inMount}", IsExact: false);

        // An IPv6 address has colons of its own, and stands in brackets.
        var colon = mount.Source.IndexOf(':', mount.Source.IndexOf(']') + 1);
        var server = mount.Source[..Math.Max(colon, 0)].ToLowerInvariant();
        var onServer = $"{mount.Source[(colon + 1)..]}/{inMount}";
        return new(path, $"{address}:{onServer}", IsExact: false) { NfsId = NfsIdOf($"{server}:{onServer}", mount, real) };
    }

    /// <summary>See <see cref="DiskIdentity.NfsId"/>. Journals contain it, so its form cannot change.</summary>
    private string? NfsIdOf(string name, Mount mount, string real)
    {
        // The columns are NV, SERVER, PORT, DEV, FSID and FSC (fs/nfs/client.c).
        var fsid = (system.Read("/proc/fs/nfsfs/volumes") ?? "").Split('\n')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(columns => columns.Length > 4 && columns[3] == mount.Number)?[4];
        return fsid is not null && RootSquashFileAccess.InodeOf(real) is { } inode ? $"{name} (FSID {fsid}, inode {inode})" : null;
    }

    /// <summary>
    /// A doubt from the devices below a disk. A DRBD device raises none, because its backing device is meant to be a local copy.
    /// </summary>
    private DiskDoubt? DoubtByStack(string disk, string real)
    {
        if (system.DeviceOf(real) is { } device)
            return BlockDeviceStack.IsDrbd(device) ? null : _stack.DoubtAbout(disk, _stack.PartsOf(device));
        return !IsDevice(real) && Mount.Of(system, real) is { } mount ? _stack.DoubtAbout(disk, mount) : null;
    }

    /// <summary>Such a file keeps an identity, because the VM's last host would take a recorded disk without one for replaced.</summary>
    private DiskDoubt? DoubtByFileSystem(string disk, string real) =>
        !IsDevice(real) && Mount.Of(system, real) is { IsLocal: false, IsShared: false } mount
            ? new(disk, $"is on a file system that is not known to be shared ({mount.Type})", Remedy: null)
            : null;

    /// <summary>Null for a device that may be the same as one with another ID, such as DRBD's.</summary>
    private string? OfDevice(string name)
    {
        var folder = $"/sys/class/block/{name}";
        if (system.Read($"{folder}/partition") is { } number) return Below(name) is { } whole ? $"{whole} part {number}" : null;
        if (system.Read($"{folder}/dm/uuid") is not { } uuid)
            return (system.Read($"{folder}/device/wwid") ?? system.Read($"{folder}/wwid")) is { Length: > 0 } wwid ? wwid : null;
        if (uuid.StartsWith("LVM-", StringComparison.Ordinal)) return uuid;
        if (Below(name) is not { } below) return null;
        return uuid.Split('-') switch
        {
            ["mpath", ..] => below,
            [['p', 'a', 'r', 't', .. var part], ..] => $"{below} part {part}",
            // A LUKS header says where the data is. A logical volume below it would not be refreshed, so it may have old extents.
            ["CRYPT", "LUKS1" or "LUKS2", ..] when !below.StartsWith("LVM-", StringComparison.Ordinal) => $"{below} decrypted",
            _ => null,
        };
    }

    private string? Below(string name) => _stack.PartsOf(name).Select(OfDevice).FirstOrDefault(id => id is not null);
}
