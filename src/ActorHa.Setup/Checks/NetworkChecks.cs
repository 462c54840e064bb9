using System.Globalization;
using System.Net;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>Checks of the network that carries the heartbeats.</summary>
internal static class NetworkChecks
{
    /// <summary>A bridge on a VLAN on a bond is three deep.</summary>
    private const int MaxLayers = 5;

    /// <summary>IEEE 802.1AX: a partner is given up after three missed frames, which come every 30 s or every second.</summary>
    private static readonly TimeSpan SlowLacp = TimeSpan.FromSeconds(90), FastLacp = TimeSpan.FromSeconds(3);

    /// <summary>
    /// A cable that fails without losing its carrier swallows heartbeats until LACP drops it. A second link bridges that time, unless it
    /// runs over the same bond.
    /// </summary>
    public static IEnumerable<FindingDto> Bond(CheckedMachine machine)
    {
        var further = LinkPlan.Of(machine.Config).LinksOf(machine.Name).Select(machine.LinkInterfaces.GetValueOrDefault).ToList();
        foreach (var (bond, isFast, option) in LacpBonds(machine, machine.Interface))
        {
            if (further.Exists(card => LacpBonds(machine, card).All(other => other.Name != bond))) continue;
            var (drop, limit) = (isFast ? FastLacp : SlowLacp, machine.Config.Timers.SuspectAfter);
            if (drop < limit) continue;
            var rate = isFast ? "" : $"set {option} for {bond} in /etc/network/interfaces and the same on the switch; ";
            yield return machine.Serious(
                "bond",
                $"the LACP bond {bond} needs up to {drop.TotalSeconds:0} s to drop a failed link, "
                + $"and a host is fenced after {Units.Print(limit)}",
                $"{rate}set cluster.timers.suspect-after to 5s or more, or add a link that does not use {bond} (docs/network.md)");
        }
    }

    /// <summary>A second link that is a VLAN on the first one's card or bond fails with it.</summary>
    public static IEnumerable<FindingDto> LinksOnOneCard(CheckedMachine machine)
    {
        foreach (var (link, card) in machine.LinkInterfaces)
        {
            if (Carriers(machine.Interface).Intersect(Carriers(card)).FirstOrDefault() is not { } common) continue;
            yield return machine.Warning(
                "links",
                $"the links {LinkConfig.Main} and {link} both run over {common}, so they fail together",
                $"give {link} a network card of its own (docs/network.md)");
        }

        IEnumerable<string> Carriers(string? card) =>
            LacpBonds(machine, card).Select(bond => bond.Name).Concat(Below(machine, card, MaxLayers));
    }

    /// <summary>A virtual router is down when its host is, just when the witness and the fence devices are needed.</summary>
    public static IEnumerable<FindingDto> PathThroughGuest(CheckedMachine machine)
    {
        var witnesses = machine.Peers.Where(peer => machine.Config.Witnesses.Contains(new(peer.Name)))
            .Select(peer => (peer.Name, Address: $"{peer.Address}"));
        var devices = machine.Config.Devices.Select(device => (Name: device.Key, Address: AddressOf(device.Value)));
        // One IPMI device or fence agent may serve all BMCs, and a host's plug is then the address. Other plugs are numbers or names.
        var plugs = machine.Config.Hosts.Values.SelectMany(host => host.Fencing).SelectMany(level => level.Plugs)
            .Where(plug => plug.Plug.Count('.') == 3)
            .Select(plug => (Name: $"{plug.Device} {plug.Plug}", Address: plug.Plug));
        foreach (var (name, address) in witnesses.Concat(devices).Concat(plugs))
        {
            if (GatewayTo(machine, address) is not { } gateway || machine.MacOf(gateway) is not { } mac) continue;
            if (machine.GuestWith(mac) is not { } router) continue;
            yield return machine.Serious(
                "path-through-guest",
                $"{name} is reached through the guest {router} ({gateway}): if its host fails, nothing can fail over",
                $"give this host an address in the network of {name}");
        }

        static string AddressOf(DeviceConfig device) =>
            device.Options.FirstOrDefault(option => option.Key is "address" or "option.ip" or "option.ipaddr").Value ?? "";
    }

    /// <summary>The witness's MAC address, as this host has learned it, is that of a guest here.</summary>
    public static IEnumerable<FindingDto> WitnessOnHost(CheckedMachine machine)
    {
        foreach (var witness in machine.Peers.Where(peer => machine.Config.Witnesses.Contains(new(peer.Name))))
        {
            if (machine.MacOf(witness.Address) is not { } mac) continue;
            if (machine.LocalGuestWith(mac) is { } guest)
                yield return machine.Serious(
                    "witness-on-host",
                    $"{witness.Name} is a guest of this host ({guest}): "
                    + $"losing {machine.Name} would lose two votes, and nothing would fail over",
                    $"move it to another machine: actorha member replace {witness.Name} ADDRESS, on a host");
        }
    }

