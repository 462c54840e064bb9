using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>
/// The bridges of the managed guests. A bridge comes up without its port if the network card has got another name. One that has no port
/// on any host is meant to be internal, so only a comparison of the hosts shows the fault.
/// </summary>
public static class GuestBridges
{
    /// <summary>How the hypervisors name the ports of their guests.</summary>
    private static readonly string[] GuestPorts = ["tap", "vnet", "veth", "fwpr"];

    /// <summary>For each such bridge of this machine, whether it has a port that leads out of it.</summary>
    public static Dictionary<string, bool> Of(CheckedMachine machine)
    {
        var bridges = machine.List("/sys/class/net", "*").Where(card => Directory.Exists(machine.Host.At($"{card}/brif"))).ToList();
        if (!machine.IsHost || bridges.Count == 0) return [];
        var words = machine.Config.Vms.Values.SelectMany(vm => machine.DefinitionOf(vm).Split([.. "=,'\" \r\n"])).ToHashSet();
        return bridges.Where(bridge => words.Contains(Path.GetFileName(bridge))).ToDictionary(bridge => Path.GetFileName(bridge), HasPort);

        bool HasPort(string bridge) => machine.List($"{bridge}/brif", "*")
            .Any(port => !GuestPorts.Any(prefix => Path.GetFileName(port).StartsWith(prefix, StringComparison.Ordinal)));
    }

    /// <summary>A finding for each host whose bridge has no port, although that of another host has one.</summary>
    public static IEnumerable<FindingDto> Compare(IReadOnlyList<(string Name, OwnWordDto Report)> members) =>
        from member in members
        from bridge in member.Report.Bridges?.Where(bridge => !bridge.Value) ?? []
        from other in members.Where(other => other.Report.Bridges?.GetValueOrDefault(bridge.Key) == true).Take(1)
        select new FindingDto(
            "bridge",
            member.Name,
            IsSerious: true,
            $"its bridge {bridge.Key} has no port, but that of {other.Name} has one: guests on {member.Name} cannot be reached through it",
            $"compare the ports of {bridge.Key} in /etc/network/interfaces with ip link; a network card may have another name now");
}
