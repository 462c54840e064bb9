using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// A persistent definition as libvirt prints it. One that ActorHa has written carries digests of itself in its metadata. So an edit is
/// recognised on any host, also after <c>virsh migrate --persistent</c> has copied the definition.
/// </summary>
internal sealed class PersistentDomainXml
{
    /// <summary>The metadata element with the digests.</summary>
    internal static readonly XName Mark = XName.Get("definition", "urn:actorha:libvirt");

    private readonly XElement? _mark;

    internal PersistentDomainXml(string xml)
    {
        Domain = XElement.Parse(xml);
        _mark = Domain.Element("metadata")?.Element(Mark);
        RemoveMark(Domain);
    }

    /// <summary>The definition without the digests.</summary>
    internal XElement Domain { get; }

    /// <summary>Whether ActorHa wrote it, on this host or another.</summary>
    internal bool IsMarked => _mark is not null;

    /// <summary>Whether anything has changed but which disks it has and their images. Snapshots and block jobs change only those.</summary>
    internal bool IsEdited => _mark is null || (!IsHalfWritten && (Marked("machine") != MachineDigest || HasEditedDisk));

    /// <summary>Whether a disk was added or removed, or has another image.</summary>
    internal bool HasOtherImages => !IsHalfWritten && Marked("images") != ImagesDigest;

    private bool IsHalfWritten => _mark is not null && Marked("machine") is null;

    private bool HasEditedDisk => DomainDisks.DisksIn(Domain).Any(disk =>
        _mark!.Elements().FirstOrDefault(was => (string?)was.Attribute("target") == DomainDisks.TargetOf(disk)) is { } was
        && (string?)was.Attribute("settings") != SettingsDigest(disk));

    private string MachineDigest
    {
        get
        {
            var machine = new XElement(Domain);
            DomainDisks.DisksIn(machine).Remove();
            return Digest(machine);
        }
    }

    private string ImagesDigest => Digest(new XElement("disks", DomainDisks.DisksIn(Domain)));

    /// <summary>The first of two steps in which a definition is written: libvirt completes it, so the digests are not known yet.</summary>
    internal static string FirstStep(string wanted) => With(XElement.Parse(wanted), new XElement(Mark));

    /// <summary>Removes ActorHa's metadata, as from a definition that somebody has copied into the cluster's configuration.</summary>
    internal static void RemoveMark(XElement domain)
    {
        domain.Elements("metadata").Elements().Where(element => element.Name == Mark || element.Name == DomainRunMarkers.Element).Remove();
        domain.Elements("metadata").Where(metadata => !metadata.HasElements).Remove();
    }

    /// <summary>The second step: this definition, which libvirt has made of <paramref name="wanted"/>, with its digests.</summary>
    internal string SecondStep(string wanted) => With(new XElement(Domain), new XElement(
        Mark,
        new XAttribute("source", Digest(XElement.Parse(wanted))),
        new XAttribute("machine", MachineDigest),
        new XAttribute("images", ImagesDigest),
        DomainDisks.DisksIn(Domain).Select(disk => new XElement(
            Mark.Namespace + "disk",
            new XAttribute("target", DomainDisks.TargetOf(disk) ?? ""),
            new XAttribute("settings", SettingsDigest(disk))))));

    /// <summary>Whether it was written from that text.</summary>
    internal bool IsMadeOf(string wanted) => Marked("source") == Digest(XElement.Parse(wanted));

    private static string With(XElement domain, XElement mark)
    {
        // libvirt keeps only metadata whose namespace has a prefix.
        mark.Add(new XAttribute(XNamespace.Xmlns + "actorha", Mark.NamespaceName));
        if (domain.Element("metadata") is { } metadata) metadata.Add(mark);
        else domain.Add(new XElement("metadata", mark));
        return domain.ToString(SaveOptions.DisableFormatting);
    }

    private static string SettingsDigest(XElement disk) => Digest(DomainDisks.WithoutImage(disk));

    private static string Digest(XElement element) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(element.ToString(SaveOptions.DisableFormatting))))[..16];

    private string? Marked(string name) => (string?)_mark?.Attribute(name);
}
