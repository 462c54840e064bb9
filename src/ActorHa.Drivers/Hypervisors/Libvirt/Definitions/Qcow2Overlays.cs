using System.Xml.Linq;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Finds the overlays of external snapshots that the cluster does not know. A write to the image below one makes it invalid. Only the
/// overlay itself names that image, so a search may hang with the storage.
/// </summary>
internal static class Qcow2Overlays
{
    private const int MaxChainDepth = 200;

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

    /// <summary>An overlay in the folder of one of these images, on that image, which has not been written to since; null = none.</summary>
    /// <param name="images">The images that a guest is about to write to.</param>
    /// <param name="isManaged">Whether a file is a managed guest's disk. A guest can write any header into a raw image.</param>
    /// <param name="wasLeft">Whether the journal knows that a guest has left a file for another image.</param>
    internal static (string Overlay, string Image)? Beside(
        IEnumerable<string> images, Func<string, bool> isManaged, Func<string, bool> wasLeft)
    {
        foreach (var folder in images.Where(IsFile).GroupBy(image => Path.GetDirectoryName(image)!))
        {
            var files = RootSquashFileAccess.List(folder.Key).Select(name => Path.Combine(folder.Key, name));
            foreach (var file in files.Where(file => !isManaged(file) && IsFile(file)))
            {
                if (Qcow2Header.Of(file) is not { } header) continue;
                var backing = RootSquashFileAccess.DiskNumberOf(header.Backing);
                if (folder.FirstOrDefault(image => RootSquashFileAccess.DiskNumberOf(image) == backing) is not { } below) continue;

                // A block commit leaves its overlay behind. It has written to the image since, unless the overlay was empty.
                var isOutdated = RootSquashFileAccess.WrittenAt(below) > RootSquashFileAccess.WrittenAt(file);
                var isLeftOver = wasLeft(file) && header.IsEmpty(file);
                if (!isOutdated && !isLeftOver) return (file, below);
            }
        }

        return null;
    }

    private static bool IsFile(string path) => RootSquashFileAccess.Look(path, out var isRegular) == 0 && isRegular;

    private static string? PathOf(XElement disk) =>
        (disk.Element("source")?.Attribute("file") ?? disk.Element("source")?.Attribute("dev"))?.Value;

    private static IEnumerable<string> Below(string image)
    {
        for (var depth = 0; depth < MaxChainDepth && Qcow2Header.Of(image) is { } header; depth++)
            yield return image = Path.GetFullPath(header.Backing);
    }
}
