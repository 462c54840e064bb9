using System.Xml.Linq;
using ActorHa.Configuration.Proxmox;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>What a guest needs of a host, and only a start there would show. The forecast names these needs.</summary>
internal static class UncheckedNeeds
{
    private const string Numa = "NUMA nodes", Iommu = "an IOMMU", Confidential = "hardware for confidential guests";
    private const string HugePages = "free huge pages", Servers = "the servers of its network disks";

    /// <summary>Those of a guest of Proxmox VE. Its firmware and swtpm come with the packages of every node.</summary>
    public static IEnumerable<string> Of(VmFile file)
    {
        var cards = file.Next("net").Select(card => card.Value).ToList();
        var vlans = cards.Select(card => card["tag"]).OfType<string>().Distinct().Select(tag => $"VLAN {tag} on the switch");
        return vlans.Concat(Named(
            ("what its args name", Has("args")),
            ("support for its distribution", file.Kind != ProxmoxGuestKind.Vm && file.NextValue("ostype") is not (null or "unmanaged")),
            ("its machine type's revision", file.NextValue("machine")?.Contains("+pve", StringComparison.Ordinal) == true),
            ("Hyper-V's CPU flags", file.NextValue("cpu")?.Contains("+hv", StringComparison.Ordinal) == true),
            (Numa, file.Next("numa").Any(node => node.Value["hostnodes"] is not null)),
            (HugePages, Has("hugepages")),
            (Iommu, file.Next("hostpci").Any()),
            (Confidential, Has("amd-sev") || Has("intel-tdx")),
            ("virtiofsd", file.Next("virtiofs").Any()),
            ("the libraries for virtio-gl", file.NextValue("vga")?.Contains("virtio-gl", StringComparison.Ordinal) == true),
            ("its bridge's MTU", cards.Exists(card => card["mtu"] is not (null or "1")))));

        bool Has(string key) => file.NextValue(key) is not null;
    }

    /// <summary>Those of a libvirt domain.</summary>
    public static IEnumerable<string> Of(XElement domain)
    {
        var devices = domain.Elements("devices").Elements().ToList();
        var vlans = devices.Elements("vlan").Elements("tag").Select(tag => $"VLAN {tag.Attribute("id")?.Value} on the switch").Distinct();
        return vlans.Concat(Named(
            (Servers, HasDevice("disk", "network")),
            ("its sockets", HasDevice("disk", "vhostuser") || HasDevice("interface", "vhostuser")),
            ("the values of its secrets", devices.Descendants().Any(part => part.Name == "secret" || part.Attribute("secret") is not null)),
            ("its security label", domain.Elements("seclabel").Any(label => label.Attribute("type")?.Value == "static")),
            (Numa, domain.Element("numatune") is not null),
            (Iommu, HasDevice("hostdev", "pci") || HasDevice("interface", "hostdev")),
            ("its control group", domain.Element("resource")?.Element("partition")?.Value is not (null or "/machine")),
            (Confidential, domain.Element("launchSecurity") is not null)));

        bool HasDevice(string name, string type) => devices.Exists(one => one.Name == name && one.Attribute("type")?.Value == type);
    }

    /// <summary>Those of a QEMU's images. Whether libvirt may give another's file to QEMU's account depends on its server.</summary>
    public static IEnumerable<string> OfImages(IEnumerable<string> paths, uint? account)
    {
        return Named(("permission to write its images", account is not (null or 0) && paths.Any(IsAnothersFile)));

        bool IsAnothersFile(string path) =>
            RootSquashFileAccess.Look(path, out var isRegular) == 0 && isRegular && RootSquashFileAccess.UserOf(path) != account;
    }

    /// <summary>Those of a plain QEMU's arguments.</summary>
    public static IEnumerable<string> Of(IReadOnlyList<string> arguments)
    {
        return Named(
            (Servers, Has("rbd:", "iscsi:", "nbd:", "driver=rbd", "driver=iscsi", "driver=nbd")),
            (HugePages, Has("-mem-path", "hugetlb=on")),
            (Numa, Has("host-nodes=")),
            (Iommu, Has("vfio-pci")),
            (Confidential, Has("confidential-guest-support=")));

        bool Has(params string[] parts) => arguments.Any(word => parts.Any(part => word.Contains(part, StringComparison.Ordinal)));
    }

    private static IEnumerable<string> Named(params (string Name, bool IsNeeded)[] needs) =>
        needs.Where(need => need.IsNeeded).Select(need => need.Name);
}