    /// <summary>The witness's round trip to its farthest host.</summary>
    public static IEnumerable<FindingDto> Distance(CheckedMachine machine)
    {
        var roundTrip = machine.Config.Hosts.Keys.Select(machine.RoundTrips.GetValueOrDefault).DefaultIfEmpty().Max();
        var measured = $"its round trip to the hosts takes {Math.Ceiling(roundTrip.TotalMilliseconds):0} ms";
        if (roundTrip > WitnessDistance.Limit)
            yield return machine.Serious(
                "witness-distance",
                $"{measured}, and beyond {Units.Print(WitnessDistance.Limit)} a failover may be late or fail",
                $"move it to a nearer machine: actorha member replace {machine.Name} ADDRESS, on a host");
        var (timers, fitting) = (machine.Config.Timers, WitnessDistance.Fit(machine.Config.Timers, roundTrip));
        var changes = TimerKeys.All.Where(key => key.Get(fitting) != key.Get(timers))
            .Select(key => $"timers.{key.Key}={Units.Print(key.Get(fitting))}").ToList();
        if (changes.Count > 0)
            yield return machine.Warning(
                "witness-timers",
                $"{measured}, so a healthy host may be fenced before its answer arrives",
                $"on a host: actorha config set {string.Join(' ', changes)}");
    }

    /// <summary>IPv4 only. The columns are device, destination, gateway, flags, two counters, metric and mask.</summary>
    private static IPAddress? GatewayTo(CheckedMachine machine, string address)
    {
        if (!IPAddress.TryParse(address, out var target) || target.GetAddressBytes() is not { Length: 4 } bytes) return null;
        static uint Number(string hex) => uint.TryParse(hex, NumberStyles.HexNumber, null, out var number) ? number : 0;
        var route = machine.Rows("/proc/net/route").Skip(1)
            .Where(row => row.Length > 7 && (BitConverter.ToUInt32(bytes) & Number(row[7])) == Number(row[1]))
            .MaxBy(row => uint.PopCount(Number(row[7])));
        return route is null || Number(route[2]) == 0 ? null : new(BitConverter.GetBytes(Number(route[2])));
    }

    private static IEnumerable<(string Name, bool IsFast, string Option)> LacpBonds(CheckedMachine machine, string? top) =>
        KernelBonds(machine, top).Concat(OpenVSwitchBonds(machine, top));

    private static IEnumerable<(string Name, bool IsFast, string Option)> KernelBonds(CheckedMachine machine, string? top)
    {
        string Setting(string bond, string name) => machine.Read($"/sys/class/net/{bond}/bonding/{name}").Split(' ')[0];
        return Below(machine, top, MaxLayers).Distinct().Where(bond => Setting(bond, "mode") == "802.3ad")
            .Select(bond => (bond, Setting(bond, "lacp_rate") == "fast", "bond-lacp-rate 1"));
    }

    /// <summary>
    /// Reads Open vSwitch bonds from the network configuration, because sysfs does not show them. The heartbeats' interface is the bond's
    /// bridge, or a port of that bridge.
    /// </summary>
    private static IEnumerable<(string Name, bool IsFast, string Option)> OpenVSwitchBonds(CheckedMachine machine, string? top)
    {
        const string fast = "other_config:lacp-time=fast";
        List<(string Card, string[] Words)> lines = [];
        var card = "";
        foreach (var row in machine.List("/etc/network/interfaces.d", "*").Prepend("/etc/network/interfaces").SelectMany(machine.Rows))
        {
            if (row is ["iface", var name, ..]) card = name;
            else lines.Add((card, row));
        }

        string[] Of(string? name, string key) =>
            [.. lines.Where(l => l.Card == name && l.Words.FirstOrDefault() == key).SelectMany(l => l.Words)];
        var bridge = Of(top, "ovs_bridge").LastOrDefault() ?? top;
        return lines.Select(line => line.Card).Distinct()
            .Where(bond => Of(bond, "ovs_bridge").Contains(bridge))
            .Where(bond => Of(bond, "ovs_options").Any(o => o is "lacp=active" or "lacp=passive"))
            .Select(bond => (bond, Of(bond, "ovs_options").Contains(fast), fast));
    }

    private static IEnumerable<string> Below(CheckedMachine machine, string? name, int layers)
    {
        if (name is null || layers == 0) return [];
        var lower = machine.List($"/sys/class/net/{name}", "lower_*").Select(path => Path.GetFileName(path)["lower_".Length..]);
        return lower.SelectMany(next => Below(machine, next, layers - 1)).Prepend(name);
    }
}
