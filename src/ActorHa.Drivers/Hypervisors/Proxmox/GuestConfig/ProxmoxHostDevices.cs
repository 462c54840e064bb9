using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>This host's PCI and USB devices. A mapping is compared as Proxmox VE does at a start, where sysfs has the value.</summary>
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

    /// <summary>How the first device of a PCI mapping differs from it; null if it does not.</summary>
    internal string? PciDifference(ProxmoxValue map)
    {
        var folder = PciFolders(map["path"] ?? "").First();
        var group = Path.GetFileName(new FileInfo($"{folder}/iommu_group").LinkTarget);
        return Difference(map, "id", IdOf(folder, "vendor", "device"))
            ?? Difference(map, "subsystem-id", IdOf(folder, "subsystem_vendor", "subsystem_device"))
            ?? Difference(map, "iommugroup", group);
    }

    /// <summary>The same for the device in the port of a USB mapping.</summary>
    internal string? UsbDifference(ProxmoxValue map) =>
        map["path"] is { } port ? Difference(map, "id", UsbIdOf($"{UsbDevices}/{port}")) : null;

    private static string? Difference(ProxmoxValue map, string key, string? actual) =>
        map[key] is { } mapped && actual is not null && Plain(mapped) != actual ? $"its {key} is {actual}, not {mapped}" : null;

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
