using System.Net;

namespace ActorHa.Setup.Checks;

/// <summary>The aliases and IP sets of Proxmox VE's <c>cluster.fw</c>, as pve-firewall resolves them.</summary>
/// <param name="sections">The file's rows, by the lowercase header of their section.</param>
internal sealed class ProxmoxFirewallNames(ILookup<string, string[]> sections)
{
    private readonly ILookup<string, string> _aliases =
        sections["aliases"].Where(row => row.Length == 2).ToLookup(row => row[0], row => row[1], StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a rule's source has an address; null if the file does not say, as for a set of the SDN.</summary>
    public bool? Has(string source, IPAddress address) =>
        source.StartsWith('+') ? SetHas(Unscoped(source[1..]).ToLowerInvariant(), address) : FirewallRule.Covers(Resolve(source), address);

    /// <summary>The entry with the longest prefix decides. One that begins with <c>!</c> is an exception.</summary>
    private bool? SetHas(string name, IPAddress address)
    {
        if (!sections.Contains($"ipset {name}")) return null;
        var lines = sections[$"ipset {name}"].Where(row => row.Length > 0).Select(row => string.Concat(row));
        // Proxmox VE adds the node's own network to this set.
        if (name == "management") lines = lines.Append("local_network");
        var entries = lines.Select(line => (IsException: line.StartsWith('!'), Network: Resolve(line.TrimStart('!')))).ToList();
        var matching = entries.FindAll(entry => FirewallRule.Covers(entry.Network, address) == true);
        if (matching.Count > 0) return !matching.MaxBy(entry => PrefixOf(entry.Network)).IsException;
        return entries.Exists(entry => FirewallRule.Covers(entry.Network, address) is null) ? null : false;
    }

    private string Resolve(string name) => _aliases[Unscoped(name)].LastOrDefault() ?? name;

    private static string Unscoped(string name) => name.StartsWith("dc/", StringComparison.Ordinal) ? name["dc/".Length..] : name;

    private static int PrefixOf(string network) => IPNetwork.TryParse(network, out var parsed) ? parsed.PrefixLength : int.MaxValue;
}
