using System.Net;
using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Finds the resources of its host that a libvirt domain depends on.</summary>
internal sealed class DomainHostDependencies
{
    /// <summary>Where libvirt itself puts images: on the host's own disk, unless somebody has mounted shared storage there.</summary>
    private const string OwnImages = "/var/lib/libvirt/images/";

    /// <summary>The attributes that can hold a source's location, depending on the kind of device.</summary>
    private static readonly string[] Places = ["file", "dev", "dir", "path", "name", "socket"];

    private readonly ImportFile _file;
    private readonly HashSet<string> _said = new(StringComparer.Ordinal);

    public DomainHostDependencies(ImportFile file, XElement domain)
    {
        _file = file;
        var devices = domain.One("devices");
        foreach (var disk in devices.All("disk")) Disk(disk);
        foreach (var device in devices.All("hostdev")) HostDevice(device);
        foreach (var card in devices.All("interface")) Interface(card);
        foreach (var folder in devices.All("filesystem"))
            Danger(folder, $"its folder {SourceOf(folder)} is local to the host: each host needs it, with the same files");
        foreach (var tpm in devices.All("tpm")) Tpm(tpm);
        foreach (var port in devices.All("serial").Concat(devices.All("parallel")).Where(p => p.AttributeText("type") == "dev"))
            Bind(port, $"the port {SourceOf(port)} is passed through to it");
        foreach (var screen in devices.All("graphics")
            .Where(g => g.AttributeText("port") is { } p and not "-1" && g.AttributeText("autoport") != "yes"))
            Need($"the port {screen.AttributeText("port")} free for its console");
        foreach (var screen in devices.All("graphics")) Listens(screen, screen.AttributeText("listen"));
        foreach (var listen in devices.All("graphics").SelectMany(g => g.All("listen"))) Listens(listen, listen.AttributeText("address"));
        foreach (var device in devices?.Elements() ?? []) Other(device);
        Firmware(domain);
        Processor(domain);
    }

    /// <summary>The resources that every host of the domain must have.</summary>
    public List<string> Needs { get; } = [];

    /// <summary>The reasons why the domain cannot start on another host.</summary>
    public List<string> HostBindings { get; } = [];

    /// <summary>Warnings for the operator, each with its position in the source file.</summary>
    public List<(Origin At, string Text)> Warnings { get; } = [];

    private void Disk(XElement disk)
    {
        // An empty drive may have a source that names nothing.
        if (disk.One("source") is not { } source) return;
        if (disk.AttributeText("type") is null or "file" or "block" && SourceOf(disk) is null) return;
        var name = SourceOf(disk) ?? source.AttributeText("volume")
            ?? $"its disk {disk.One("target").AttributeText("dev") ?? "without a target"}";
        var drive = disk.AttributeText("device") ?? "disk";
        foreach (var secret in disk.Descendants().Where(e => e.Name.LocalName == "secret"))
            Need($"the secret {secret.AttributeText("uuid") ?? secret.AttributeText("usage")} for {name} (virsh secret-define)");
        switch (disk.AttributeText("type"))
        {
            case "network":
                return;
            case "volume":
                Need($"the pool {source.AttributeText("pool")} with the same {source.AttributeText("volume")}");
                break;
            case "nvme":
                Bind(disk,
                    $"an NVMe disk of the host is passed through to it ({disk.One("target").AttributeText("dev") ?? "without a target"})");
                return;
            default:
                Local(disk, drive, name);
                break;
        }
        // An image may build on others, as a snapshot does.
        foreach (var below in disk.Descendants()
            .Where(e => e.Name.LocalName == "backingStore" && e.AttributeText("type") is "file" or "block"))
            if (SourceOf(below) is { } image) Local(below, "disk", image);
        var mayWrite = disk.One("readonly") is null && drive is "disk" or "lun";
        if (mayWrite && disk.One("driver").AttributeText("cache") == "unsafe")
            Danger(disk, $"{name} has cache='unsafe', so a host that fails would leave it damaged: use cache='none'");
    }

    private void Local(XElement disk, string drive, string name)
    {
        if (drive is "cdrom" or "floppy")
            Danger(disk, $"its {drive} {name} must exist on each host, or the VM cannot start there: eject it (virsh change-media)");
        else if (name.StartsWith(OwnImages, StringComparison.Ordinal))
            Danger(disk, $"{name} is in libvirt's local image directory: the VM cannot move unless that is shared storage");
        else if (DiskNames.IsNumberedByKernel(name))
            Danger(disk, $"{name} may be another disk on the next host, and after a reboot: give it {DiskNames.Lasting}");
        else Need($"{name} on shared storage");
    }

