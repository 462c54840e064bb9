using System.Xml.Linq;
using ActorHa.Configuration;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Puts the disks of a running domain into its definition. A disk is known by its target (<c>vda</c>). CD-ROM and floppy drives stay as
/// defined: nothing is written to them, and an ISO that was inserted on one host must not keep the VM from starting on the other.
/// </summary>
internal static class DomainDisks
{
    /// <summary>The elements that describe a disk's image, as opposed to how the guest sees the disk.</summary>
    private static readonly string[] ImageParts = ["source", "backingStore", "auth", "encryption"];

    private static readonly string[] Location = ["file", "dev", "dir", "pool", "volume", "protocol", "name", "path", "namespace"];

    /// <summary>The definition with the disks of <paramref name="running"/>; the very same text where they are the same.</summary>
    /// <param name="definition">A domain's XML.</param>
    /// <param name="running">The domain as it runs.</param>
    /// <param name="fill">Fills in the definition's placeholders as they were for this process.</param>
    internal static string Follow(string definition, XElement running, Func<string, string> fill)
    {
        if (LibvirtDomain.Read(definition, out _)?.Element is not { } domain) return definition;
        var before = new XElement(domain);
        var live = DisksIn(running).ToList();
        foreach (var disk in DisksIn(domain).ToList())
        {
            var now = live.Find(other => TargetOf(other) == TargetOf(disk));
            if (now is not null) live.Remove(now);
            // libvirt runs a transient disk on an overlay that it throws away, and leaves out an optional one that is missing.
            if (disk.Element("transient") is not null) continue;
            if (now is null && !IsOptional(disk)) disk.Remove();
            else if (now is not null && !IsSameImage(disk, now, fill)) ReplaceImage(disk, Cleaned(now));
        }

        foreach (var attached in live.Where(disk => disk.Element("transient") is null)) Attach(domain, attached, running);
        return XNode.DeepEquals(before, domain) ? definition : domain.ToString(SaveOptions.DisableFormatting);
    }

    /// <summary>The block jobs that may switch a disk to another image at any moment, as a sentence; empty where there is none.</summary>
    internal static string Unsettled(XElement running) => string.Join(" and ",
        from disk in running.Elements("devices").Elements("disk")
        from mirror in disk.Elements("mirror")
        let job = (string?)mirror.Attribute("job") == "active-commit" ? "block commit" : "block copy"
        select $"a {job} of {TargetOf(disk)} to {NameOf(mirror.Element("source") ?? mirror)} is running");

    /// <summary>Whether the domain starts without this disk or device where it is missing.</summary>
    internal static bool IsOptional(XElement device) => (string?)device.Element("source")?.Attribute("startupPolicy") == "optional";

    /// <summary>How the guest sees a disk.</summary>
    internal static XElement WithoutImage(XElement disk)
    {
        var settings = new XElement(disk);
        settings.Elements().Where(part => ImageParts.Contains(part.Name.LocalName)).Remove();
        settings.SetAttributeValue("type", null);
        settings.Element("driver")?.SetAttributeValue("type", null);
        return settings;
    }

    /// <summary>The disks that are followed.</summary>
    internal static IEnumerable<XElement> DisksIn(XElement domain) =>
        domain.Elements("devices").Elements("disk").Where(disk => (string?)disk.Attribute("device") is not ("cdrom" or "floppy"));

    /// <summary>The target device that identifies a disk, such as <c>vda</c>.</summary>
    internal static string? TargetOf(XElement disk) => (string?)disk.Element("target")?.Attribute("dev");

    /// <summary>Where a definition does not spell out a backing chain, libvirt reads it from the images at each start.</summary>
    private static bool IsSameImage(XElement defined, XElement live, Func<string, string> fill)
    {
        if (fill(NameOf(defined.Element("source"))) != NameOf(live.Element("source"))) return false;
        if (defined.Element("backingStore") is not { } backing) return true;
        return IsSameImage(backing, live.Element("backingStore") ?? new XElement("backingStore"), fill);
    }

    /// <summary>An image's location as comparable text, without what libvirt adds to a running domain, such as default ports.</summary>
    private static string NameOf(XElement? source)
    {
        if (source is null) return "";
        var name = string.Join(':', Location.Select(key => (string?)source.Attribute(key)).OfType<string>());
        // libvirt appends LUN 0 where none is given.
        if ((string?)source.Attribute("protocol") == "iscsi" && !name.Contains('/', StringComparison.Ordinal)) name += "/0";
        var hosts = source.Elements("host").Select(host => (string?)host.Attribute("name") ?? (string?)host.Attribute("socket"));
        return hosts.Any() ? $"{name} on {string.Join(", ", hosts)}" : name;
    }

    private static void ReplaceImage(XElement disk, XElement live)
    {
        disk.SetAttributeValue("type", (string?)live.Attribute("type"));
        disk.Elements().Where(IsImagePart).Remove();
        disk.Add(live.Elements().Where(IsImagePart));
        if (disk.Element("driver") is not { } driver) disk.Add(live.Element("driver"));
        else driver.SetAttributeValue("type", (string?)live.Element("driver")?.Attribute("type"));

        static bool IsImagePart(XElement part) => ImageParts.Contains(part.Name.LocalName);
    }

    private static void Attach(XElement domain, XElement disk, XElement running)
    {
        if (domain.Element("devices") is not { } devices) domain.Add(devices = new XElement("devices"));
        devices.Add(Cleaned(disk));
        if ((string?)disk.Element("target")?.Attribute("bus") != "scsi") return;
        // The disk's controller may have been plugged in with it. The one that libvirt would add by itself is of another model.
        var index = (string?)disk.Element("address")?.Attribute("controller") ?? "0";
        if (!devices.Elements("controller").Any(IsIts))
            devices.Add(running.Elements("devices").Elements("controller").Where(IsIts).Select(Cleaned));

        bool IsIts(XElement controller) =>
            (string?)controller.Attribute("type") == "scsi" && ((string?)controller.Attribute("index") ?? "0") == index;
    }

    /// <summary>Copies a running domain's device without the details that apply only to the present process.</summary>
    private static XElement Cleaned(XElement live)
    {
        var device = new XElement(live);
        device.Descendants().Where(IsOfThisProcess).ToList().Remove();
        foreach (var image in device.Descendants().Where(e => e.Name == "source" || e.Name == "backingStore"))
            image.Attributes().Where(a => a.Name == "index" || a.Name == "tlsFromConfig" || a.Name == "actualType").Remove();
        return device;

        bool IsOfThisProcess(XElement part) => part.Name.LocalName switch
        {
            "privateData" or "mirror" or "diskSecretsPlacement" => true,
            "seclabel" => part.Attribute("labelskip") is not null,
            "alias" => (string?)part.Attribute("name") is not ['u', 'a', '-', ..],
            // The slot may be another device's where the definition leaves the addresses to libvirt.
            "address" => part.Parent == device && (string?)part.Attribute("type") == "pci",
            _ => false,
        };
    }
}
