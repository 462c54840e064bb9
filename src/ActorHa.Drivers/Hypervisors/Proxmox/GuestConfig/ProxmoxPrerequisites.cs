using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox.Containers;
using ActorHa.Drivers.Storage.Folders;
using ActorHa.Hooks;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Finds what a VM would lack at its next start on this host, including its pending changes. It reads small files and checks paths. Volumes
/// on block storage (LVM, Ceph RBD, iSCSI, DRBD) are not checked here, because only their own tools can list them.
/// </summary>
/// <param name="files">Proxmox VE's configuration.</param>
/// <param name="self">This host.</param>
/// <param name="root">The root of this host's file system; empty except in tests.</param>
/// <param name="hardware">Knows what the host's processors and QEMU lack.</param>
internal sealed class ProxmoxPrerequisites(ProxmoxClusterFiles files, MemberName self, string root, ProxmoxHardware hardware)
{
    private readonly ProxmoxHostDevices _devices = new(root);

    /// <summary>Everything that is missing, each named once.</summary>
    /// <exception cref="IOException">The cluster's files cannot be read.</exception>
    internal IEnumerable<string> Missing(string id, VmFile file)
    {
        var storages = files.Storages();
        IEnumerable<string?> missing =
        [
            .. file.NextDrives.Select(drive => OfDrive(drive, file, storages)),
            .. Scripts(id, file, storages),
            .. file.Next("net").Select(new ProxmoxBridges(root).Missing),
            .. file.Next("hostpci").Select(OfPciDevice),
            .. file.Next("usb").Select(OfUsbDevice),
            .. file.Next("serial", "parallel").Select(port => OfPath(port.Value.Main(), port.Label)),
            .. file.Next("dev").Select(device => OfPath(device.Value.Main("path"), device.Label)),
            .. file.Next("virtiofs").Select(share => OfMapping("directory", share.Value.Main("dirid"), share.Label)),
            .. new ContainerPrerequisites(root).Missing(file, isHere: file.Node == self),
            OfHugePages(file.NextValue("hugepages")),
            OfProcessors(file.NextValue("affinity")),
            .. hardware.Missing(file),
        ];
        return missing.OfType<string>().Distinct();
    }

    /// <summary>The folders of this host that it gets at its next start.</summary>
    /// <exception cref="IOException">The cluster's files cannot be read.</exception>
    internal IEnumerable<HostFolder> Folders(VmFile file)
    {
        var bound = file.NextDrives.Where(d => d.IsBindMount).Select(d => new HostFolder(d.Volume, d.Value.Is("shared")));
        var mapped = file.Next("virtiofs").SelectMany(share => MapsHere("directory", share.Value.Main("dirid"))).Select(map => map["path"]);
        // A raw entry either ties the container, or lies in a storage that is declared shared, so an empty folder raises no doubt.
        var raw = file.MountEntries.Where(entry => !entry.IsDevice && (entry.IsWritableFolder || !entry.IsOptional))
            .Select(entry => new HostFolder(entry.Source, MayBeShared: false));
        return bound.Concat(raw).Concat(mapped.OfType<string>().Select(path => new HostFolder(path)));
    }

    private string? OfDrive(ProxmoxDrive drive, VmFile file, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        // Local disks and their replicas have alarms of their own.
        if (drive.IsWritable && file.Node != self && !ProxmoxDisks.IsShared(drive, storages)) return null;
        if (drive.Volume == "cdrom") return OfPath("/dev/cdrom", drive.Label);
        if (drive.Storage is not { } storage) return OfPath(drive.Volume, drive.Label);
        return drive.IsCloudInit ? OfStorage(storage, storages) : OfVolume(drive.Volume, drive.Label, storages);
    }

    private IEnumerable<string?> Scripts(string id, VmFile file, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        if (file.NextValue("cicustom") is { } snippets)
        {
            foreach (var kind in (string[])["user", "network", "meta", "vendor"])
                if (new ProxmoxValue(snippets)[kind] is { } snippet) yield return OfVolume(snippet, "cicustom", storages);
        }

        if (file.NextValue("hookscript") is not { } script) yield break;
        var isActivated = ProxmoxHookscripts.NeedEnabledStorage(root);
        yield return isActivated ? OfVolume(script, "hookscript", storages) : OfScriptFile(script, storages);
        // Our hook calls the script that the VM had before, by its path.
        if (ProxmoxHookscripts.IsOurs(script)) yield return OfScriptFile(files.Text($"actorha/hookscripts/{id}").Split('\n')[0], storages);
    }

