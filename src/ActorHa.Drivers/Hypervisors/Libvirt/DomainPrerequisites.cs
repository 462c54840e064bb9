using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Drivers.Storage.Folders;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Checks that this host has what a domain's XML needs. libvirt is asked only for its pools, networks, filters and secrets.
/// </summary>
/// <param name="needs">Collects what is missing.</param>
/// <param name="libvirt">A connection, opened when it is first needed; null where the daemon is known not to answer.</param>
internal sealed class DomainPrerequisites(HostPrerequisiteCheck needs, Func<LibvirtConnection?> libvirt)
{
    /// <summary>The host's folders that the guest mounts.</summary>
    internal static IEnumerable<HostFolder> Folders(XElement domain) =>
        from source in domain.Elements("devices").Elements("filesystem").Elements("source")
        let path = Of(source, "dir")
        where path is ['/', ..]
        select new HostFolder(path);

    /// <summary>Checks everything that the domain needs.</summary>
    /// <exception cref="IOException">libvirt does not answer.</exception>
    internal void Check(XElement domain)
    {
        if (Of(domain, "type") == "kvm") needs.Path("/dev/kvm");
        foreach (var part in domain.Elements("os").Elements()) Firmware(part);
        foreach (var device in domain.Elements("devices").Elements().Where(device => !DomainDisks.IsOptional(device))) Device(device);
        foreach (var disk in QemuDisks.Of(LibvirtDomain.Of(domain).PassedArguments)) needs.Image(disk.File, mayHaveBacking: false);
        foreach (var secret in domain.Elements("devices").Descendants()) Secret(secret);
        foreach (var missing in DomainResources.Missing(domain, new HostResources(""))) needs.Lack(missing);
    }

    private static string? Of(XElement? element, string attribute) => (string?)element?.Attribute(attribute);

    private void Firmware(XElement part)
    {
        var path = Of(part.Element("source"), "file") ?? part.Value.Trim();
        switch (part.Name.LocalName)
        {
            case "loader" or "kernel" or "initrd" or "dtb":
                needs.Path(path);
                break;
            // libvirt makes the store of variables from its template where there is none.
            case "nvram" when !File.Exists(path):
                needs.DirectoryOf(path);
                needs.Path(Of(part, "template"));
                break;
        }
    }

    private void Device(XElement device)
    {
        var source = device.Element("source");
        switch (device.Name.LocalName)
        {
            case "emulator":
                needs.Path(device.Value.Trim());
                break;
            case "disk":
                Image(device, Of(device.Element("driver"), "type"));
                break;
            case "filesystem":
                needs.Path(Of(source, "dir") ?? Of(source, "file"));
                needs.Path(Of(device.Element("binary"), "path"));
                break;
            case "interface":
                Interface(device, source);
                break;
            case "graphics":
                needs.ListenAddress(Of(device, "listen"));
                foreach (var listen in device.Elements("listen")) Listen(listen);
                break;
            case "hostdev":
                HostDevice(Of(device, "type"), source);
                needs.Path(Of(device.Element("rom"), "file"));
                break;
            case "serial" or "parallel" or "console" or "channel" or "redirdev":
                foreach (var end in device.Elements("source")) CharacterDevice(Of(device, "type"), end);
                break;
            case "rng" when device.Element("backend") is { } backend && Of(backend, "model") == "random":
                needs.Path(backend.Value.Trim());
                break;
            case "tpm":
                needs.Path(Of(device.Element("backend")?.Element("device"), "path"));
                if (Of(device.Element("backend"), "type") == "emulator" && ProgramLocator.OnPath("swtpm") is null)
                    needs.Lack("the program swtpm");
                break;
        }
    }

    /// <summary>A disk, or a member of its backing chain. Servers of network disks are not contacted.</summary>
    private void Image(XElement image, string? format)
    {
        var (source, backing) = (image.Element("source"), image.Element("backingStore"));
        var path = Of(source, "file") ?? Of(source, "dev") ?? Of(source, "dir") ?? Volume(Of(source, "pool"), Of(source, "volume"));
        needs.Image(path, mayHaveBacking: format == "qcow2" && backing is null);
        if (Of(image, "type") == "nvme") HostDevice("pci", source);
        if (backing is not null) Image(backing, Of(backing.Element("format"), "type"));
    }

