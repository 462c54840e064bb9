using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>The test guest under Proxmox VE. Its storage is one of <c>storage.cfg</c>.</summary>
internal sealed class ProxmoxTestGuest(MemberSettings settings) : ITestGuest
{
    /// <summary>If another guest has this number, <c>qm create</c> refuses, and that guest is left alone.</summary>
    private const string Id = "999999000";

    /// <summary><c>pvesm</c> takes a second to load, and the disk is read several times a second.</summary>
    private (string Volume, string Path)? _disk;

    private string Nodes => Path.Combine(settings.Proxmox.ConfigDir, "nodes");

    /// <summary>Whether this host is a node of Proxmox VE.</summary>
    public bool IsAvailable => Directory.Exists(Nodes);

    public string Create(string storage)
    {
        if (TypeOf(storage) is null) throw new IOException($"Proxmox VE has no storage {storage}: see pvesm status");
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
        return $"driver = proxmox, definition = {Id}";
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
            LocalProgramRunner.Text(settings.Proxmox.Qm, "destroy", Id);
    }

    public IEnumerable<string> Describe(string storage) =>
        [$"Proxmox VE {LocalProgramRunner.TryText("pveversion")?.Split('/').ElementAtOrDefault(1)}".Trim(),
            $"storage of type {TypeOf(storage)}"];

    /// <summary>Empty unless that node has the test guest.</summary>
    private static string[] ConfigurationOn(string nodeFolder)
    {
        var file = Path.Combine(nodeFolder, "qemu-server", $"{Id}.conf");
        var lines = File.Exists(file) ? File.ReadAllLines(file) : [];
        return lines.Contains($"smbios1: uuid={ITestGuest.Uuid}") ? lines : [];
    }

    private IEnumerable<string> Configuration() => Directory.GetDirectories(Nodes).SelectMany(ConfigurationOn);

    private string BesideQm(string program) => Path.Combine(Path.GetDirectoryName(settings.Proxmox.Qm) ?? "", program);

    private string? TypeOf(string storage) => File.ReadLines(Path.Combine(settings.Proxmox.ConfigDir, "storage.cfg"))
        .Where(line => line.Length > 0 && char.IsAsciiLetter(line[0]))
        .Select(line => line.Split(':', StringSplitOptions.TrimEntries))
        .FirstOrDefault(header => header is [_, var id] && id == storage)?[0];
}
