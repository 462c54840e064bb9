using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>The test guest under Proxmox VE. Its storage is one of <c>storage.cfg</c>.</summary>
/// <param name="self">This host.</param>
/// <param name="proxmox">Its files and programs of Proxmox VE.</param>
/// <param name="stateDir">Holds the disk's image while that is imported.</param>
/// <param name="hosts">The cluster's hosts.</param>
public sealed partial class ProxmoxTestGuest(MemberName self, ProxmoxSettings proxmox, string stateDir, Func<IEnumerable<MemberName>> hosts)
    : ITestGuest
{
    /// <summary>The guest's ID if Proxmox VE enforces no range. If another guest has it, <c>qm create</c> refuses.</summary>
    private const int UsualId = 999999000;

    private const string NoId = "the option next-id of Proxmox VE allows no free guest ID: widen its range in /etc/pve/datacenter.cfg";

    /// <summary>Proxmox VE's default interval, and the bound that <c>actorha vm add</c> proposes for it.</summary>
    private const string Schedule = "*/15", MaxDataLoss = "30m";

    /// <summary><c>pvesm</c> takes a second to load, and the disk is read several times a second.</summary>
    private (string Volume, string Path)? _disk;

    /// <summary>The guest's ID when it was last found, which saves reading all guests' files.</summary>
    private string _lastId = $"{UsualId}";

    private string Nodes => Path.Combine(proxmox.ConfigDir, "nodes");

    /// <summary>Whether this host is a node of Proxmox VE.</summary>
    public bool IsAvailable => Directory.Exists(Nodes);

    /// <inheritdoc/>
    public string? WhyNotOn(string storage)
    {
        var found = Find(storage);
        if (found is null || found.IsDisabled || !found.IsFor(self.Value))
            return $"Proxmox VE has no storage {storage} on this node: see pvesm status";
        if (!found.TakesVmDisks) return $"{storage} takes no disk images";
        if (FindId() is null && NewId() is null) return NoId;
        if (!found.IsShared && found.ZfsPool is null) return $"{storage} is neither shared nor a ZFS pool that could be replicated";
        return found.AllocatesLocalPaths ? null : $"the test cannot create a file or a block device on {storage}, of type {found.Type}";
    }

    /// <inheritdoc/>
    public bool IsReplicatedOn(string storage) => Find(storage)?.ZfsPool is not null;

    /// <inheritdoc/>
    public string Create(string storage)
    {
        if (WhyNotOn(storage) is { } obstacle) throw new IOException(obstacle);
        // If an earlier test has left its guest, qm create refuses, so that there are never two.
        var id = FindId() ?? NewId() ?? throw new IOException(NoId);
        var image = Path.Combine(stateDir, "selftest.raw");
        File.Delete(image);
        try
        {
            SelfTestDisk.CreateImage(image);
            LocalProgramRunner.Text(
                proxmox.Qm, "create", id, "--name", SelfTestRequest.Guest, "--memory", "64",
                "--smbios1", $"uuid={ITestGuest.Uuid}", "--boot", "order=virtio0",
                "--virtio0", $"{storage}:0,import-from={image},format=raw");
        }
        finally
        {
            File.Delete(image);
        }
        if (!Path.IsPathRooted(DiskPath(storage))) throw new IOException($"the volumes of {storage} are neither files nor block devices");
        var keys = $"driver = proxmox, definition = {id}";
        if (!IsReplicatedOn(storage)) return keys;

        foreach (var (number, target) in hosts().Where(host => host != self).Index())
            LocalProgramRunner.Text(BesideQm("pvesr"), "create-local-job", $"{id}-{number}", target.Value, "--schedule", Schedule);

        // The test is of the replica, and its drill keeps the old host off until the guest has started there.
        return $"{keys}, max-data-loss = {MaxDataLoss}, wait-for-host = 0s";
    }

    /// <inheritdoc/>
    public bool Is(VmConfig vm) => vm.Driver == "proxmox" && ConfigurationOf(vm.Definition).Any();

    /// <inheritdoc/>
    public string DiskPath(string storage)
    {
        var drive = ConfigurationOf(FindId()).FirstOrDefault(line => line.StartsWith("virtio0: ", StringComparison.Ordinal));
        var volume = drive?.Split(' ', ',')[1] ?? throw new IOException("Proxmox VE does not have the test guest");
        if (_disk?.Volume != volume) _disk = (volume, LocalProgramRunner.Text(BesideQm("pvesm"), "path", volume));
        return _disk.Value.Path;
    }

    /// <inheritdoc/>
    public void Delete(string storage)
    {
        _disk = null;
        if (FindId() is { } id && ConfigurationOn(Path.Combine(Nodes, self.Value), id).Length > 0)
            LocalProgramRunner.Text(proxmox.Qm, "destroy", id, "--purge", "1");
        if (Find(storage)?.ZfsPool is { } pool) DeleteCopies(pool);
    }

    /// <inheritdoc/>
    public IEnumerable<string> Describe(string storage) =>
        [$"Proxmox VE {LocalProgramRunner.TryText("pveversion")?.Split('/').ElementAtOrDefault(1)}".Trim(),
            $"storage of type {Find(storage)?.Type}"];

    /// <summary>
    /// Whether a ZFS volume is the disk of a test guest that is gone. Any ID but the usual one may have been a real guest's, whose disks
    /// must stay, so such a volume is known by its contents.
    /// </summary>
    /// <param name="volume">Its name, with the pool's.</param>
    /// <param name="guestIds">The IDs of all guests.</param>
    /// <param name="device">Its device.</param>
    public static bool IsLeftover(string volume, IReadOnlySet<string> guestIds, string device)
    {
        if (CopyName().Match(volume).Groups["id"] is not { Success: true, Value: var id } || guestIds.Contains(id)) return false;
        try
        {
            return id == $"{UsualId}" || SelfTestDisk.IsAt(device);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Empty unless that node has the test guest under this ID.</summary>
    private static string[] ConfigurationOn(string nodeFolder, string id)
    {
        var file = Path.Combine(nodeFolder, "qemu-server", $"{id}.conf");
        var lines = File.Exists(file) ? File.ReadAllLines(file) : [];
        return lines.Contains($"smbios1: uuid={ITestGuest.Uuid}") ? lines : [];
    }

    private IEnumerable<string> ConfigurationOf(string? id) =>
        id is null ? [] : Directory.GetDirectories(Nodes).SelectMany(node => ConfigurationOn(node, id));

    /// <summary>The ID under which any node has the test guest; null = none has it.</summary>
    private string? FindId()
    {
        var found = GuestIds().Prepend(_lastId).FirstOrDefault(id => ConfigurationOf(id).Any());
        _lastId = found ?? _lastId;
        return found;
    }

    private string? NewId()
    {
        var taken = GuestIds().ToHashSet();
        var allowed = new ProxmoxNewGuestIds(Text("datacenter.cfg"), Text("virtual-guest/used-guest-ids"));
        return allowed.Choose(UsualId, id => taken.Contains($"{id}")) is { } free ? $"{free}" : null;
    }

    private IEnumerable<string> GuestIds() =>
        from node in Directory.GetDirectories(Nodes)
        from kind in ProxmoxGuestKind.All
        let folder = Path.Combine(node, kind.Folder)
        where Directory.Exists(folder)
        from file in Directory.GetFiles(folder, "*.conf")
        select Path.GetFileNameWithoutExtension(file);

    private string BesideQm(string program) => Path.Combine(Path.GetDirectoryName(proxmox.Qm) ?? "", program);

    /// <summary><c>qm destroy</c> leaves the replicas on other nodes, and does not know the kept copies.</summary>
    private void DeleteCopies(string pool)
    {
        var volumes = LocalProgramRunner.Text("zfs", "list", "-H", "-o", "name", "-t", "volume", "-d", "1", pool).Split('\n');
        var taken = GuestIds().ToHashSet();
        foreach (var volume in volumes.Where(name => IsLeftover(name, taken, $"/dev/zvol/{name}")))
            LocalProgramRunner.Text("zfs", "destroy", "-r", volume);
    }

    private ProxmoxStorage? Find(string storage) => ProxmoxStorage.ByName(Text("storage.cfg")).GetValueOrDefault(storage);

    private string Text(string name)
    {
        var file = Path.Combine(proxmox.ConfigDir, name);
        return File.Exists(file) ? File.ReadAllText(file) : "";
    }

    [GeneratedRegex(@"/(actorha-kept-[0-9-]+-)?vm-(?<id>[0-9]+)-disk-[0-9]+\z")]
    private static partial Regex CopyName();
}
