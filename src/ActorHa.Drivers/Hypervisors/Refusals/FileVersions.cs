using System.Globalization;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Tells whether programs or devices have changed, without reading them.</summary>
internal static class FileVersions
{
    /// <summary>A text that changes when one of these files appears, disappears or is replaced. Symbolic links are followed.</summary>
    internal static string Of(params string[] paths) => string.Join('\n', paths.Select(VersionOf));

    private static string VersionOf(string path)
    {
        var link = new FileInfo(path);
        var file = link.LinkTarget is null ? link : link.ResolveLinkTarget(returnFinalTarget: true) as FileInfo;
        if (file is not { Exists: true }) return path;
        return string.Create(CultureInfo.InvariantCulture, $"{path} {file.Length} {file.LastWriteTimeUtc.Ticks}");
    }
}
