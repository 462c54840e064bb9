using System.Text.RegularExpressions;
using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>One virtual machine's file.</summary>
/// <param name="Path">The file's path.</param>
/// <param name="Vmid">The guest's ID, from the file's name.</param>
/// <param name="Node">The node whose folder it lies in; null where it lies elsewhere.</param>
internal sealed record ProxmoxVmFile(string Path, string Vmid, string? Node);

/// <summary>Finds the Proxmox VE files to import. A path may be /etc/pve or a copy of it, one node's folder, or a single file.</summary>
internal sealed partial class ProxmoxFiles
{
    /// <param name="paths">The files and folders.</param>
    /// <param name="needsVms">False where the nodes alone are worth reading, as for a new cluster.</param>
    /// <exception cref="HoconException">A path leads to nothing that is understood.</exception>
    public ProxmoxFiles(IEnumerable<string> paths, bool needsVms = true)
    {
        foreach (var path in paths)
        {
            if (Directory.Exists(path)) AddFolder(path, needsVms);
            else if (Path.GetFileName(path) == "storage.cfg") Storages.Add(path);
            else if (Path.GetFileName(path) == "replication.cfg") Replications.Add(path);
            else if (Path.GetFileName(path) == "corosync.conf") Corosync = path;
            else if (Path.GetFileName(path) == ProxmoxShutdownPolicy.FileName) Datacenter = path;
            else if (ProxmoxHaImport.Knows(path)) Ha.Add(path);
            else AddVm(path);
        }
    }

    /// <summary>Virtual machines and containers.</summary>
    public List<ProxmoxVmFile> Vms { get; } = [];

    /// <summary>The paths of storage.cfg.</summary>
    public List<string> Storages { get; } = [];

    /// <summary>The paths of replication.cfg.</summary>
    public List<string> Replications { get; } = [];

    /// <summary>The paths of the files of Proxmox VE's HA.</summary>
    public List<string> Ha { get; } = [];

    /// <summary>The newest corosync.conf; null where there is none.</summary>
    public string? Corosync { get; private set; }

    /// <summary>The newest datacenter.cfg; null where there is none.</summary>
    public string? Datacenter { get; private set; }

    /// <summary>All nodes that have a folder, also those without virtual machines.</summary>
    public List<string> Nodes { get; } = [];

    /// <summary>The cluster.conf of versions 2 and 3. Where there is a corosync.conf, too, an upgrade has left it behind.</summary>
    public static string? ClusterConf(IEnumerable<string> paths) => paths
        .Where(p => !File.Exists(Path.Combine(p, "corosync.conf")))
        .Select(p => Path.Combine(p, "cluster.conf"))
        .FirstOrDefault(File.Exists);

    private void AddVm(string path)
    {
        var name = Path.GetFileName(path);
        if (VmFile().Match(name) is not { Success: true } file)
        {
            const string expected = "VMID.conf, as 101.conf, corosync.conf, or a .cfg of Proxmox VE";
            throw ImportError.Of(path, $"the name {name}", expected, "the file name is the VM ID");
        }
        Vms.Add(new(path, file.Groups[1].Value, NodeOf(path)));
    }

    private void AddFolder(string path, bool needsVms)
    {
        var before = Vms.Count;
        var nodes = Path.Combine(path, "nodes");
        if (Directory.Exists(nodes)) AddNodes(nodes);
        else if (Path.GetFileName(Path.TrimEndingDirectorySeparator(path)) == "nodes") AddNodes(path);
        else if (GuestFolders(path).Any()) AddNode(path);
        else AddVms(path);
        foreach (var name in new[] { "resources.cfg", "groups.cfg", "rules.cfg" })
            if (File.Exists(Path.Combine(path, "ha", name))) Ha.Add(Path.Combine(path, "ha", name));
        if (File.Exists(Path.Combine(path, "storage.cfg"))) Storages.Add(Path.Combine(path, "storage.cfg"));
        if (File.Exists(Path.Combine(path, "replication.cfg"))) Replications.Add(Path.Combine(path, "replication.cfg"));
        if (File.Exists(Path.Combine(path, "corosync.conf"))) Corosync = Path.Combine(path, "corosync.conf");
        if (Path.Combine(path, ProxmoxShutdownPolicy.FileName) is var datacenter && File.Exists(datacenter)) Datacenter = datacenter;
        if (needsVms && Vms.Count == before)
        {
            const string why = "without quorum, or with pve-cluster stopped, /etc/pve is empty";
            throw ImportError.Of(path, "a folder without virtual machines", "/etc/pve, or one with files such as 101.conf", why);
        }
    }

    private void AddNodes(string nodes)
    {
        foreach (var node in ImportFolder.Folders(nodes)) AddNode(node);
    }

    private void AddNode(string node)
    {
        var real = Real(Path.TrimEndingDirectorySeparator(Path.GetFullPath(node)));
        if (Path.GetFileName(Path.GetDirectoryName(real)) == "nodes") Nodes.Add(Path.GetFileName(real));
        foreach (var folder in GuestFolders(node)) AddVms(folder);
    }

    private static IEnumerable<string> GuestFolders(string node) =>
        ProxmoxGuestKind.All.Select(kind => Path.Combine(node, kind.Folder)).Where(Directory.Exists);

    private void AddVms(string folder)
    {
        foreach (var path in ImportFolder.Files(folder))
            if (VmFile().Match(Path.GetFileName(path)) is { Success: true } file) Vms.Add(new(path, file.Groups[1].Value, NodeOf(path)));
    }

    /// <summary>…/nodes/applejack/qemu-server/101.conf → applejack.</summary>
    private static string? NodeOf(string path)
    {
        var folder = Real(Path.GetDirectoryName(Path.GetFullPath(path))!);
        if (ProxmoxGuestKind.All.All(kind => kind.Folder != Path.GetFileName(folder))) return null;
        var node = Real(Path.GetDirectoryName(folder)!);
        return Path.GetFileName(Path.GetDirectoryName(node)) == "nodes" ? Path.GetFileName(node) : null;
    }

    /// <summary>Resolves a link. /etc/pve/local and /etc/pve/qemu-server point into the local node's folder.</summary>
    private static string Real(string folder)
    {
        if (!Directory.Exists(folder)) return folder;
        return Directory.ResolveLinkTarget(folder, true)?.FullName ?? folder;
    }

    [GeneratedRegex(@"^([1-9][0-9]{0,8})\.conf\z")]
    private static partial Regex VmFile();
}
