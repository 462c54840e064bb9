using System.Text.Json;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Accesses Proxmox's cluster file system (<c>/etc/pve</c>), which all nodes share. A VM belongs to the node whose directory has its
/// configuration. Reads always answer. A write may block for seconds, and is refused without Proxmox's quorum, so call this class only from
/// threads that may block.
/// </summary>
/// <param name="root">Where it is mounted.</param>
/// <param name="self">This host's node.</param>
internal sealed class ProxmoxClusterFiles(string root, MemberName self)
{
    private readonly ProxmoxNodeNames _names = new(Path.Combine(root, "nodes"));
    private volatile ParsedList? _listed;

    /// <summary>The kind of guest that it shows.</summary>
    internal ProxmoxGuestKind Kind { get; init; } = ProxmoxGuestKind.Vm;

    /// <summary>Which node has which VM, by the VM's number.</summary>
    /// <exception cref="IOException">The cluster file system cannot be read.</exception>
    internal IReadOnlyDictionary<string, MemberName> Nodes() => Listed().ToDictionary(vm => vm.Key, vm => vm.Value.Node);

    /// <summary>Each guest's node and the version of its configuration, which changes with every write.</summary>
    /// <exception cref="IOException">The cluster file system cannot be read.</exception>
    internal IReadOnlyDictionary<string, (MemberName Node, string Version)> Listed()
    {
        try
        {
            var content = File.ReadAllBytes(Path.Combine(root, ".vmlist"));
            if (_listed is var (known, guests) && known.AsSpan().SequenceEqual(content)) return guests;
            using var list = JsonDocument.Parse(content);
            var ids = list.RootElement.TryGetProperty("ids", out var all) ? all.EnumerateObject().Where(vm => IsOfKind(vm.Value)) : [];
            return (_listed = new(content, ids.ToDictionary(vm => vm.Name, vm => (NodeOf(vm.Value), VersionOf(vm.Value))))).Guests;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new IOException($"{root} is empty: Proxmox's cluster file system is not mounted (systemctl status pve-cluster)", e);
        }
        catch (IOException e)
        {
            throw new IOException($"{root} cannot be read (systemctl status pve-cluster): {e.Message}", e);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new IOException($"{root}/.vmlist is not understood: {e.Message}", e);
        }
    }

    /// <summary>
    /// The start time of pve-cluster. After a restart, version numbers begin again and may repeat, so Proxmox clears its own cache by this
    /// value (<c>cfs_update</c> in PVE/Cluster.pm). Read it before the versions.
    /// </summary>
    internal string? StartTime() =>
        Text(".version").Split(',').FirstOrDefault(item => item.Contains("starttime", StringComparison.Ordinal));

    /// <summary>A VM's configuration on whichever node has it; null if there is none.</summary>
    /// <exception cref="IOException">The cluster file system cannot be read.</exception>
    internal VmFile? Find(string id) => Listed().TryGetValue(id, out var guest) ? Find(id, guest.Node) : null;

