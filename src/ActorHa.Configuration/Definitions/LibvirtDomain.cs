using System.Globalization;
using System.Xml;
using System.Xml.Linq;

namespace ActorHa.Configuration;

/// <summary>A parsed libvirt domain, with the facts that validation needs: its identity, memory and exclusive resources.</summary>
public sealed class LibvirtDomain
{
    /// <summary>The size limit is above the XML that libvirt writes for the largest guests.</summary>
    private const int MaxText = 1 << 20;

    private const long Mebibyte = 1L << 20;

    private static readonly XNamespace Qemu = "http://libvirt.org/schemas/domain/qemu/1.0";

    private readonly XElement _domain;

    private LibvirtDomain(XElement domain) => _domain = domain;

    /// <summary>Reads a definition.</summary>
    /// <param name="text">The domain's XML, as <c>virsh dumpxml --inactive</c> prints it.</param>
    /// <param name="why">Why the definition is invalid; empty if it is valid.</param>
    public static LibvirtDomain? Read(string text, out string why)
    {
        why = "";
        try
        {
            var settings = new XmlReaderSettings
            {
                DtdProcessing = DtdProcessing.Prohibit,
                XmlResolver = null,
                MaxCharactersInDocument = MaxText,
            };
            // The text may begin with an empty line, which XML forbids before a declaration.
            using var reader = XmlReader.Create(new StringReader(text.Trim()), settings);
            var root = XDocument.Load(reader, LoadOptions.PreserveWhitespace).Root!;
            if (root.Name.LocalName == "domain") return new LibvirtDomain(root);
            why = $"<{root.Name.LocalName}>";
        }
        catch (XmlException e)
        {
            why = $"text that is not XML: {e.Message}";
        }

        return null;
    }

    /// <summary>A domain that is part of another document, such as libvirt's status file.</summary>
    public static LibvirtDomain Of(XElement domain) => new(domain);

    /// <summary>A copy of the domain's XML element.</summary>
    public XElement Element => new(_domain);

    /// <summary>Whether libvirt keeps a TPM's state for the domain.</summary>
    public bool HasEmulatedTpm => EmulatedTpms(_domain).Any();

    /// <summary>The <c>backend</c> elements of a domain's emulated TPMs.</summary>
    public static IEnumerable<XElement> EmulatedTpms(XElement domain) =>
        domain.Descendants("tpm").Elements("backend").Where(backend => (string?)backend.Attribute("type") == "emulator");

    /// <summary>The domain's type: <c>kvm</c>, <c>qemu</c>, …</summary>
    public string Type => (string?)_domain.Attribute("type") ?? "";

    /// <summary>The domain's name; null if the XML has none.</summary>
    public string? Name => _domain.Element("name")?.Value.Trim() is { Length: > 0 } name ? name : null;

    /// <summary>The domain's UUID; null if libvirt would generate one.</summary>
    public Guid? Uuid => Guid.TryParse(_domain.Element("uuid")?.Value, out var id) ? id : null;

    /// <summary>
    /// The host memory that the domain needs, in MiB: the guest's memory plus QEMU's overhead for devices and page tables. 0 if the XML
    /// gives no size.
    /// </summary>
    public long MemoryMb
    {
        get
        {
            var most = Bytes(_domain.Element("maxMemory"));
            return HostMemoryMb(most > 0 ? most : GuestBytes);
        }
    }

    /// <summary>The guest's memory at its start, in bytes; 0 where it does not say.</summary>
    public long GuestBytes => Bytes(_domain.Element("memory"));

    /// <summary>The sizes of its huge pages in bytes, with 0 for the host's default; empty if it uses none.</summary>
    public IReadOnlyList<long> HugePageSizes => _domain.Element("memoryBacking")?.Element("hugepages") is { } pages
        ? [.. pages.Elements("page").Select(page => Bytes(page, (string?)page.Attribute("size"))).DefaultIfEmpty(0).Distinct()]
        : [];

    /// <summary>The host memory that a guest with this many bytes of memory needs, MiB.</summary>
    public static long HostMemoryMb(long bytes) => bytes == 0 ? 0 : (bytes + Mebibyte - 1) / Mebibyte + ProcessMb(bytes / Mebibyte);

    /// <summary>The overhead that a QEMU process needs beside the memory of its guest, MiB.</summary>
    public static long ProcessMb(long guestMb) => 96 + guestMb / 256;

    /// <summary>The TCP ports of its consoles that libvirt does not choose at the start, each with its address if it has one.</summary>
    public IEnumerable<(int Port, string? Address)> ConsolePorts()
    {
        foreach (var screen in _domain.Elements("devices").Elements("graphics"))
        {
            var listen = screen.Element("listen");
            if ((string?)listen?.Attribute("type") is "socket" or "none" || screen.Attribute("socket") is not null) continue;
            string[] keys = (string?)screen.Attribute("autoport") == "yes" ? ["websocket"] : ["port", "tlsPort", "websocket"];
            foreach (var key in keys)
                if (int.TryParse((string?)screen.Attribute(key), CultureInfo.InvariantCulture, out var port) && port > 0)
                    yield return (port, (string?)listen?.Attribute("address") ?? (string?)screen.Attribute("listen"));
        }
    }

