using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>This host's PCI and USB devices. A mapping is compared as Proxmox VE does at a start.</summary>
/// <param name="root">The root of this host's file system; empty except in tests.</param>
internal sealed class ProxmoxHostDevices(string root)
{
    private string UsbDevices => $"{root}/sys/bus/usb/devices";

    /// <summary>Whether all of these addresses exist.</summary>
    internal bool HasPci(string addresses) => PciFolders(addresses).All(Path.Exists);

    /// <summary>By port (<c>1-2.3</c>), or by vendor and product (<c>046d:c52b</c>).</summary>
    internal bool HasUsb(string device)
    {
        if (!device.Contains(':')) return Path.Exists($"{UsbDevices}/{device}");
        return Directory.Exists(UsbDevices) && Directory.EnumerateDirectories(UsbDevices).Any(folder => UsbIdOf(folder) == Plain(device));
    }

    /// <summary>How a PCI mapping's entry differs from its devices (<c>assert_valid</c> in Mapping/PCI.pm); null = it fits.</summary>
    /// <param name="map">The entry.</param>
    /// <param name="isMediated">The mapping has <c>mdev</c>.</param>
    internal string? PciDifference(ProxmoxValue map, bool isMediated)
    {
        foreach (var (index, folder) in PciFolders(map["path"] ?? "").Index())
        {
            var group = Path.GetFileName(new FileInfo($"{folder}/iommu_group").LinkTarget);
            var difference = Difference(map, "id", IdOf(folder, "vendor", "device"))
                ?? (index == 0 ? Difference(map, "iommugroup", group) : null)
                ?? Difference(map, "subsystem-id", IdOf(folder, "subsystem_vendor", "subsystem_device"))
                ?? MediationDifference(folder, isMediated);
            if (difference is not null) return difference;
        }

        return null;
    }

    /// <summary>The same for the device in the port of a USB mapping.</summary>
    internal string? UsbDifference(ProxmoxValue map) =>
        map["path"] is { } port && UsbIdOf($"{UsbDevices}/{port}") is { } id ? Difference(map, "id", id) : null;

    /// <summary>A mapping must have exactly the values that the device has.</summary>
    private static string? Difference(ProxmoxValue map, string key, string? actual)
    {
        if (map[key] is not { } mapped) return actual is null ? null : $"the mapping lacks {key}={actual}";
        if (actual is null) return $"it has no {key}";
        return mapped.Replace("0x", "", StringComparison.Ordinal) == actual ? null : $"its {key} is {actual}, not {mapped}";
    }

    /// <summary>Newer NVIDIA drivers have a folder of their own (<c>pci_device_info</c> in SysFSTools.pm).</summary>
    private static string? MediationDifference(string folder, bool isMediated)
    {
        var canMediate = Directory.Exists($"{folder}/mdev_supported_types") || Directory.Exists($"{folder}/nvidia");
        if (canMediate == isMediated) return null;
        return canMediate ? "the mapping lacks mdev" : "it has no mediated devices";
    }

    private static string? UsbIdOf(string folder) => IdOf(folder, "idVendor", "idProduct");

    private static string? IdOf(string folder, params string[] names)
    {
        var files = Array.ConvertAll(names, name => $"{folder}/{name}");
        return files.All(File.Exists) ? Plain(string.Join(':', files.Select(file => File.ReadAllText(file).Trim()))) : null;
    }

    private static string Plain(string id) => id.ToLowerInvariant().Replace("0x", "", StringComparison.Ordinal);

    /// <summary>An address may leave out its domain and its function: <c>03:00</c> is <c>0000:03:00.0</c>.</summary>
    private IEnumerable<string> PciFolders(string addresses) =>
        from address in addresses.ToLowerInvariant().Split(';')
        let domain = address.Count(c => c == ':') == 1 ? "0000:" : ""
        let function = address.Contains('.') ? "" : ".0"
        select $"{root}/sys/bus/pci/devices/{domain}{address}{function}";
}
