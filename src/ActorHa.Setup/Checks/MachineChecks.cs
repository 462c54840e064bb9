using System.Net;
using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>The input of the checks of one member's machine.</summary>
/// <param name="Host">The machine's files.</param>
/// <param name="Name">The member.</param>
/// <param name="Config">The cluster's configuration.</param>
public sealed record CheckedMachine(LocalMachine Host, MemberName Name, ClusterConfig Config)
{
    /// <summary>The network interface of its heartbeats; null if that is not known.</summary>
    public string? Interface { get; init; }

    /// <summary>The network interface of each further link, as far as that is known.</summary>
    public IReadOnlyDictionary<string, string> LinkInterfaces { get; init; } = new Dictionary<string, string>();

    /// <summary>The folders of etcd's data and of the agent's state.</summary>
    public IReadOnlyList<string> DataFolders { get; init; } = ["/var/lib/actorha-etcd/data"];

    /// <summary>The address of its heartbeats; null if that is not known.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The port of its dashboard; null if other machines cannot reach one.</summary>
    public int? DashboardPort { get; init; }

    /// <summary>The other members.</summary>
    public IReadOnlyList<MemberAddress> Peers { get; init; } = [];

    /// <summary>The network's round trip to each member, as far as that is known.</summary>
    public IReadOnlyDictionary<MemberName, TimeSpan> RoundTrips { get; init; } = new Dictionary<MemberName, TimeSpan>();

    /// <summary>The cluster is in observe mode.</summary>
    public bool IsObserving { get; init; }

    /// <summary>The member's passwords; null if they are not known.</summary>
    public SecretStore? Secrets { get; init; }

    /// <summary>The hosts whose fence devices it has tried in vain.</summary>
    public IReadOnlyList<MemberName> Unfenced { get; init; } = [];

    /// <summary>Whether the member runs VMs.</summary>
    public bool IsHost => Config.Hosts.ContainsKey(Name);

    /// <summary>A member with what its settings say.</summary>
    public static CheckedMachine Of(LocalMachine host, MemberSettings settings, ClusterConfig config) => new(host, settings.Name, config)
    {
        Address = settings.Heartbeat.Listen.Address,
        DataFolders = [settings.Etcd.DataDir, settings.StateDir],
        DashboardPort = settings.Dashboard is { Listen: var at } && !IPAddress.IsLoopback(at.Address) ? at.Port : null,
        Peers = [.. MemberAddress.AllOf(settings).Skip(1)],
    };

    /// <summary>The text of a file; empty if it cannot be read.</summary>
    internal string Read(string path)
    {
        try
        {
            return File.Exists(Host.At(path)) ? File.ReadAllText(Host.At(path)) : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>The words of each line of a file.</summary>
    internal IEnumerable<string[]> Rows(string path) =>
        Read(path).Split('\n').Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    /// <summary>The paths in a folder; none if it is missing.</summary>
    internal IEnumerable<string> List(string folder, string pattern) => Directory.Exists(Host.At(folder))
        ? Directory.GetFileSystemEntries(Host.At(folder), pattern).Select(path => $"{folder}/{Path.GetFileName(path)}").Order()
        : [];

    /// <summary>The text that defines a managed VM, with its file on any node of Proxmox VE.</summary>
    internal string DefinitionOf(VmConfig vm) => ProxmoxGuestKind.Of(vm.Driver) is { } kind
        ? string.Concat(List("/etc/pve/nodes", "*").Select(node => Read($"{node}/{kind.Folder}/{vm.Definition}.conf")))
        : vm.Definition;

    /// <summary>The MAC address that it has learned for a neighbour; null = none.</summary>
    internal string? MacOf(IPAddress address) =>
        Rows("/proc/net/arp").FirstOrDefault(words => words is [var ip, _, not "0x0", _, ..] && ip == $"{address}")?[3];

    /// <summary>The guest that has a MAC address: a managed one, any on a node of Proxmox VE, or any of this host. Null = none.</summary>
    internal string? GuestWith(string mac)
    {
        var managed = Config.Vms.Where(vm => HasMac(DefinitionOf(vm.Value))).Select(vm => vm.Key.Value);
        var onNodes =
            from node in List("/etc/pve/nodes", "*")
            from kind in ProxmoxGuestKind.All
            from file in List($"{node}/{kind.Folder}", "*.conf")
            where HasMac(Read(file))
            select $"{Path.GetFileNameWithoutExtension(file)} on {Path.GetFileName(node)}";
        return managed.Concat(onNodes).FirstOrDefault() ?? LocalGuestWith(mac);

        bool HasMac(string definition) => definition.Contains(mac, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The file of this host's guest that has a MAC address, whether it is managed or not; null = none.</summary>
    internal string? LocalGuestWith(string mac)
    {
        string[] folders = ["/etc/pve/local/qemu-server", "/etc/pve/local/lxc", "/etc/libvirt/qemu"];
        var files = folders.SelectMany(folder => List(folder, "*"));
        return files.FirstOrDefault(file => Read(file).Contains(mac, StringComparison.OrdinalIgnoreCase));
    }

    internal FindingDto Serious(string check, string problem, string fix) => new(check, Name.Value, true, problem, fix);

    internal FindingDto Warning(string check, string problem, string fix) => new(check, Name.Value, false, problem, fix);
}

/// <summary>The checks of <c>actorha doctor</c> that each agent makes on its own machine. They only read files.</summary>
public static class MachineChecks
{
    private static readonly Func<CheckedMachine, IEnumerable<FindingDto>>[] OfHosts =
    [
        NetworkChecks.Bond, NetworkChecks.WitnessOnHost, HypervisorChecks.ProxmoxQuorum, HypervisorChecks.ProxmoxHa,
        HypervisorChecks.Autostart, StorageChecks.NfsMounts, StorageChecks.ServerIsGuest, MemoryChecks.HostSize, WatchdogChecks.Device,
        NetworkChecks.PathThroughGuest, NetworkChecks.LinksOnOneCard, HypervisorChecks.Hookscripts,
    ];

    /// <summary>Runs all checks.</summary>
    public static IReadOnlyList<FindingDto> Run(CheckedMachine machine) =>
        [.. OfSetup(machine), .. machine.IsHost ? OfHosts.SelectMany(check => check(machine)) : NetworkChecks.Distance(machine)];

    /// <summary>Runs the checks that <c>init</c> and <c>join</c> also use.</summary>
    public static IReadOnlyList<FindingDto> OfSetup(CheckedMachine machine) =>
    [
        .. FirewallChecks.Run(machine), .. FenceChecks.Agents(machine), .. FenceChecks.Passwords(machine),
        .. machine.IsHost ? FenceChecks.Sleep(machine) : [], .. FenceChecks.Battery(machine), .. StorageChecks.DataInMemory(machine),
    ];
}
