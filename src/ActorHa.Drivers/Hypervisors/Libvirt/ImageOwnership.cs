using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// With <c>dynamic_ownership</c>, its default, libvirt gives a domain's images back to root when it cleans up after the domain. A daemon
/// that was away does so when it returns, whoever uses the images by then.
/// </summary>
internal static partial class ImageOwnership
{
    /// <summary>An image file whose owner the daemon will still change for this domain; null where there is none.</summary>
    /// <param name="options">Where libvirt's files are.</param>
    /// <param name="domain">A domain whose process is gone.</param>
    internal static string? StillToChange(LibvirtOptions options, string domain)
    {
        if (DomainStatus.Read(options.RuntimeDirectory, domain)?.Domain is not { } ended) return null;
        if (!IsDynamic(options.QemuConfig) || IsExempt(ended)) return null;
        // Device nodes are each host's own, and libvirt leaves alone what is read-only or shared.
        return ended.Elements("devices").Elements("disk")
            .Where(disk => disk.Element("readonly") is null && disk.Element("shareable") is null)
            .Elements("source")
            .Where(source => !IsExempt(source))
            .Select(source => (string?)source.Attribute("file") ?? (string?)source.Attribute("volume"))
            .FirstOrDefault(image => image is not null);
    }

    private static bool IsExempt(XElement labelled) => labelled.Elements("seclabel")
        .Any(label => (string?)label.Attribute("model") == "dac" && (string?)label.Attribute("relabel") == "no");

    private static bool IsDynamic(string config)
    {
        try
        {
            return !SwitchedOff().IsMatch(File.ReadAllText(config));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    [GeneratedRegex(@"^\s*dynamic_ownership\s*=\s*0\b", RegexOptions.Multiline)]
    private static partial Regex SwitchedOff();
}
