using System.Xml.Linq;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Marks each run of a domain in its live metadata, which <c>virsh save</c> copies into the saved file. The journal knows only whether the
/// VM was saved at the end of its last run. By the marker, the hook tells that file from an older one.
/// </summary>
/// <param name="folder">Where the hook reads <c>NAME.run</c>.</param>
internal sealed class DomainRunMarkers(string folder)
{
    /// <summary>The metadata element.</summary>
    internal static readonly XName Element = XName.Get("run", "urn:actorha:libvirt:run");

    /// <summary>Gives a running domain a new mark. False if that has to be tried again.</summary>
    internal bool Stamp(LibvirtDomainRef domain, string name)
    {
        var (file, id) = (Path.Combine(folder, $"{name}.run"), Guid.NewGuid().ToString("n"));
        try
        {
            // Without the file the hook compares nothing. With an old one it would refuse memory that is current.
            Directory.CreateDirectory(folder);
            File.Delete(file);
            domain.SetLiveMetadata($"<{Element.LocalName} id='{id}'/>", "actorha", Element.NamespaceName);
            AtomicFile.Write(file, $"{id}\n", durable: false);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
