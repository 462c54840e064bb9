using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>Checks that this host has what a container's raw LXC settings need. Proxmox VE does not check that before a start.</summary>
/// <param name="root">The root of this host's file system; empty except in tests.</param>
internal sealed class ContainerPrerequisites(string root)
{
    /// <summary>The missing things, each worded to follow "… lacks".</summary>
    /// <param name="file">The container's configuration.</param>
    /// <param name="isHere">The container is on this host, where it may have taken its physical network cards away.</param>
    internal IEnumerable<string> Missing(VmFile file, bool isHere) => file.RawSettings.Select(line => line.Key!.Split('.') switch
    {
        ["lxc", "idmap"] => OfIdMap(Words(line.Value)),
        // The start hook alone lies inside the container.
        ["lxc", "hook", not "start"] or ["lxc", "include"] => OfPath(Words(line.Value).FirstOrDefault(), line),
        ["lxc", "net", _, "link"] when !isHere && !Has($"/sys/class/net/{line.Value}") => $"network card {line.Value} ({line.Key})",
        _ => LxcMountEntry.Of(line) is { IsOptional: false } entry ? OfPath(entry.Source, line) : null,
    }).OfType<string>();

    private static string[] Words(string text) => text.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    private bool Has(string path) => Path.Exists(root + path);

    private string? OfPath(string? path, ProxmoxVmLine line) => path is ['/', ..] && !Has(path) ? $"{path} ({line.Key})" : null;

    /// <summary>A map is <c>u|g CONTAINER-ID HOST-ID COUNT</c>. Root may map its own ID, and the ranges that subuid(5) gives it.</summary>
    private string? OfIdMap(string[] map)
    {
        if (map is not [var kind, _, var firstText, var countText]) return null;
        if (!uint.TryParse(firstText, out var first) || !uint.TryParse(countText, out var count)) return null;
        if ((first, count) == (0, 1)) return null;
        var file = kind == "u" ? "/etc/subuid" : "/etc/subgid";
        long firstUncovered = first;
        foreach (var (start, end) in RangesOfRoot(file).Order())
            if (start <= firstUncovered) firstUncovered = Math.Max(firstUncovered, end);
        return firstUncovered - first >= count ? null : $"the line root:{first}:{count} in {file} (lxc.idmap)";
    }

    private IEnumerable<(long Start, long End)> RangesOfRoot(string file)
    {
        foreach (var line in Has(file) ? File.ReadLines(root + file) : [])
        {
            if (line.Split(':') is not ["root" or "0", var startText, var countText]) continue;
            if (uint.TryParse(startText, out var start) && uint.TryParse(countText, out var count))
                yield return (start, (long)start + count);
        }
    }
}
