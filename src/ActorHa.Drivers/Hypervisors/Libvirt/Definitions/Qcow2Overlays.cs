using System.Buffers.Binary;
using System.Text;
using System.Xml.Linq;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Finds the overlays that an external snapshot of a stopped domain has made. libvirt does not write their backing files into the
/// definition, so they are read from the images (QEMU's docs/interop/qcow2.txt, "Header"). May hang with the storage.
/// </summary>
internal static class Qcow2Overlays
{
    private const int MaxChainDepth = 200, MaxNameLength = 1023;

    private static ReadOnlySpan<byte> Magic => [(byte)'Q', (byte)'F', (byte)'I', 0xfb];

    /// <summary>An image of <paramref name="other"/> that lies over one which <paramref name="domain"/> writes to; null = none.</summary>
    internal static string? Over(XElement domain, XElement other)
    {
        var written = DomainDisks.DisksIn(domain).Where(disk => disk.Element("readonly") is null).Select(PathOf).OfType<string>().ToList();
        return DomainDisks.DisksIn(other)
            .Where(disk => (string?)disk.Element("driver")?.Attribute("type") == "qcow2")
            .Select(PathOf)
            .OfType<string>()
            .FirstOrDefault(image => !written.Contains(image) && Below(image).Any(written.Contains));
    }

    private static string? PathOf(XElement disk) =>
        (disk.Element("source")?.Attribute("file") ?? disk.Element("source")?.Attribute("dev"))?.Value;

    private static IEnumerable<string> Below(string image)
    {
        for (var depth = 0; depth < MaxChainDepth && BackingOf(image) is { } backing; depth++) yield return image = backing;
    }

    private static string? BackingOf(string image)
    {
        try
        {
            using var file = new FileStream(image, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            Span<byte> header = stackalloc byte[20];
            file.ReadExactly(header);
            var (offset, length) = (BinaryPrimitives.ReadInt64BigEndian(header[8..]), BinaryPrimitives.ReadInt32BigEndian(header[16..]));
            if (!header.StartsWith(Magic) || offset <= 0 || length is <= 0 or > MaxNameLength) return null;
            var name = new byte[length];
            file.Position = offset;
            file.ReadExactly(name);
            return Path.GetFullPath(Encoding.UTF8.GetString(name), Path.GetDirectoryName(image)!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
