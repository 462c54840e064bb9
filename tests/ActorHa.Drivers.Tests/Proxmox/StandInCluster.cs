using System.Diagnostics;
using System.Globalization;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Hooks;
using ActorHa.Lab;
using ActorHa.Ports;
using ActorHa.ProxmoxStandIn;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>
/// Hosts of a Proxmox VE cluster on this machine, played by the stand-in. They share the process table: a VM runs on one after it has ended
/// on another.
/// </summary>
internal sealed class StandInCluster : IAsyncDisposable
{
    /// <summary>What its tests need.</summary>
    public const string Programs = "qemu-system-x86_64 bash umount /dev/fuse";

    private readonly Dictionary<string, Process> _nodes = [];
    private readonly List<HostHypervisor> _agents = [];
    private readonly List<VmName> _vms = [];
    private readonly List<string> _said = [];
    private readonly bool _hasWitness;
    private readonly HashSet<string> _containers = [];
    private readonly ControlGroup _groups = ControlGroup.Of($"lxc-{Guid.NewGuid():n}");

    public StandInCluster(bool hasWitness = true, params string[] nodes)
    {
        _hasWitness = hasWitness;
        Names = nodes.Length == 0 ? ["hosta", "hostb"] : nodes;
        foreach (var name in Names) NodeOf(name).Install(BinOf(name));
        foreach (var name in Names) Begin(name);
    }

    public string Dir { get; } = Directory.CreateTempSubdirectory("ah-pve-").FullName;

    public IReadOnlyList<string> Names { get; }

    /// <summary>Answers the agents in place of <c>systemctl is-system-running</c>.</summary>
    public Func<bool> IsShuttingDown { get; set; } = () => false;

    /// <summary>What the agents have said beside their answers.</summary>
    public string Said
    {
        get
        {
            lock (_said) return string.Join('\n', _said);
        }
    }

    public StandInNode NodeOf(string name) =>
        new(name, Names, Path.Combine(Dir, "store"), Path.Combine(Dir, name, "pve"), Path.Combine(Dir, name, "run"))
        {
            HasWitness = _hasWitness,
            StandstillMs = 2000,
            SynchronisingMs = 500,
            Snippets = Dir,
            OnlineProcessors = Path.Combine(Dir, name, "sys/devices/system/cpu/online"),
            LxcPath = Path.Combine(Dir, name, "lxc"),
            ControlGroups = _groups.Child(name).Path,
        };

    /// <summary>A VM that does nothing, configured on a node; the number is nobody else's on this machine.</summary>
    public (VmName Vm, string Id) Add(string node, params string[] lines)
    {
        var vm = new VmName($"t{Guid.NewGuid().ToString("n")[..10]}");
        var id = Random.Shared.Next(100_000, 999_999_999).ToString(CultureInfo.InvariantCulture);
        _vms.Add(vm);
        // It stands still, unless it is told what to do.
        string[] arguments = lines.Any(l => l.StartsWith("args: ", StringComparison.Ordinal)) ? [] : ["args: -S"];
        File.WriteAllLines(NodeOf(node).ConfigurationOf(id, node), [$"name: {vm}", "memory: 96", .. arguments, .. lines]);
        return (vm, id);
    }

    /// <summary>A container whose root is a folder on shared storage, unless the lines name another.</summary>
    public (VmName Vm, string Id) AddContainer(string node, params string[] lines)
    {
        var (vm, id) = (new VmName($"t{Guid.NewGuid().ToString("n")[..10]}"), $"{Random.Shared.Next(100_000, 999_999_999)}");
        _vms.Add(vm);
        _containers.Add(id);
        foreach (var name in Names) _groups.Child(name).Create();
        Write("storage.cfg", $"dir: nas\n\tpath {Dir}\n\tshared 1\n");
        ContainerPrograms.MakeRoot(BinOf(node), RootOf(id));
        string[] settings = [.. lines, $"hostname: {vm}", "memory: 16", $"rootfs: nas:{id}/subvol-{id}-disk-0.subvol"];
        File.WriteAllLines(NodeOf(node).ConfigurationOf(id, node, "lxc"), settings.DistinctBy(line => line.Split(':')[0]));
        return (vm, id);
    }

    /// <summary>That folder.</summary>
    public string RootOf(string id) => Path.Combine(Dir, "images", id, $"subvol-{id}-disk-0.subvol");

