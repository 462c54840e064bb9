using System.Net;
using System.Text.RegularExpressions;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>
/// Finds an enabled firewall whose saved rules do not accept the other members. Open connections survive its start, so the fault may
/// show only at the next restart. Rules that drop are not looked at.
/// </summary>
public static partial class FirewallChecks
{
    /// <summary>The name of its findings.</summary>
    public const string Name = "firewall";

    private const string ClusterFile = "/etc/pve/firewall/cluster.fw", MigrationPorts = "49152:49215";

    private static readonly (string Protocol, int Port)[] Needed =
    [
        ("tcp", MemberAddress.EtcdPort), ("tcp", MemberAddress.EtcdPeerPort), ("tcp", MemberAddress.HeartbeatPort),
        ("udp", MemberAddress.HeartbeatPort),
    ];

    private static readonly string TcpPorts =
        $"{MemberAddress.EtcdPort},{MemberAddress.EtcdPeerPort},{MemberAddress.HeartbeatPort},{MemberAddress.JoinPort}";

    /// <summary>A fix has one line for each rule or command.</summary>
    internal static IEnumerable<FindingDto> Run(CheckedMachine machine)
    {
        // A member that was installed by hand may use other ports.
        List<IPAddress> peers = [.. machine.Peers.Where(p => p == MemberAddress.At(p.Name, p.Address)).Select(peer => peer.Address)];
        // Only heartbeats come from the addresses on further links.
        var linked = OnLinks(machine).Where(at => at.Member != machine.Name).Select(at => at.Address).ToList();
        var needs = peers.SelectMany(peer => Needed.Select(need => (need.Protocol, need.Port, From: peer)))
            .Concat(linked.Select(peer => (Protocol: "udp", Port: MemberAddress.HeartbeatPort, From: peer)));
        if (Blocks(Proxmox(machine))) yield return Finding($"Proxmox VE's firewall ({ClusterFile})", ForProxmox(machine));
        if (Blocks(Ufw(machine))) yield return Finding("ufw", ForUfw(machine, peers).Concat(linked.Select(UfwHeartbeats)));
        if (Blocks(Firewalld(machine))) yield return Finding("firewalld", ForFirewalld(machine, [.. peers, .. linked]));

        bool Blocks(List<FirewallRule>? rules) =>
            rules is not null && !needs.All(need => rules.Exists(rule => rule.Accepts(need.Protocol, need.Port, need.From)));

        FindingDto Finding(string firewall, IEnumerable<string> fix) =>
            machine.Serious(Name, $"{firewall} is enabled, and does not accept the other members", string.Join('\n', fix));
    }

    private static IEnumerable<(Core.MemberName Member, IPAddress Address)> OnLinks(CheckedMachine machine) =>
        machine.Config.Links.Values.Where(link => link.Addresses.ContainsKey(machine.Name))
            .SelectMany(link => link.Addresses.Select(at => (at.Key, IPAddress.Parse(at.Value))));

    private static string UfwHeartbeats(IPAddress peer) => $"ufw allow proto udp from {peer} to any port {MemberAddress.HeartbeatPort}";

    /// <summary>The accepting rules of Proxmox VE's firewall; null if it is off or accepts everything.</summary>
    private static List<FirewallRule>? Proxmox(CheckedMachine machine)
    {
        var (cluster, host) = (Sections(machine, ClusterFile), Sections(machine, "/etc/pve/local/host.fw"));
        if (Option(cluster, "enable") is null or "0" || Option(host, "enable") == "0") return null;
        if (Option(cluster, "policy_in") == "ACCEPT") return null;
        var rows = cluster["rules"].Concat(host["rules"]).SelectMany(row => row is ["GROUP", var group, ..] ? Group(group) : [row]);
        var names = new ProxmoxFirewallNames(cluster);
        return [.. rows.Where(row => row is ["IN", "ACCEPT", ..]).Select(row => Rule(row) with { SourceHas = names.Has })];

        IEnumerable<string[]> Group(string name) => cluster[$"group {name.ToLowerInvariant()}"];

        static string? Option(ILookup<string, string[]> file, string key) =>
            file["options"].Select(row => string.Concat(row).Split(':')).LastOrDefault(parts => parts[0] == key)?[^1];

        static FirewallRule Rule(string[] row) => new(After(row, "p") ?? After(row, "proto"), After(row, "dport"), After(row, "source"));

        static string? After(string[] row, string option) => row.SkipWhile(word => word.TrimStart('-') != option).ElementAtOrDefault(1);
    }

