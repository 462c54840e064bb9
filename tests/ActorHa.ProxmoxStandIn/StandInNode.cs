using System.Text.Json;

namespace ActorHa.ProxmoxStandIn;

/// <summary>One node of a stand-in for a Proxmox VE cluster; its nodes share one folder.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="Nodes">All nodes; each has a vote.</param>
/// <param name="Store">The folder that they share: the cluster's files, and who is there.</param>
/// <param name="Mount">Where the node sees the cluster's files: its <c>/etc/pve</c>.</param>
/// <param name="Run">Its own folder for what lives as long as a boot: <c>/run/qemu-server</c>.</param>
public sealed record StandInNode(string Name, IReadOnlyList<string> Nodes, string Store, string Mount, string Run)
{
    /// <summary>The folder and the type of each kind of guest.</summary>
    internal static readonly Dictionary<string, string> Kinds = new() { ["qemu-server"] = "qemu", ["lxc"] = "lxc" };

    /// <summary>Where LXC has a folder for each container.</summary>
    public string LxcPath { get; init; } = "/var/lib/lxc";

    /// <summary>The control group below which its containers run.</summary>
    public string ControlGroups { get; init; } = "/sys/fs/cgroup";

    /// <summary>Each node's addresses on corosync's links. They are only written to <c>corosync.conf</c>.</summary>
    public IReadOnlyDictionary<string, string[]> Links { get; init; } = new Dictionary<string, string[]>();

    /// <summary>A QDevice on a third machine has a vote, too.</summary>
    public bool HasWitness { get; init; } = true;

    /// <summary>
    /// How long writes stand still after a node's death, ms: corosync's token (3000 + 650 for the third vote) and consensus (1.2 of that),
    /// as measured on real parts (7.6 to 8.1 s).
    /// </summary>
    public int StandstillMs { get; init; } = 8000;

    /// <summary>After "pvecm expected": modes say writable at once, writes fail for so long, ms (measured: 3 to 4 s).</summary>
    public int SynchronisingMs { get; init; } = 3000;

    /// <summary>How long <c>qm</c> and <c>vzdump</c> take to load before they do anything, ms (measured: 800).</summary>
    public int LoadMs { get; init; }

    /// <summary>The path of <c>zfs</c>. Without it, drives on a <c>zfspool</c> storage are ignored and no job runs.</summary>
    public string? Zfs { get; init; }

    /// <summary>Where QEMU finds a ZFS volume by its name: a folder, or the URL of an NBD server.</summary>
    public string ZfsVolumes { get; init; } = "";

    /// <summary>No new ZFS volume gets more bytes than this. The NBD server must then show it with its whole size.</summary>
    public long ZfsVolumeLimit { get; init; } = long.MaxValue;

    /// <summary>How often the scheduler looks at the replication jobs, ms.</summary>
    public int SchedulerMs { get; init; } = 60_000;

    /// <summary>Its <c>/var/lib/pve-manager/pve-replication-state.json</c>.</summary>
    public string ReplicationState => Path.Combine(Store, "lib", Name, "pve-manager", "pve-replication-state.json");

    /// <summary>While this file exists, a run waits at that step, and writes the same name with <c>.reached</c>.</summary>
    /// <param name="step"><c>before VOLUME</c>, or <c>within VOLUME</c> when half of its stream is sent.</param>
    public string ReplicationHold(string step) => Path.Combine(Store, $"hold {step}");

    /// <summary>The logs of its tasks: <c>/var/log/pve/tasks</c>.</summary>
    public string TaskLogs => Path.Combine(Run, "tasks");

    /// <summary>While this file exists, no backup finishes.</summary>
    public string BackupsLast => Path.Combine(Store, "backups-last");

    /// <summary>Folder of the hook scripts: <c>hookscript: local:snippets/FILE</c>.</summary>
    public string Snippets { get; init; } = "/var/lib/vz/snippets";

    /// <summary>What was asked of the stand-in that it does not know from the real one: a line each.</summary>
    public string Refused => Path.Combine(Store, "refused");

    /// <summary>The cluster's files as they lie on the disk.</summary>
    internal string Tree => Path.Combine(Store, "tree");

    /// <summary>Where each node says that it lives.</summary>
    internal string Ring => Path.Combine(Store, "ring");

    /// <summary>Reads what <see cref="Install"/> wrote.</summary>
    internal static StandInNode Read(string file) => JsonSerializer.Deserialize<StandInNode>(File.ReadAllText(file))!;

    /// <summary>The file of a VM's configuration, as the cluster's files have it.</summary>
    public string ConfigurationOf(string id, string node, string kind = "qemu-server") =>
        Path.Combine(Tree, "nodes", node, kind, $"{id}.conf");