    /// <summary>An agent on a node, which knows these VMs, and of these hosts that they are proven off.</summary>
    public HostHypervisor Agent(
        string name, IEnumerable<(VmName Vm, string Id)> vms, string? off = null, double patience = 20, bool isCurrent = true)
    {
        var options = new HypervisorOptions
        {
            Qemu = new QemuOptions { Host = MemberOf(name), RuntimeDirectory = Path.Combine(Dir, name, "vms"), UseScopes = false },
            Proxmox = OptionsOf(name) with { CallTimeout = TimeSpan.FromSeconds(patience), WriteTimeout = TimeSpan.FromSeconds(patience) },
            IsShuttingDown = () => IsShuttingDown(),
            Log = what =>
            {
                lock (_said) _said.Add(what);
            },
        };
        var agent = new HostHypervisor(options, BackendRegistry.Make(options), Bench.Kernel);
        Prove(agent, off);
        agent.Know(vms.ToDictionary(vm => vm.Vm, vm => new VmDefinition(_containers.Contains(vm.Id) ? "proxmox-lxc" : "proxmox", vm.Id)));
        if (isCurrent) agent.Confirm(true);
        _agents.Add(agent);
        return agent;
    }

    public ProxmoxOptions OptionsOf(string name) => new()
    {
        Directory = NodeOf(name).Mount,
        Qm = Path.Combine(BinOf(name), "qm"),
        Pvecm = Path.Combine(BinOf(name), "pvecm"),
        RuntimeDirectory = NodeOf(name).Run,
        TaskLogs = NodeOf(name).TaskLogs,
        HostRoot = Path.Combine(Dir, name),
        LxcPath = NodeOf(name).LxcPath,
        ControlGroups = NodeOf(name).ControlGroups,
        Systemctl = Path.Combine(BinOf(name), "systemctl"),
        FirewallCycle = TimeSpan.FromSeconds(2),
    };

    public void Prove(HostHypervisor agent, string? off) => agent.Know(Names.ToDictionary(MemberOf, n => n == off));

    /// <summary>What a node is called as a member.</summary>
    public static MemberName MemberOf(string node) => new(node.ToLowerInvariant());

    /// <summary>The node's power is gone, and with it all that keeps it in the cluster.</summary>
    public void CutPower(string name)
    {
        _nodes[name].Kill(entireProcessTree: true);
        _nodes[name].WaitForExit();
    }

    /// <summary>The node's cluster file system does not answer for this long.</summary>
    public async Task StallFilesAsync(string name, Func<Task> meanwhile)
    {
        const int sigCont = 18, sigStop = 19;
        Assert.Equal(0, LinuxNative.Kill(_nodes[name].Id, sigStop));
        try
        {
            await meanwhile();
        }
        finally
        {
            Assert.Equal(0, LinuxNative.Kill(_nodes[name].Id, sigCont));
        }
    }

    /// <summary>It boots; what its last life had in memory is gone.</summary>
    public void GivePower(string name)
    {
        Directory.Delete(NodeOf(name).Run, recursive: true);
        Begin(name);
    }

