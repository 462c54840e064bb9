using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>The test guest under Proxmox VE. Its storage is one of <c>storage.cfg</c>.</summary>
/// <param name="settings">This member's.</param>
/// <param name="hosts">The cluster's hosts.</param>
internal sealed partial class ProxmoxTestGuest(MemberSettings settings, Func<IEnumerable<MemberName>> hosts) : ITestGuest
{
    /// <summary>If another guest has this number, <c>qm create</c> refuses, and that guest is left alone.</summary>
    private const string Id = "999999000";

    /// <summary>Proxmox VE's default interval, and the bound that <c>actorha vm add</c> proposes for it.</summary>
    private const string Schedule = "*/15", MaxDataLoss = "30m";

    /// <summary><c>pvesm</c> takes a second to load, and the disk is read several times a second.</summary>
    private (string Volume, string Path)? _disk;

    private string Nodes => Path.Combine(settings.Proxmox.ConfigDir, "nodes");

    /// <summary>Whether this host is a node of Proxmox VE.</summary>
    public bool IsAvailable => Directory.Exists(Nodes);

    public string? WhyNotOn(string storage)
    {
        var found = Find(storage);
        if (found is null || found.IsDisabled || !found.IsFor(settings.Name.Value))
            return $"Proxmox VE has no storage {storage} on this node: see pvesm status";
        var takesDisks = found.Contents.Count == 0 || found.Contents.Contains("images");
        if (!takesDisks) return $"{storage} takes no disk images";
        if (!found.IsShared && found.ZfsPool is null) return $"{storage} is neither shared nor a ZFS pool that could be replicated";
        return found.AllocatesLocalPaths ? null : $"the test cannot create a file or a block device on {storage}, of type {found.Type}";
    }

    public bool IsReplicatedOn(string storage) => Find(storage)?.ZfsPool is not null;

    public string Create(string storage)
    {
        if (WhyNotOn(storage) is { } obstacle) throw new IOException(obstacle);
        var image = Path.Combine(settings.StateDir, "selftest.raw");
        File.Delete(image);
        try
        {
            SelfTestDisk.CreateImage(image);
            LocalProgramRunner.Text(
                settings.Proxmox.Qm, "create", Id, "--name", SelfTestRequest.Guest, "--memory", "64",
                "--smbios1", $"uuid={ITestGuest.Uuid}", "--boot", "order=virtio0",
                "--virtio0", $"{storage}:0,import-from={image},format=raw");
        }
        finally
        {
            File.Delete(image);
        }
        if (!Path.IsPathRooted(DiskPath(storage))) throw new IOException($"the volumes of {storage} are neither files nor block devices");
        var keys = $"driver = proxmox, definition = {Id}";
        if (!IsReplicatedOn(storage)) return keys;

        foreach (var (number, target) in hosts().Where(host => host != settings.Name).Index())
            LocalProgramRunner.Text(BesideQm("pvesr"), "create-local-job", $"{Id}-{number}", target.Value, "--schedule", Schedule);
        return $"{keys}, max-data-loss = {MaxDataLoss}";
    }

    public bool Is(VmConfig vm) => vm is { Driver: "proxmox", Definition: Id } && Configuration().Any();

    public string DiskPath(string storage)
    {
        var drive = Configuration().FirstOrDefault(line => line.StartsWith("virtio0: ", StringComparison.Ordinal));
        var volume = drive?.Split(' ', ',')[1] ?? throw new IOException("Proxmox VE does not have the test guest");
        if (_disk?.Volume != volume) _disk = (volume, LocalProgramRunner.Text(BesideQm("pvesm"), "path", volume));
        return _disk.Value.Path;
    }

    public void Delete(string storage)
    {
        _disk = null;
        if (ConfigurationOn(Path.Combine(Nodes, settings.Name.Value)).Length > 0)
            LocalProgramRunner.Text(settings.Proxmox.Qm, "destroy", Id, "--purge", "1");
        if (Find(storage)?.ZfsPool is { } pool && !IsIdInUse()) DeleteCopies(pool);
    }

    public IEnumerable<string> Describe(string storage) =>
        [$"Proxmox VE {LocalProgramRunner.TryText("pveversion")?.Split('/').ElementAtOrDefault(1)}".Trim(),
            $"storage of type {Find(storage)?.Type}"];

    /// <summary>Empty unless that node has the test guest.</summary>
    private static string[] ConfigurationOn(string nodeFolder)
    {
        var file = Path.Combine(nodeFolder, "qemu-server", $"{Id}.conf");
        var lines = File.Exists(file) ? File.ReadAllLines(file) : [];
        return lines.Contains($"smbios1: uuid={ITestGuest.Uuid}") ? lines : [];
    }

    private IEnumerable<string> Configuration() => Directory.GetDirectories(Nodes).SelectMany(ConfigurationOn);

    private string BesideQm(string program) => Path.Combine(Path.GetDirectoryName(settings.Proxmox.Qm) ?? "", program);

    private bool IsIdInUse() => Directory.GetDirectories(Nodes)
        .Any(node => File.Exists(Path.Combine(node, "qemu-server", $"{Id}.conf")) || File.Exists(Path.Combine(node, "lxc", $"{Id}.conf")));

    /// <summary><c>qm destroy</c> leaves the replicas on other nodes, and does not know the kept copies.</summary>
    private static void DeleteCopies(string pool)
    {
        var volumes = LocalProgramRunner.Text("zfs", "list", "-H", "-o", "name", "-t", "volume", "-d", "1", pool).Split('\n');
        foreach (var volume in volumes.Where(name => CopyName().IsMatch(name))) LocalProgramRunner.Text("zfs", "destroy", "-r", volume);
    }

    private ProxmoxStorage? Find(string storage)
    {
        var file = Path.Combine(settings.Proxmox.ConfigDir, "storage.cfg");
        return ProxmoxStorage.ByName(File.Exists(file) ? File.ReadAllText(file) : "").GetValueOrDefault(storage);
    }

    [GeneratedRegex($@"/(actorha-kept-[0-9-]+-)?vm-{Id}-disk-[0-9]+\z")]
    private static partial Regex CopyName();
}
