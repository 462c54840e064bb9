using System.Runtime.InteropServices;
using ActorHa.ProxmoxStandIn;
using ActorHa.ProxmoxStandIn.ClusterFileSystem;
using ActorHa.ProxmoxStandIn.Machines;
using ActorHa.ProxmoxStandIn.Replication;

// proxmox-stand-in NODE.json PROGRAM WORDS…: one of Proxmox VE's programs, as far as ActorHa calls it.
var node = StandInNode.Read(args[0]);
string[] words = args[2..];
if (args[1] is "qm" or "vzdump" or "qmrestore") Thread.Sleep(node.LoadMs);
try
{
    return args[1] switch
    {
        "qm" => new Qm(node, new Tasks(node)).Run(words),
        "pct" => ContainerPrograms.Call("pct", words),
        "vzdump" when IsContainer(words[0]) => ContainerPrograms.Call("ct-api", ["root@pam", "vzdump", .. words]),
        "api" when words is [_, _, var id, ..] && IsContainer(id) => ContainerPrograms.Call("ct-api", words),
        "ct-hand-over" => MigratingDisks.HandOverContainer(node, words[0], words[1]),
        "on-node" => Ssh.Run(node with { Name = words[0] }, words[1..]) is { Code: not 0 } end ? throw new PveException(end.Said) : 0,
        "vzdump" => new Backups(node).Begin(words, new Tasks(node)),
        "qmrestore" => new Creating(node, new Tasks(node)).BeginRestore(words),
        // api USER COMMAND …: pvedaemon, which the web interface calls. It is loaded already, and no qm is above its tasks.
        "api" => new Qm(node, new Tasks(node, words[0])).Run(words[1..]),
        // For tests: the guest powers itself off, without a task.
        "power-button" => new Machine(node, words[0]).Ask("system_powerdown") is null ? 1 : 0,
        // For tests: what a migration leaves on its source if its task is killed after the copy.
        "send-away" => SendAway(node, words[0]),
        "task" => new Tasks(node).Work(words),
        "pvesr" => new Pvesr(node).Run(words),
        "pvesm" when words is ["path", var volume] => new FolderStorage(node).PrintPath(volume),
        "pvesm" => new Receiving(node).Import(words),
        "pvecm" => Cluster.Pvecm(node, words),
        "corosync-cmapctl" => new CorosyncTools(node).Cmapctl(words),
        "corosync-quorumtool" => new CorosyncTools(node).Quorumtool(words),
        "qdevice-unit" => new CorosyncTools(node).DeviceUnit(words),
        "ha-manager" => Cluster.HaManager(node, words),
        "node" => Serve(node),
        _ => throw new PveException($"unknown program {args[1]}"),
    };
}
catch (PveException e)
{
    await Console.Error.WriteLineAsync(e.Message);
    return e.Code;
}

bool IsContainer(string id) => File.Exists(node.ConfigurationOf(id, node.Name, "lxc"));

static int SendAway(StandInNode node, string id)
{
    new Machine(node, id).Save(Path.Combine(node.Store, "sent"));
    return 0;
}

// All that runs on a node for as long as it has power: corosync, pmxcfs, qmeventd, sshd, pvescheduler; and pve-guests, once at boot.
static int Serve(StandInNode node)
{
    var ring = new Ring(node);
    ring.Join();
    var fd = Kernel.Mount(node.Mount);
    using var end = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Kernel.Unmount(node.Mount));
    Directory.CreateDirectory(node.Run);
    new Thread(new Events(node).Listen) { IsBackground = true }.Start();
    new Thread(() => new Tasks(node).StartAll(ring)) { IsBackground = true }.Start();
    new Thread(() => Ssh.Serve(node)) { IsBackground = true }.Start();
    if (node.Zfs is not null) new Thread(new Pvesr(node).Schedule) { IsBackground = true }.Start();
    new Server(new ClusterTree(node, ring)).Serve(fd);
    return 0;
}