    /// <summary>The path of a volume that libvirt knows.</summary>
    private string? Volume(string? pool, string? volume)
    {
        if (pool is null || volume is null) return null;
        if (libvirt() is not { } connection) return null;
        var (isActive, path) = connection.Volume(pool, volume);
        if (isActive is null) needs.Lack($"the storage pool {pool}");
        else if (isActive is false) needs.Lack($"the storage pool {pool} (it is not started)");
        else if (path is null) needs.Lack($"the volume {volume} in the storage pool {pool} (virsh pool-refresh {pool} finds new ones)");
        return path;
    }

    private void Interface(XElement card, XElement? source)
    {
        switch (Of(card, "type"))
        {
            case "bridge":
                needs.Interface(Of(source, "bridge"), "bridge");
                break;
            case "direct":
                needs.Interface(Of(source, "dev"), "network interface");
                break;
            case "network":
                Network(Of(source, "network"));
                break;
            case "hostdev":
                HostDevice("pci", source);
                break;
            case "server":
                needs.ListenAddress(Of(source, "address"));
                break;
        }

        if (Of(card.Element("filterref"), "filter") is { } filter && libvirt()?.HasFilter(filter) == false)
            needs.Lack($"the network filter {filter}");
    }

    private void Network(string? name)
    {
        if (name is null || libvirt() is not { } connection) return;
        var (isActive, xml) = connection.Network(name);
        if (isActive is null) needs.Lack($"the network {name}");
        else if (isActive is false) needs.Lack($"the network {name} (it is not started)");
        // libvirt makes the bridge of its other networks itself.
        else if (Of(xml?.Element("forward"), "mode") == "bridge") needs.Interface(Of(xml!.Element("bridge"), "name"), "bridge");
    }

    private void Listen(XElement listen)
    {
        if (Of(listen, "type") == "network") Network(Of(listen, "network"));
        else needs.ListenAddress(Of(listen, "address"));
    }

    private void HostDevice(string? type, XElement? source)
    {
        var address = source?.Element("address");
        switch (type)
        {
            case "pci" when address is not null:
                needs.PciDevice($"{Part("domain"):x4}:{Part("bus"):x2}:{Part("slot"):x2}.{Part("function"):x}");
                break;
            case "usb" when Id("vendor") is { } vendor && Id("product") is { } product:
                needs.UsbProduct(vendor, product);
                break;
            case "usb" when address is not null:
                needs.UsbAddress(Part("bus"), Part("device"));
                break;
            case "mdev" when Of(address, "uuid") is { } uuid:
                needs.Path($"/sys/bus/mdev/devices/{uuid}", $"the mediated device {uuid}");
                break;
            case "scsi" when Of(source?.Element("adapter"), "name") is { } adapter:
                var unit = $"{adapter.Replace("scsi_host", "", StringComparison.Ordinal)}:{Part("bus")}:{Part("target")}:{Part("unit")}";
                needs.Path($"/sys/bus/scsi/devices/{unit}", $"the SCSI device {unit}");
                break;
        }

        long Part(string name) => HostPrerequisiteCheck.Number(Of(address, name)) ?? 0;

        long? Id(string name) => HostPrerequisiteCheck.Number(Of(source?.Element(name), "id"));
    }

    private void CharacterDevice(string? type, XElement source)
    {
        if (type == "dev") needs.Path(Of(source, "path"));
        else if (type == "file") needs.DirectoryOf(Of(source, "path"));
        else if (Of(source, "mode") == "bind") needs.ListenAddress(Of(source, "host"));
    }

    private void Secret(XElement element)
    {
        var isSecret = element.Name == "secret";
        // An emulated TPM names its secret in an attribute.
        if ((isSecret ? Of(element, "uuid") : Of(element, "secret")) is { } uuid)
        {
            if (libvirt()?.HasSecret(uuid) == false) needs.Lack($"the secret {uuid}");
        }
        else if (isSecret && Of(element, "usage") is { } usage)
        {
            if (libvirt()?.HasSecret(Of(element, "type"), usage) == false) needs.Lack($"the secret for {usage}");
        }
    }
}
