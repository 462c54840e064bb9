using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Builds a domain's XML from a VM's definition. A missing UUID or MAC address is derived from the VM's name. libvirt would generate new
/// ones at each start, and the guest must be the same on every host.
/// </summary>
internal static class DomainXmlBuilder
{
    /// <summary>The name prefix of the QEMU firmware entries (fw_cfg) that ActorHa adds to a domain.</summary>
    internal const string OwnEntries = "opt/actorha/";

    private const string EpochEntry = OwnEntries + "epoch";

    /// <summary>
    /// A placeholder for the epoch entry. When saved memory is restored, libvirt allows replacing an entry but not adding one.
    /// </summary>
    private const string KeptEntry = OwnEntries + "kept";

    /// <summary>The entry that holds the VM's name if the domain's name differs, so that any agent recognises the process.</summary>
    internal const string VmEntry = OwnEntries + "vm";

    /// <summary>The result of <see cref="ForStart"/> or <see cref="ForOwner"/> under the name that the domain has on this host.</summary>
    internal static string Named(string xml, VmName vm, string name) =>
        name == vm.Value ? xml : WithEntry(Renamed(XElement.Parse(xml), name), VmEntry, vm.Value);

    /// <summary>The XML for a start. It puts the epoch into the process's arguments, as for plain QEMU.</summary>
    /// <exception cref="FormatException">The definition is not a libvirt domain.</exception>
    internal static string ForStart(string definition, VmName vm, MemberName host, Epoch epoch) =>
        WithEntry(KeepingTpm(Read(definition, vm, host, epoch)), EpochEntry, epoch.Number.ToString(CultureInfo.InvariantCulture));

    /// <summary>The XML of the persistent definition on the VM's host. It has no epoch.</summary>
    /// <exception cref="FormatException">The definition is not a libvirt domain.</exception>
    internal static string ForOwner(string definition, VmName vm, MemberName host) =>
        WithEntry(KeepingTpm(Read(definition, vm, host, Epoch.None)), KeptEntry, "yes");

