using ActorHa.Configuration.Proxmox;

namespace ActorHa.Hooks;

/// <summary>A guest on any node, with its current settings.</summary>
internal sealed record ProxmoxGuest(string Node, ProxmoxGuestKind Kind, string Id, Dictionary<string, string> Settings);

/// <summary>The guests' configuration files, as far as the hook's installation reads them.</summary>
/// <param name="cluster">Proxmox VE's cluster file system.</param>
internal sealed class ProxmoxGuests(string cluster)
{
    /// <summary>The settings that a container's clone gets anew, and those that ActorHa or a task changes, without their numbers.</summary>
    private static readonly string[] NotCloned =
        ["hostname", "net", "rootfs", "mp", "unused", "parent", "lock", "protection", "tags", "onboot", "hookscript", "meta"];

    /// <summary>The IDs of this node's guests.</summary>
    public IEnumerable<string> Here() => ProxmoxGuestKind.All.Select(kind => Path.Combine(cluster, kind.Folder))
        .Where(Directory.Exists)
        .SelectMany(folder => Directory.GetFiles(folder, "*.conf"))
        .Select(file => Path.GetFileNameWithoutExtension(file))
        .Order(StringComparer.Ordinal);

    /// <summary>The guests of all nodes, also of those that are no hosts. Each file is read when its turn comes.</summary>
    public IEnumerable<ProxmoxGuest> OfAllNodes() =>
        from node in Nodes()
        from kind in ProxmoxGuestKind.All
        let folder = Path.Combine(node, kind.Folder)
        where Directory.Exists(folder)
        from file in Directory.GetFiles(folder, "*.conf").Order(StringComparer.Ordinal)
        select new ProxmoxGuest(Path.GetFileName(node), kind, Path.GetFileNameWithoutExtension(file), Read(file));

    /// <summary>The kind of a guest of this node.</summary>
    public ProxmoxGuestKind KindOf(string id) =>
        File.Exists(FileOf(cluster, ProxmoxGuestKind.Container, id)) ? ProxmoxGuestKind.Container : ProxmoxGuestKind.Vm;

    /// <summary>The current settings of a guest of this node; empty if it is not here.</summary>
    public Dictionary<string, string> Settings(string id) => Read(FileOf(cluster, KindOf(id), id));

    /// <summary>The current settings of a guest; empty if no node has it.</summary>
    public Dictionary<string, string> OnAnyNode(string id)
    {
        var files = Nodes().Prepend(cluster).SelectMany(node => ProxmoxGuestKind.All.Select(kind => FileOf(node, kind, id)));
        return files.FirstOrDefault(File.Exists) is { } file ? Read(file) : [];
    }

    /// <summary>
    /// The data that a guest has in common with its clones; null = nothing is known. For a VM that is the creation time in <c>meta</c>,
    /// whose <c>uid</c> and <c>rtime</c> a clone gets anew. A container has no creation time, so the settings that a clone copies are used.
    /// </summary>
    public string? OriginOf(string id)
    {
        var settings = OnAnyNode(id);
        if (!settings.ContainsKey("rootfs")) return new ProxmoxValue(settings.GetValueOrDefault("meta", ""))["ctime"];
        var copied = settings.Where(setting => !NotCloned.Contains(setting.Key.TrimEnd([.. "0123456789"])));
        return string.Join('\n', copied.OrderBy(setting => setting.Key, StringComparer.Ordinal));
    }

    private IEnumerable<string> Nodes()
    {
        var folder = Path.Combine(cluster, "nodes");
        return Directory.Exists(folder) ? Directory.GetDirectories(folder).Order(StringComparer.Ordinal) : [];
    }

    private static string FileOf(string node, ProxmoxGuestKind kind, string id) => Path.Combine(node, kind.Folder, $"{id}.conf");

    private static Dictionary<string, string> Read(string file)
    {
        var settings = new ProxmoxVmSettings(ProxmoxVmLine.Read(HookFileAccess.Read(file) ?? ""));
        return settings.Current.ToDictionary(setting => setting.Key, setting => setting.Value.Value);
    }
}
