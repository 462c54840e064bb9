using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>Checks of the network that carries the heartbeats.</summary>
internal static class NetworkChecks
{
    /// <summary>A bridge on a VLAN on a bond is three deep.</summary>
    private const int MostLayers = 5;

    /// <summary>IEEE 802.1AX: a partner is given up after three missed frames, which come every 30 s or every second.</summary>
    private static readonly TimeSpan SlowLacp = TimeSpan.FromSeconds(90), FastLacp = TimeSpan.FromSeconds(3);

    /// <summary>A link that fails without losing its carrier swallows heartbeats until LACP drops it.</summary>
    public static IEnumerable<FindingDto> Bond(CheckedMachine machine)
    {
        foreach (var bond in Below(machine, machine.Interface, MostLayers).Distinct())
        {
            string Setting(string name) => machine.Read($"/sys/class/net/{bond}/bonding/{name}").Split(' ')[0];
            if (Setting("mode") != "802.3ad") continue;
            var isFast = Setting("lacp_rate") == "fast";
            var (drop, limit) = (isFast ? FastLacp : SlowLacp, machine.Config.Timers.SuspectAfter);
            if (drop < limit) continue;
            var rate = isFast ? "" : $"set bond-lacp-rate 1 for {bond} in /etc/network/interfaces and the same on the switch; ";
            yield return machine.Serious(
                "bond",
                $"the LACP bond {bond} needs up to {drop.TotalSeconds:0} s to drop a failed link, "
                + $"and a host is fenced after {Units.Print(limit)}",
                $"{rate}set cluster.timers.suspect-after to 5s or more");
        }
    }

    /// <summary>The witness's MAC address, as this host has learned it, is that of a guest here.</summary>
    public static IEnumerable<FindingDto> WitnessOnHost(CheckedMachine machine)
    {
        foreach (var witness in machine.Peers.Where(peer => machine.Config.Witnesses.Contains(new(peer.Name))))
        {
            var row =
                machine.Rows("/proc/net/arp").FirstOrDefault(words => words is [var ip, _, not "0x0", _, ..] && ip == $"{witness.Address}");
            if (row is null) continue;
            string[] folders = ["/etc/pve/local/qemu-server", "/etc/pve/local/lxc", "/etc/libvirt/qemu"];
            var files = folders.SelectMany(folder => machine.List(folder, "*"));
            if (files.FirstOrDefault(file => machine.Read(file).Contains(row[3], StringComparison.OrdinalIgnoreCase)) is { } guest)
                yield return machine.Serious(
                    "witness-on-host",
                    $"{witness.Name} is a guest of this host ({guest}): "
                    + $"losing {machine.Name} would lose two votes, and nothing would fail over",
                    $"move it to another machine: actorha member replace {witness.Name} ADDRESS");
        }
    }

    private static IEnumerable<string> Below(CheckedMachine machine, string? name, int layers)
    {
        if (name is null || layers == 0) return [];
        var lower = machine.List($"/sys/class/net/{name}", "lower_*").Select(path => Path.GetFileName(path)["lower_".Length..]);
        return lower.SelectMany(next => Below(machine, next, layers - 1)).Prepend(name);
    }
}