    /// <summary>Those of its network cards, in lower case.</summary>
    public IEnumerable<string> MacAddresses =>
        _domain.Descendants("mac").Select(mac => ((string?)mac.Attribute("address"))?.ToLowerInvariant()).OfType<string>();

    /// <summary>The domain's disks and network addresses, which another VM might name as well.</summary>
    internal IEnumerable<VmResource> Resources()
    {
        foreach (var mac in MacAddresses) yield return VmResource.Address(mac);
        foreach (var disk in _domain.Descendants("disk"))
            if (PlaceOf(disk.Element("source")) is { } place) yield return new(place, "disk", MayShare(disk));
        foreach (var disk in QemuDisks.Of(PassedArguments)) yield return new(disk.File, "disk", disk.MayShare);
        foreach (var place in VariableStores()) yield return new(place, "UEFI variable store");
    }

    /// <summary>The arguments in its <c>qemu:commandline</c>, with which it may hand disks straight to QEMU.</summary>
    public IReadOnlyList<string> PassedArguments =>
        [.. _domain.Elements(Qemu + "commandline").Elements(Qemu + "arg").Select(arg => (string?)arg.Attribute("value") ?? "")];

    /// <summary>The disks that it writes to with <c>cache='unsafe'</c>.</summary>
    internal IEnumerable<string> UnflushedDisks() => _domain.Elements("devices").Elements("disk")
        .Where(disk => (string?)disk.Element("driver")?.Attribute("cache") == "unsafe" && !MayShare(disk))
        .Select(disk => PlaceOf(disk.Element("source")))
        .OfType<string>()
        .Concat(QemuDisks.Unflushed(PassedArguments).Select(disk => disk.File));

    /// <summary>Whether it has UEFI variables, and leaves the name of their file to libvirt.</summary>
    public bool HasUnnamedVariableStore
    {
        get
        {
            var os = _domain.Element("os");
            var loader = os?.Element("loader");
            var isUefi = (string?)os?.Attribute("firmware") == "efi" || (string?)loader?.Attribute("type") == "pflash";
            return isUefi && (string?)loader?.Attribute("stateless") != "yes" && !VariableStores().Any();
        }
    }

    /// <summary>Where its firmware keeps its settings.</summary>
    internal IEnumerable<string> VariableStores() =>
        from variables in _domain.Elements("os").Elements()
        where variables.Name.LocalName is "nvram" or "varstore"
        let place = PlaceOf(variables.Element("source")) ?? QemuDisks.PathOf((string?)variables.Attribute("path") ?? variables.Value.Trim())
        where place.Length > 0
        select place;

    /// <summary>Its own writable disks that it names by pool and volume, each with its name in <see cref="VmDisks"/>.</summary>
    public IEnumerable<(string Disk, string Pool, string Volume)> PoolVolumes() =>
        from source in _domain.Elements("devices").Elements("disk").Where(disk => !MayShare(disk)).Elements("source")
        let pool = (string?)source.Attribute("pool")
        let volume = (string?)source.Attribute("volume")
        where pool is not null && volume is not null
        select (PlaceOf(source)!, pool, volume);

    internal static bool MayShare(XElement disk)
    {
        if ((string?)disk.Attribute("device") is "cdrom" or "floppy") return true;
        return disk.Elements().Any(e => e.Name.LocalName is "readonly" or "shareable" or "transient");
    }

    /// <summary>A path, a volume of a pool, or a place on the network; null where it names none.</summary>
    private static string? PlaceOf(XElement? source)
    {
        if (source is null) return null;
        if ((source.Attribute("file") ?? source.Attribute("dev"))?.Value is ['/', ..] path) return QemuDisks.PathOf(path);
        if (source.Attribute("volume") is { } volume) return $"{volume.Value} in the pool {source.Attribute("pool")?.Value}";
        if (source.Attribute("protocol") is not { } protocol) return null;
        var servers = source.Elements("host").Select(h => string.Join(':', h.Attributes().Where(IsAddress).Select(a => a.Value)));
        return $"{protocol.Value}://{string.Join(',', servers.Order(StringComparer.Ordinal))}/{source.Attribute("name")?.Value}";

        static bool IsAddress(XAttribute attribute) => attribute.Name.LocalName is "name" or "port" or "socket";
    }

    private static long Bytes(XElement? memory, string? amount = null)
    {
        if (!long.TryParse(amount ?? memory?.Value.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return 0;
        var unit = (string?)memory!.Attribute("unit") switch
        {
            "b" or "bytes" => 1,
            "KB" => 1000,
            "MB" => 1000_000,
            "GB" => 1000_000_000,
            "TB" => 1000_000_000_000,
            "M" or "MiB" => Mebibyte,
            "G" or "GiB" => Mebibyte << 10,
            "T" or "TiB" => Mebibyte << 20,
            _ => 1L << 10,
        };
        return number > long.MaxValue / unit ? 0 : number * unit;
    }
}