    /// <summary>Reads a VM's configuration, beginning with the node on which it was just listed.</summary>
    internal VmFile? Find(string id, MemberName node)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return new VmFile(node, File.ReadAllText(PathOf(node, id))) { Kind = Kind };
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                // The configuration has moved since it was listed.
                if (tries == 3) throw new IOException($"the configuration of VM {id} keeps moving between nodes", e);
                if (!Nodes().TryGetValue(id, out node)) return null;
            }
        }
    }

    /// <summary>
    /// Moves a configuration from another node's directory into this node's. If two nodes try at once, only one succeeds.
    /// </summary>
    /// <exception cref="UnauthorizedAccessException">Proxmox has no quorum here.</exception>
    /// <exception cref="IOException">Proxmox's membership is changing, or the file has moved meanwhile.</exception>
    internal void MoveHere(string id, MemberName from) => File.Move(PathOf(from, id), PathOf(self, id), overwrite: true);

    /// <summary>Replaces the configuration of a stopped guest on this node. As in Proxmox's programs, nobody reads half of it.</summary>
    /// <exception cref="UnauthorizedAccessException">Proxmox has no quorum here.</exception>
    internal void Replace(string id, string text)
    {
        var beside = $"{PathOf(self, id)}.tmp.{Environment.ProcessId}";
        File.WriteAllText(beside, text);
        File.Move(beside, PathOf(self, id), overwrite: true);
    }

    /// <summary>
    /// Whether Proxmox has quorum here. Like Proxmox's programs, which start nothing without it, this checks the owner's write permission.
    /// Writes may still fail for some seconds after quorum has returned.
    /// </summary>
    /// <exception cref="IOException">The cluster file system cannot be read.</exception>
    internal bool HasQuorum => OperatingSystem.IsWindows() || File.GetUnixFileMode(Own).HasFlag(UnixFileMode.UserWrite);

    /// <summary>Whether this host has Proxmox VE at all.</summary>
    internal bool IsInstalled => Directory.Exists(root);

    /// <summary>Whether this host is known to have no Proxmox VE. <see cref="IsInstalled"/> is also false after pmxcfs crashes.</summary>
    /// <exception cref="IOException">The cluster file system cannot be read.</exception>
    internal bool IsKnownAbsent => (int)new DirectoryInfo(root).Attributes == -1;

    /// <summary>Whether Proxmox knows this host by its name.</summary>
    internal bool HasOwnNode => Directory.Exists(Own);

    /// <summary>A member's node name in Proxmox.</summary>
    internal string NodeOf(MemberName member) => _names.NodeOf(member);

    /// <summary>The member name of a Proxmox node.</summary>
    internal MemberName MemberOf(string node) => _names.MemberOf(node);

    private string Own => FolderOf(self);

    /// <summary>Whether Proxmox's own HA has the VM: <c>qm</c> then passes its orders on to that, and reports success.</summary>
    internal bool IsUnderOwnHa(string id)
    {
        var resources = Path.Combine(root, "ha", "resources.cfg");
        if (!File.Exists(resources)) return false;
        return File.ReadLines(resources).Any(l => string.Join(':', l.Split(':', StringSplitOptions.TrimEntries)) == Kind.ResourceOf(id));
    }

    /// <summary>The storages of <c>storage.cfg</c>, by name.</summary>
    internal IReadOnlyDictionary<string, ProxmoxStorage> Storages() => ProxmoxStorage.ByName(Text("storage.cfg"));

    /// <summary>The datasets of the ZFS storages that a host has.</summary>
    internal IEnumerable<string> ZfsPoolsOf(MemberName host)
    {
        var own = Storages().Values.Where(storage => !storage.IsDisabled && storage.IsFor(NodeOf(host)));
        return own.Select(storage => storage.ZfsPool).OfType<string>().Distinct();
    }

    /// <summary>The replication jobs that copy a VM's local disks to other nodes.</summary>
    internal List<ProxmoxReplicationJob> JobsOf(string id) =>
        [.. ProxmoxReplicationJob.Read(Text("replication.cfg")).Where(job => job.Guest == id)];

    /// <summary>The cluster's <c>corosync.conf</c>; without nodes on a single host.</summary>
    internal CorosyncFile Corosync() => new(Text("corosync.conf"));

    /// <summary>All nodes of Proxmox's cluster: those that are configured, and those that the running corosync knows.</summary>
    /// <exception cref="IOException">The lists of nodes cannot be read.</exception>
    internal List<MemberName> ClusterNodes() =>
        [.. Corosync().Nodes.Select(node => node.Name).Concat(Members().Select(m => m.Name)).Select(MemberOf).Distinct().Order()];

    /// <summary>Whether a node is in the running corosync's membership. A dead one stays there for some seconds.</summary>
    /// <exception cref="IOException">The membership cannot be read.</exception>
    internal bool IsOnline(MemberName node) => Members() is [_, ..] members
        ? members.Contains((NodeOf(node), true))
        : throw new IOException($"{root}/.members lists no nodes");

    private List<(string Name, bool IsOnline)> Members()
    {
        try
        {
            using var members = JsonDocument.Parse(Text(".members") is { Length: > 0 } text ? text : "{}");
            if (!members.RootElement.TryGetProperty("nodelist", out var nodes)) return [];
            return [.. nodes.EnumerateObject().Select(n => (n.Name, !n.Value.TryGetProperty("online", out var on) || $"{on}" != "0"))];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new IOException($"{root}/.members is not understood: {e.Message}", e);
        }
    }

    /// <summary>The sections of a file; none where it does not exist.</summary>
    internal IReadOnlyList<ProxmoxSection> Sections(string name) => ProxmoxSection.Read(Text(name));

    /// <summary>A file's text; empty where it does not exist, as Proxmox reads it.</summary>
    internal string Text(string name)
    {
        try
        {
            // Most of these files are missing, and an exception is costly. Unlike Exists, this throws for other errors.
            var file = new FileInfo(Path.Combine(root, name));
            if ((int)file.Attributes != -1) return File.ReadAllText(file.FullName);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // The file has just been removed.
        }

        // While pve-cluster restarts every file is missing. That throws here, and is not taken for an empty file.
        if (!File.Exists(Path.Combine(root, ".vmlist"))) Listed();
        return "";
    }

    /// <summary>Our notes, which all hosts share: one small file for each VM whose <c>onboot</c> we have taken.</summary>
    internal string OnbootNotes => Path.Combine(root, "actorha", "onboot");

    /// <summary>See <see cref="ManagedGuestTag"/>.</summary>
    internal string TagNotes => Path.Combine(root, "actorha", "tags");
    /// <summary>The markers of <see cref="SavedMemoryGuard"/>, which all hosts share.</summary>
    internal string Restores => Path.Combine(root, "actorha", "restores");

    private MemberName NodeOf(JsonElement entry) => _names.MemberOf(entry.GetProperty("node").GetString()!);

    private static string VersionOf(JsonElement entry) => entry.TryGetProperty("version", out var version) ? version.GetRawText() : "";

    private bool IsOfKind(JsonElement entry) => entry.GetProperty("type").ValueEquals(Kind.Type);

    private string PathOf(MemberName node, string id) => Path.Combine(FolderOf(node), $"{id}.conf");

    private string FolderOf(MemberName node) => Path.Combine(root, "nodes", _names.NodeOf(node), Kind.Folder);

    private sealed record ParsedList(byte[] Content, IReadOnlyDictionary<string, (MemberName Node, string Version)> Guests);
}