    /// <summary>The file that says on which node a guest last booted, and the number of that boot.</summary>
    public string LastBootOf(string id) => Path.Combine(Store, $"{id}.boot");

    /// <summary>A file with further arguments of a VM's QEMU, one on each line, or with further settings of a container's LXC.</summary>
    public string ArgumentsOf(string id) => Path.Combine(Store, $"{id}.arguments");

    /// <summary>The archive of a VM's newest backup, for <c>qmrestore</c>.</summary>
    public string BackupOf(string id) => Path.Combine(Store, $"vzdump-qemu-{id}.vma");

    /// <summary>The numbers of the VMs that a node has.</summary>
    internal IEnumerable<string> VmsOf(string node, string kind = "qemu-server") =>
        Directory.GetFiles(Path.Combine(Tree, "nodes", node, kind), "*.conf").Select(f => Path.GetFileNameWithoutExtension(f));

    /// <summary>The numbers of its VMs and containers.</summary>
    internal IEnumerable<string> GuestsOf(string node) => Kinds.Keys.SelectMany(kind => VmsOf(node, kind));

    /// <summary>
    /// Writes the node's description, and its programs <c>qm</c>, <c>vzdump</c>, <c>qmrestore</c>, <c>api</c>, <c>pvecm</c>,
    /// <c>pct</c>, <c>pvesr</c>, <c>ha-manager</c>, <c>kvm</c> and <c>node</c> (which must run as long as the node) into a folder.
    /// </summary>
    /// <param name="folder">Takes them.</param>
    public void Install(string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var guests in Nodes.SelectMany(node => Kinds.Keys.Select(kind => Path.Combine(Tree, "nodes", node, kind))))
            Directory.CreateDirectory(guests);
        Directory.CreateDirectory(Ring);
        File.WriteAllText(Path.Combine(Tree, "corosync.conf"), Corosync());
        var description = Path.Combine(folder, "node.json");
        File.WriteAllText(description, JsonSerializer.Serialize(this));
        string[] programs =
        [
            "qm", "vzdump", "qmrestore", "api", "pvecm", "pvesr", "pvesm", "ha-manager", "node", "send-away", "on-node",
            "corosync-cmapctl", "corosync-quorumtool", "qdevice-unit", "ct-hand-over",
        ];
        var call = $"#!/bin/sh\nexec '{Programs.DotNet}' '{Programs.Self}' '{description}'";
        foreach (var program in programs) Programs.Write(Path.Combine(folder, program), $"{call} {program} \"$@\"\n");
        Programs.Write(Path.Combine(folder, "kvm"), Machines.Hardware.KvmScript(this));
        ContainerPrograms.Install(this, folder);
    }

    /// <summary>The file that lists its processors, as in <c>0-3</c>. A node without that file has enough.</summary>
    public string OnlineProcessors { get; init; } = "/sys/devices/system/cpu/online";

    /// <summary>While this file exists, the node has no KVM. Otherwise QEMU's emulation stands in for it.</summary>
    public string KvmMissing => Path.Combine(Ring, $"no-kvm.{Name}");

    /// <summary>While this file exists, the node's corosync is stopped.</summary>
    public string CorosyncStopped => Path.Combine(Ring, $"stopped.{Name}");

    /// <summary>While this file exists, the QDevice's server is dead.</summary>
    public string QDeviceDead => Path.Combine(Ring, "qdevice-dead");

    /// <summary>While this file exists, the node's corosync-qdevice is stopped.</summary>
    public string QDeviceDaemonStopped => Path.Combine(Ring, $"qdevice-stopped.{Name}");

    /// <summary>The parts of <c>corosync.conf</c> that say who has a vote.</summary>
    private string Corosync()
    {
        var nodes = Nodes.Select((name, i) =>
            $"  node {{\n    name: {name}\n    nodeid: {i + 1}\n    quorum_votes: 1\n{Rings(name)}  }}\n");
        var device = HasWitness ? "  device {\n    model: net\n    votes: 1\n  }\n" : "";
        return $"nodelist {{\n{string.Concat(nodes)}}}\n\nquorum {{\n{device}  provider: corosync_votequorum\n}}\n";

        string Rings(string name) => string.Concat(Links.GetValueOrDefault(name, []).Select((at, i) => $"    ring{i}_addr: {at}\n"));
    }

    /// <summary>Notes what the real one is not known to do like that.</summary>
    internal void Refuse(string what) => File.AppendAllText(Refused, what + "\n");

    /// <summary>Whether systemd has stopped a service of the node, which its unit notes in a file.</summary>
    internal bool IsStopped(string service) => File.Exists(Path.Combine(Run, $"{service}.stopped"));
}
