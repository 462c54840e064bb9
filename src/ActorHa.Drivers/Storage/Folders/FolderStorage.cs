using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Folders;

/// <summary>A folder of the host that a guest uses.</summary>
/// <param name="Path">Where it is on the host.</param>
/// <param name="MayBeShared">False if the guest stays on its host because of it.</param>
internal sealed record HostFolder(string Path, bool MayBeShared = true);

/// <summary>
/// Folders that hold guests' disks, or that guests get from their host. An unmounted share leaves a folder, perhaps with old images in it,
/// and a guest would write to that.
/// </summary>
internal sealed class FolderStorage(StorageSystem system) : IStorageKind
{
    public DiskFacts Check(VmStorageParts vm, DiskFacts facts)
    {
        if (Unmounted(vm) is { } share)
        {
            // A file below a mount point is not the VM's disk, unless somebody has started the guest on it.
            foreach (var path in vm.Paths.Where(path => vm.Pid == 0 && Unmounted(vm, [path]) is not null))
                facts = facts.WithUnmounted(path);
            return facts.WithLack(share);
        }
        // Nothing says where this host should have mounted a share, as when it was never set up here.
        foreach (var folder in vm.Folders.Where(folder => folder.MayBeShared && IsEmptyAndLocal(folder.Path)))
            facts = facts.With(new(folder.Path, "is an empty local folder", "mount its share there, or list it in shared-devices"));
        var kinds = vm.Folders.Where(folder => folder.MayBeShared).Select(folder => KindOf(vm.Vm, folder.Path)).OfType<DiskIdentity>();
        return facts with { Identities = facts.Identities.AddRange(kinds.DistinctBy(folder => folder.Name)) };
    }

    /// <summary>
    /// The journal remembers whether a folder was on a share, because a script may mount that. The ID names the VM, since several guests
    /// may use one folder.
    /// </summary>
    private DiskIdentity? KindOf(VmName vm, string folder) => system.Resolve(folder) is { } real && Mount.Of(system, real) is { } mount
        ? new(folder, $"{(mount.IsLocal ? "a local folder" : "a share")} of {vm}", IsExact: false)
        : null;

    public void Prepare(VmStorageParts vm)
    {
        if (Unmounted(vm) is { } share) throw new IOException($"this host lacks {share}");
    }

    /// <summary>The first share that should hold a disk or a folder and is not mounted, as the end of "… lacks"; null = none.</summary>
    /// <remarks>The files on Proxmox VE's own NFS and SMB storages do not count, because it mounts those when it starts a guest.</remarks>
    public string? Unmounted(VmStorageParts vm) => Unmounted(
        vm,
        [
            .. vm.Paths,
            .. vm.Firmware.Select(state => state.Path),
            .. vm.OfHypervisor.Select(disk => disk.Path),
            .. vm.Folders.Select(folder => folder.Path),
        ]);

    /// <summary>The same for these paths alone.</summary>
    public string? Unmounted(VmStorageParts vm, List<string> paths)
    {
        if (paths.Count == 0) return null;
        var named = vm.MountPoints.Concat(InFstab()).Concat(InUnits());
        var points = named.Select(point => point.TrimEnd('/')).Where(point => point.StartsWith('/')).ToList();
        foreach (var path in paths)
        {
            var real = system.Resolve(path) ?? path;
            var above = points.Where(point => Mount.Holds(point, path) || Mount.Holds(point, real));
            if (above.FirstOrDefault(point => !IsMounted(point, real)) is { } point) return $"the share at {point} (it is not mounted)";
        }
        return null;
    }

    /// <summary>Another file system between the mount point and the folder makes the mount point irrelevant.</summary>
    private bool IsMounted(string point, string folder)
    {
        var real = system.Resolve(point) ?? point;
        return Mount.Of(system, real)?.Place == real || Mount.Holds(real, Mount.Of(system, folder)?.Place ?? "/");
    }

    private IEnumerable<string> InFstab() =>
        from line in (system.Read("/etc/fstab") ?? "").Split('\n')
        let fields = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
        where fields is [not ['#', ..], _, ..]
        select Mount.Unescape(fields[1]);

    private IEnumerable<string> InUnits() =>
        from unit in system.List("/etc/systemd/system")
        where unit.EndsWith(".mount", StringComparison.Ordinal)
        from line in (system.Read($"/etc/systemd/system/{unit}") ?? "").Split('\n')
        let setting = line.Split('=', 2, StringSplitOptions.TrimEntries)
        where setting is ["Where", _]
        select setting[1];

    private bool IsEmptyAndLocal(string folder) =>
        system.Resolve(folder) is { } real
        && Mount.Of(system, real) is { IsShared: false } mount
        && mount.Place != real
        && system.IsEmptyFolder(real);
}