    /// <summary>For a script of which only the file is needed, so that its storage may be disabled.</summary>
    private string? OfScriptFile(string volume, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        var path = volume.Split(':', 2) is [var storage, var name] ? storages.GetValueOrDefault(storage)?.FileOf(name) : null;
        return path is not null && Path.Exists(root + path) ? null : OfVolume(volume, "hookscript", storages);
    }

    private string? OfVolume(string volume, string label, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        if (volume.Split(':', 2) is not [var storage, var name]) return null;
        if (OfStorage(storage, storages) is { } unavailable) return unavailable;
        return storages[storage].FileOf(name) is { } path && !Path.Exists(root + path) ? $"{volume} ({label})" : null;
    }

    private string? OfStorage(string name, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        if (!storages.TryGetValue(name, out var storage)) return $"storage {name} (not in storage.cfg)";
        if (storage.IsDisabled) return $"storage {name} (disabled)";
        if (!storage.IsFor(files.NodeOf(self))) return $"storage {name} (not enabled for this node)";
        return storage.MountPoint is { } path && !IsMounted(path) ? $"storage {name} (not mounted on {path})" : null;
    }

    /// <summary>The table has real paths. Behind a symbolic link, a directory with content counts as mounted.</summary>
    private bool IsMounted(string path)
    {
        var escaped = path.TrimEnd('/').Replace(" ", "\\040", StringComparison.Ordinal);
        if (File.ReadLines($"{root}/proc/mounts").Any(line => line.Split(' ') is [_, var at, ..] && at == escaped)) return true;
        for (var folder = new DirectoryInfo(root + path); folder is { Exists: true }; folder = folder.Parent)
            if (folder.LinkTarget is not null) return Directory.EnumerateFileSystemEntries(root + path).Any();
        return false;
    }

    /// <summary>Proxmox VE reserves the pages at the start, so only their size must be there.</summary>
    private string? OfHugePages(string? setting)
    {
        long[] mebibytes = setting switch { "2" => [2], "1024" => [1024], "any" => [2, 1024], _ => [] };
        var isThere = mebibytes.Length == 0 || mebibytes.Any(size => new HostResources(root).HasHugePageSize(size << 20));
        return isThere ? null : $"huge pages of {string.Join(" or ", mebibytes)} MiB (hugepages)";
    }

    private string? OfProcessors(string? set) =>
        set is null || new HostResources(root).HasAnyProcessor(set) ? null : $"the pinned processors {set} (affinity)";

    private string? OfPath(string path, string label) => path.StartsWith('/') && !Path.Exists(root + path) ? $"{path} ({label})" : null;

    private string? OfPciDevice(VmSetting device)
    {
        if (device.Value["mapping"] is { } mapping) return OfMapping("pci", mapping, device.Label);
        var addresses = device.Value.Main("host");
        return _devices.HasPci(addresses) ? null : $"PCI device {addresses} ({device.Label})";
    }

    private string? OfUsbDevice(VmSetting device)
    {
        if (device.Value["mapping"] is { } mapping) return OfMapping("usb", mapping, device.Label);
        var host = device.Value.Main("host");
        var isThere = host.Equals("spice", StringComparison.OrdinalIgnoreCase) || _devices.HasUsb(host);
        return isThere ? null : $"USB device {host} ({device.Label})";
    }

    private List<ProxmoxValue> MapsHere(string kind, string name)
    {
        var lines = files.Sections($"mapping/{kind}.cfg").Where(s => s.Id == name).SelectMany(s => s.Settings).Where(s => s.Key == "map");
        return [.. lines.Select(line => new ProxmoxValue(line.Value)).Where(map => map["node"] == files.NodeOf(self))];
    }

    private string? OfMapping(string kind, string name, string label)
    {
        var here = MapsHere(kind, name);
        if (here.Count == 0) return $"{kind} mapping {name} for this node ({label})";
        var isMediated = files.Sections($"mapping/{kind}.cfg").Any(mapping => mapping.Id == name && mapping.Is("mdev"));
        bool IsPresent(ProxmoxValue map) => kind switch
        {
            "pci" => _devices.HasPci(map["path"] ?? ""),
            "usb" => _devices.HasUsb(map["path"] ?? map["id"] ?? ""),
            _ => Path.Exists(root + map["path"]),
        };
        string? Difference(ProxmoxValue map) => kind switch
        {
            "pci" => _devices.PciDifference(map, isMediated),
            "usb" => _devices.UsbDifference(map),
            _ => null,
        };
        // A start needs only one of a node's entries, but qemu-server's parse_hostpci refuses it if any of them is invalid.
        if (!here.TrueForAll(IsPresent)) return $"what {kind} mapping {name} points to ({label})";
        var difference = here.Select(Difference).FirstOrDefault(found => found is not null);
        return difference is null ? null : $"the device of {kind} mapping {name} ({label}: {difference})";
    }
}