    private static ILookup<string, string[]> Sections(CheckedMachine machine, string path)
    {
        List<(string Section, string[] Row)> rows = [];
        var section = "";
        foreach (var line in machine.Read(path).Split('\n').Select(line => line.Split('#')[0].Trim()).Where(line => line.Length > 0))
        {
            var isHeader = line.StartsWith('[');
            if (isHeader) section = line.Trim('[', ']').ToLowerInvariant();
            // A header gives an empty row, so that an IP set without entries is known.
            rows.Add((section, isHeader ? [] : line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)));
        }

        return rows.ToLookup(row => row.Section, row => row.Row);
    }

    /// <summary>ufw keeps each rule as a comment: action, protocol, port, destination, source port, source, direction.</summary>
    private static List<FirewallRule>? Ufw(CheckedMachine machine)
    {
        if (!Sets(machine, "/etc/ufw/ufw.conf", "ENABLED=yes")) return null;
        if (Sets(machine, "/etc/default/ufw", "DEFAULT_INPUT_POLICY=ACCEPT")) return null;
        return
        [
            .. from row in machine.Rows("/etc/ufw/user.rules").Concat(machine.Rows("/etc/ufw/user6.rules"))
               where row is ["###", "tuple", "###", "allow" or "allow_log" or "allow_log-all", _, _, _, _, _, ..]
               where !row.Skip(9).Any(word => word.StartsWith("out", StringComparison.Ordinal))
               select new FirewallRule(row[4], row[5], row[8]),
        ];
    }

    /// <summary>Which zone applies to a peer is not worked out: a port that is open in any zone or own service counts.</summary>
    private static List<FirewallRule>? Firewalld(CheckedMachine machine)
    {
        if (!machine.List("/etc/systemd/system/multi-user.target.wants", "firewalld.service").Any()) return null;
        if (Sets(machine, "/etc/firewalld/firewalld.conf", "DefaultZone=trusted")) return null;
        List<FirewallRule> rules = [];
        foreach (var file in machine.List("/etc/firewalld/zones", "*.xml").Concat(machine.List("/etc/firewalld/services", "*.xml")))
        {
            var text = machine.Read(file).Replace('\'', '"');
            var acceptsAll = text.Contains("target=\"ACCEPT\"", StringComparison.Ordinal);
            foreach (Match element in Element().Matches(text))
            {
                if (element.Groups[1].Value == "port") rules.Add(new(Attribute(element, "protocol"), Attribute(element, "port"), null));
                else if (acceptsAll) rules.Add(new(null, null, Attribute(element, "address")));
            }
        }

        return rules;

        static string? Attribute(Match element, string name) => element.Value.Split($" {name}=\"").ElementAtOrDefault(1)?.Split('"')[0];
    }

    private static bool Sets(CheckedMachine machine, string file, string setting) =>
        machine.Rows(file).Any(row => string.Concat(row).Replace("\"", "").Equals(setting, StringComparison.OrdinalIgnoreCase));

    /// <summary>The file is the same on all nodes, so it names this member too.</summary>
    private static IEnumerable<string> ForProxmox(CheckedMachine machine)
    {
        var members = string.Join(',', machine.Peers.Select(peer => peer.Address).Append(machine.Address).OfType<IPAddress>());
        yield return $"add below [RULES] in {ClusterFile}:";
        yield return $"IN ACCEPT -source {members} -p tcp -dport {TcpPorts}";
        var linked = string.Concat(OnLinks(machine).Select(at => $",{at.Address}"));
        yield return $"IN ACCEPT -source {members}{linked} -p udp -dport {MemberAddress.HeartbeatPort}";
        if (machine.DashboardPort is { } port) yield return $"IN ACCEPT -p tcp -dport {port}";
    }

    private static IEnumerable<string> ForUfw(CheckedMachine machine, List<IPAddress> peers)
    {
        foreach (var peer in peers)
        {
            var names = machine.Peers.Where(other => other.Address.Equals(peer)).Select(other => other.Name).Append(machine.Name.Value);
            var migration = names.Any(name => machine.Config.Witnesses.Contains(new(name))) ? "" : $",{MigrationPorts}";
            yield return $"ufw allow proto tcp from {peer} to any port {TcpPorts}{migration}";
            yield return UfwHeartbeats(peer);
        }

        if (machine.DashboardPort is { } port) yield return $"ufw allow {port}/tcp";
    }

    private static IEnumerable<string> ForFirewalld(CheckedMachine machine, List<IPAddress> peers)
    {
        foreach (var peer in peers) yield return $"firewall-cmd --permanent --zone=trusted --add-source={peer}";
        if (machine.DashboardPort is { } port) yield return $"firewall-cmd --permanent --add-port={port}/tcp";
        yield return "firewall-cmd --reload";
    }

    [GeneratedRegex("<(port|source|interface) [^>]*>")]
    private static partial Regex Element();
}
