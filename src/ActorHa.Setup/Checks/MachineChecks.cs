using System.Net;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>What a check of one member's machine may look at.</summary>
/// <param name="Host">Its files.</param>
/// <param name="Name">The member.</param>
/// <param name="Config">The cluster's configuration.</param>
public sealed record CheckedMachine(Host Host, MemberName Name, ClusterConfig Config)
{
    /// <summary>The network interface of its heartbeats; null if that is not known.</summary>
    public string? Interface { get; init; }

    /// <summary>The address of its heartbeats; null if that is not known.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The port of its dashboard; null if other machines cannot reach one.</summary>
    public int? DashboardPort { get; init; }

    /// <summary>The other members.</summary>
    public IReadOnlyList<MemberAddress> Peers { get; init; } = [];

    /// <summary>The cluster is in observe mode.</summary>
    public bool IsObserving { get; init; }

    /// <summary>Its passwords; null if they are not known.</summary>
    public SecretStore? Secrets { get; init; }

    /// <summary>The hosts whose fence devices it has tried in vain.</summary>
    public IReadOnlyList<MemberName> Unfenced { get; init; } = [];

    /// <summary>It runs VMs.</summary>
    public bool IsHost => Config.Hosts.ContainsKey(Name);

    /// <summary>A member with what its settings say.</summary>
    public static CheckedMachine Of(Host host, MemberSettings settings, ClusterConfig config) => new(host, settings.Name, config)
    {
        Address = settings.Heartbeat.Listen.Address,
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

    internal FindingDto Serious(string check, string problem, string fix) => new(check, Name.Value, true, problem, fix);

    internal FindingDto Warning(string check, string problem, string fix) => new(check, Name.Value, false, problem, fix);
}

/// <summary>The checks of <c>actorha doctor</c> that each agent makes on its own machine. They only read files.</summary>
public static class MachineChecks
{
    private static readonly Func<CheckedMachine, IEnumerable<FindingDto>>[] OfHosts =
    [
        NetworkChecks.Bond, NetworkChecks.WitnessOnHost, HypervisorChecks.ProxmoxQuorum, HypervisorChecks.ProxmoxHa,
        HypervisorChecks.Autostart, NfsMounts, Memory, WatchdogChecks.Device, NetworkChecks.PathThroughGuest,
    ];

    /// <summary>Runs them all.</summary>
    public static IReadOnlyList<FindingDto> Run(CheckedMachine machine) =>
        [.. OfSetup(machine), .. machine.IsHost ? OfHosts.SelectMany(check => check(machine)) : []];

    /// <summary>Those that <c>init</c> and <c>join</c> run too.</summary>
    public static IReadOnlyList<FindingDto> OfSetup(CheckedMachine machine) =>
    [
        .. FirewallChecks.Run(machine), .. FenceChecks.Agents(machine), .. FenceChecks.Passwords(machine),
        .. machine.IsHost ? FenceChecks.Sleep(machine) : [],
    ];

    private static IEnumerable<FindingDto> NfsMounts(CheckedMachine machine)
    {
        foreach (var row in machine.Rows("/proc/mounts"))
        {
            if (row is not [_, var place, "nfs" or "nfs4", var text, ..]) continue;
            var options = text.Split(',');
            var users = machine.Config.Vms.Where(vm => vm.Value.Definition.Contains($"{place}/", StringComparison.Ordinal)).ToList();
            var holdsDisks = users.Count > 0 || place.StartsWith("/mnt/pve/", StringComparison.Ordinal);
            if (holdsDisks && options.Any(option => option is "soft" or "softerr"))
                yield return machine.Serious(
                    "storage", $"{place} is mounted soft, so a slow server gives guests write errors", $"mount {place} with hard");
            // Proxmox VE's QEMU takes no locks.
            if (users.Count > 0 && options.Contains("vers=3") && !options.Contains("nolock") && !options.Contains("local_lock=all"))
                yield return machine.Serious(
                    "storage-locks",
                    $"{place} is NFSv3 with locks: they may keep {users[0].Key} from failing over, and may also protect nothing",
                    $"mount {place} with nolock, or with vers=4");
        }
    }

    private static IEnumerable<FindingDto> Memory(CheckedMachine machine)
    {
        var row = machine.Rows("/proc/meminfo").FirstOrDefault(words => words is ["MemTotal:", _, "kB"]);
        var configured = machine.Config.Hosts[machine.Name].MemoryMb;
        if (row is not null && long.TryParse(row[1], out var kibibytes) && kibibytes / 1024 < configured)
            yield return machine.Serious(
                "memory",
                $"the configuration gives VMs {configured} MiB, and the machine has {kibibytes / 1024} MiB",
                $"lower cluster.hosts.{machine.Name}.memory, then actorha config apply FILE");
    }
}