    /// <summary>A program for <c>hookscript: local:snippets/NAME</c>.</summary>
    public void Hook(string name, string text)
    {
        var file = Path.Combine(Dir, name);
        File.WriteAllText(file, $"#!/bin/sh\n{text}\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    /// <summary>Installs ActorHa's hook as <c>local:snippets/actorha-hook</c>, for one VM of a node.</summary>
    /// <param name="node">Whose permits it reads.</param>
    /// <param name="vm">The managed VM.</param>
    /// <param name="actorha">A shell script in the place of the command that asks the agent.</param>
    public void OwnHook(string node, (VmName Vm, string Id) vm, string actorha = "exit 0")
    {
        var list = Path.Combine(Dir, "list");
        new ManagedVmList(list).Write([new ManagedVm("proxmox", vm.Id, vm.Vm.Value, "", node)], _ => true);
        var permits = Path.Combine(Dir, node, "vms", StartPermits.Folder);
        Hook("actorha-hook", HookScript.Text(new HookSettings("proxmox", list, permits, "/nowhere", ["sh", "-c", actorha, "actorha"])));
    }

    /// <summary>What the driver makes of the start that this call asks ActorHa's hook about. The start is then refused.</summary>
    public async Task<RequestStart> IdentifyAsync(HostHypervisor agent, string node, (VmName Vm, string Id) vm, params string[] call)
    {
        var asked = Path.Combine(Dir, "asked");
        OwnHook(node, vm, $"echo $7 $8 > {asked}.new; mv {asked}.new {asked}; while [ -e {asked} ]; do sleep 0.05; done; exit 1");
        var start = Task.Run(() => Call(node, call[0], call[1..]));
        try
        {
            await Bench.UntilAsync(() => File.Exists(asked));
            var words = File.ReadAllText(asked).Split(' ');
            return agent.Identify(vm.Vm, new HookCall("proxmox", words[0], int.Parse(words[1], CultureInfo.InvariantCulture), ""));
        }
        finally
        {
            File.Delete(asked);
            await start;
        }
    }

    /// <summary>A VM's configuration.</summary>
    public string ConfigurationOf(string node, string id) => File.ReadAllText(NodeOf(node).ConfigurationOf(id, node));

    /// <summary>Calls a program that must succeed.</summary>
    public void Do(string node, string program, params string[] words)
    {
        var (code, said) = Call(node, program, words);
        Assert.True(code == 0, said);
    }

    /// <summary>Writes one of the cluster's files, such as <c>storage.cfg</c>.</summary>
    public void Write(string name, string text)
    {
        var file = Path.Combine(Dir, "store", "tree", name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }

    /// <summary>Sets the lock in a VM's configuration, or removes it.</summary>
    public void Lock(string node, string id, string? held)
    {
        var file = NodeOf(node).ConfigurationOf(id, node);
        var others = File.ReadAllLines(file).Where(l => !l.StartsWith("lock: ", StringComparison.Ordinal));
        File.WriteAllLines($"{file}.new", held is null ? others : others.Prepend($"lock: {held}"));
        File.Move($"{file}.new", file, overwrite: true);
    }

    /// <summary>Waits until a node has noticed that it has no quorum.</summary>
    public Task QuorumLostAsync(string node) =>
        Bench.UntilAsync(() => Call(node, "pvecm", "status").Said.EndsWith("No", StringComparison.Ordinal));

    /// <summary>Moves a configuration from one node to another, as people do.</summary>
    public void Move(string id, string from, string to)
    {
        string PathOf(string node) => Path.Combine(NodeOf(to).Mount, "nodes", node, "qemu-server", $"{id}.conf");
        File.Move(PathOf(from), PathOf(to));
    }

    /// <summary>Calls a program of a node as a person there does.</summary>
    public (int Code, string Said) Call(string node, string program, params string[] words)
    {
        var start = new ProcessStartInfo(Path.Combine(BinOf(node), program), words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var call = Process.Start(start)!;
        var said = call.StandardError.ReadToEnd() + call.StandardOutput.ReadToEnd();
        call.WaitForExit();
        return (call.ExitCode, said.Trim());
    }

    public bool StandsOn(string node, string id) => File.Exists(NodeOf(node).ConfigurationOf(id, node));

    private bool IsDeleted()
    {
        try
        {
            Directory.Delete(Dir, recursive: true);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private string BinOf(string node) => Path.Combine(Dir, node, "bin");

    private void Begin(string name)
    {
        _nodes[name] = Process.Start(Path.Combine(BinOf(name), "node"));
        var list = Path.Combine(NodeOf(name).Mount, ".vmlist");
        Assert.True(SpinWait.SpinUntil(() => File.Exists(list), TimeSpan.FromSeconds(30)), $"{name} does not come up");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var agent in _agents)
        {
            foreach (var vm in _vms) await agent.StopAsync(vm, TimeSpan.Zero, CancellationToken.None);
            await agent.DisposeAsync();
        }
        _groups.Kill();
        _groups.Remove();
        foreach (var (name, node) in _nodes)
        {
            if (!node.HasExited) node.Kill(entireProcessTree: true);
            await node.WaitForExitAsync();
            node.Dispose();
            using var unmount = Process.Start("umount", ["--lazy", NodeOf(name).Mount]);
            await unmount.WaitForExitAsync();
        }
        var refused = NodeOf(Names[0]).Refused;
        var unknown = File.Exists(refused) ? File.ReadAllText(refused) : "";
        // A last call of qm may still look whether its VM has ended.
        await Bench.UntilAsync(IsDeleted);
        Assert.Equal("", unknown);
    }
}