    private void HostDevice(XElement device)
    {
        var what = device.AttributeText("type") ?? device.AttributeText("mode") ?? "host";
        Bind(device, $"a device of the host ({what}) is passed through to it");
    }

    private void Interface(XElement card)
    {
        var source = card.One("source");
        switch (card.AttributeText("type"))
        {
            case "hostdev":
                Bind(card, "a network card of the host is passed through to it");
                break;
            case "vdpa":
                Bind(card, $"the network card {source.AttributeText("dev")} of the host is passed through to it");
                break;
            case "vhostuser" when source.AttributeText("mode") != "server":
                Need($"the socket {source.AttributeText("path") ?? source.AttributeText("dev")}");
                break;
            case "bridge":
                Need($"the bridge {source.AttributeText("bridge")}");
                break;
            case "network":
                Need($"the network {source.AttributeText("network")}");
                break;
            case "direct":
                Need($"the network card {source.AttributeText("dev")}");
                break;
        }
        if (card.One("mac") is null) Danger(card, "a network card without <mac> gets a new address at every start");
    }

    /// <summary>Devices of any kind that bind an address or open something of the host's.</summary>
    private void Other(XElement device)
    {
        var isServer = device.Name.LocalName == "interface" && device.AttributeText("type") == "server";
        foreach (var source in device.All("source").Where(s => isServer || s.AttributeText("mode") == "bind"))
            Listens(source, source.AttributeText("host") ?? source.AttributeText("address"));
        if (device.Name.LocalName == "input" && device.AttributeText("type") is "passthrough" or "evdev")
            Bind(device, "an input device of the host is passed through to it");
        if (device.Name.LocalName == "smartcard" && device.AttributeText("mode") == "host") Need("a smart card reader");
        if (device.Name.LocalName == "memory" && device.One("source").One("path").Text() is { } memory) Need(memory);
    }

    private void Listens(XElement element, string? address)
    {
        if (address is null or "" or "localhost") return;
        if (IPAddress.TryParse(address, out var ip) && IsOnEveryHost(ip)) return;
        if (_said.Add($"listens on {address}"))
            Danger(element, $"it listens on {address}, which only one host has: it cannot start on another. Use 127.0.0.1");
    }

    private static bool IsOnEveryHost(IPAddress ip) => IPAddress.IsLoopback(ip) || ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any);

    private void Tpm(XElement tpm)
    {
        if (tpm.One("backend").One("encryption").AttributeText("secret") is { } secret)
            Need($"the secret {secret} for its TPM (virsh secret-define)");
        if (tpm.One("backend").AttributeText("type") == "passthrough") Bind(tpm, "the host's TPM is passed through to it");
        else Need("its TPM state on shared storage");
    }

    private void Firmware(XElement domain)
    {
        var os = domain.One("os");
        var hasVariables = os.One("nvram") is not null || LibvirtDomain.Of(domain).HasUnnamedVariableStore;
        if (hasVariables) Need("its UEFI variables on shared storage");
        foreach (var part in os.All("loader").Concat(os.All("kernel")).Concat(os.All("initrd")))
            if (part.Text() is { } path) Need(path);
    }

    private void Processor(XElement domain)
    {
        if (domain.One("cpu").AttributeText("mode") is "host-passthrough" or "host-model" or "maximum")
            Need("the same kind of processor (the guest has the host's)");
        if (domain.One("vcpu").AttributeText("cpuset") is not null || domain.One("cputune").One("vcpupin") is not null)
            Need("the processors that it is pinned to");
        if (domain.One("memoryBacking").One("hugepages") is not null) Need("huge pages");
    }

    private void Need(string what)
    {
        if (_said.Add(what)) Needs.Add(what);
    }

    private void Bind(XElement element, string why)
    {
        if (_said.Add(why)) HostBindings.Add(why);
        Danger(element, $"{why}: it cannot start on another host");
    }

    private void Danger(XElement element, string text) => Warnings.Add((element.At(_file), text));

    /// <summary>The path or name that an element's source says.</summary>
    private static string? SourceOf(XElement element)
    {
        var source = element.One("source") ?? element;
        return Places.Select(source.AttributeText).FirstOrDefault(s => s is not null);
    }
}