    /// <summary>Puts the epoch into the domain XML of a saved memory image, before ActorHa restores the image.</summary>
    internal static string WithEpoch(string xml, Epoch epoch) =>
        WithEntry(
            WithoutEntries(XElement.Parse(xml), EpochEntry, KeptEntry), EpochEntry, epoch.Number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Whether two definitions differ only in white space and in what ActorHa adds.</summary>
    internal static bool IsSame(string one, string other, VmName vm, MemberName host) =>
        XNode.DeepEquals(XElement.Parse(ForOwner(one, vm, host)), XElement.Parse(ForOwner(other, vm, host)));

    /// <summary>Whether ActorHa has started or defined this domain.</summary>
    internal static bool IsOurs(XElement domain) =>
        domain.Elements("sysinfo").Elements("entry").Any(entry => (string?)entry.Attribute("name") is EpochEntry or KeptEntry);

    /// <summary>Whether a domain's XML has this UUID.</summary>
    internal static bool HasIdentity(string xml, string uuid) => LibvirtDomain.Read(xml, out _)?.Uuid == Guid.Parse(uuid);

    /// <summary>Adds a firmware entry, which libvirt passes to QEMU as <c>-fw_cfg name=NAME,string=VALUE</c>.</summary>
    private static string WithEntry(XElement domain, string name, string value)
    {
        var info = domain.Elements("sysinfo").FirstOrDefault(s => (string?)s.Attribute("type") == "fwcfg");
        if (info is null) domain.Add(info = new XElement("sysinfo", new XAttribute("type", "fwcfg")));
        info.Add(new XElement("entry", new XAttribute("name", name), value));
        return domain.ToString(SaveOptions.DisableFormatting);
    }

    private static XElement Renamed(XElement domain, string name)
    {
        domain.SetElementValue("name", name);
        return domain;
    }

    private static XElement WithoutEntries(XElement domain, params string[] names)
    {
        domain.Elements("sysinfo").Elements("entry").Where(e => names.Contains((string?)e.Attribute("name"))).Remove();
        domain.Elements("sysinfo").Where(s => !s.HasElements).Remove();
        return domain;
    }

    /// <summary>Makes the TPM's state persistent. Otherwise libvirt deletes it when a transient domain stops.</summary>
    private static XElement KeepingTpm(XElement domain)
    {
        foreach (var tpm in LibvirtDomain.EmulatedTpms(domain)) tpm.SetAttributeValue("persistent_state", "yes");
        return domain;
    }

    /// <summary>The XML that libvirt keeps after the VM has left the cluster.</summary>
    /// <exception cref="FormatException">The definition is not a libvirt domain.</exception>
    internal static string ForKeeping(string definition, VmName vm, MemberName host, string? name = null) =>
        Renamed(Read(definition, vm, host, Epoch.None), name ?? vm.Value).ToString(SaveOptions.DisableFormatting);

    /// <summary>A text of a definition with its placeholders filled in.</summary>
    internal static string Filled(string text, VmName vm, MemberName host, Epoch epoch) => text
        .Replace("{vm}", vm.Value, StringComparison.Ordinal)
        .Replace("{host}", host.Value, StringComparison.Ordinal)
        .Replace("{epoch}", $"{epoch.Number}", StringComparison.Ordinal);

    /// <summary>Whether the guest has a TPM whose state libvirt keeps beside the definition.</summary>
    internal static bool HasTpm(string xml) => LibvirtDomain.Read(xml, out _) is { HasEmulatedTpm: true };

    /// <summary>Whether libvirt would remove the TPM's state if the domain ended without a definition.</summary>
    internal static bool MayLoseTpm(string xml) => LibvirtDomain.Read(xml, out _) is { } domain
        && LibvirtDomain.EmulatedTpms(domain.Element).Any(t => (string?)t.Attribute("persistent_state") != "yes");

    /// <summary>Parses a definition, fills in its placeholders for this host, and adds any missing UUID and MAC addresses.</summary>
    /// <exception cref="FormatException">The definition is not a libvirt domain.</exception>
    internal static XElement Read(string definition, VmName vm, MemberName host, Epoch epoch)
    {
        if (LibvirtDomain.Read(definition, out var why) is not { } read)
            throw new FormatException($"the definition is not a libvirt domain, but {why}");
        var domain = read.Element;
        Fill(domain, text => Filled(text, vm, host, epoch));
        // The definition may have been copied from a domain that ActorHa had started or defined.
        PersistentDomainXml.RemoveMark(WithoutEntries(domain, EpochEntry, KeptEntry, VmEntry));
        domain.SetElementValue("name", vm.Value);
        if (domain.Element("uuid") is null) domain.Add(new XElement("uuid", new Guid(DerivedBytes(vm, "uuid").AsSpan(0, 16))));
        var card = 0;
        foreach (var network in domain.Elements("devices").Elements("interface"))
        {
            card++;
            // 52:54:00 is QEMU's MAC address prefix.
            if (network.Element("mac") is not null) continue;
            var address = $"52:54:00:{Octets(DerivedBytes(vm, $"mac {card}"))}";
            network.Add(new XElement("mac", new XAttribute("address", address)));
        }

        return domain;
    }

    private static byte[] DerivedBytes(VmName vm, string what) => SHA256.HashData(Encoding.UTF8.GetBytes($"{what} of {vm}"));

    private static string Octets(byte[] hash) => $"{hash[0]:x2}:{hash[1]:x2}:{hash[2]:x2}";

    private static void Fill(XElement element, Func<string, string> fill)
    {
        foreach (var attribute in element.DescendantsAndSelf().Attributes())
            if (attribute.Value.Contains('{', StringComparison.Ordinal)) attribute.Value = fill(attribute.Value);
        foreach (var text in element.DescendantNodes().OfType<XText>())
            if (text.Value.Contains('{', StringComparison.Ordinal)) text.Value = fill(text.Value);
    }
}
