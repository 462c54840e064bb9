using System.Net;

namespace ActorHa.Setup.Checks;

/// <summary>A rule of a firewall that accepts input. What cannot be judged, such as an alias, counts as matching.</summary>
/// <param name="Protocol">tcp or udp; null or <c>any</c> = both.</param>
/// <param name="Ports">Numbers and ranges, separated by commas; null or <c>any</c> = all.</param>
/// <param name="Sources">Addresses and networks, separated by commas; null = all.</param>
internal sealed record FirewallRule(string? Protocol, string? Ports, string? Sources)
{
    public bool Accepts(string protocol, int port, IPAddress from)
    {
        if (Protocol is not (null or "any") && !Protocol.Equals(protocol, StringComparison.OrdinalIgnoreCase)) return false;
        if (Ports is not (null or "any") && !Ports.Split(',').Any(range => Has(range, port))) return false;
        return Sources is null || Sources.Split(',').Any(source => Has(source, from));
    }

    private static bool Has(string range, int port)
    {
        var ends = range.Split(':', '-');
        return int.TryParse(ends[0], out var first) && int.TryParse(ends[^1], out var last) && first <= port && port <= last;
    }

    private static bool Has(string source, IPAddress from)
    {
        if (IPAddress.TryParse(source, out var address)) return address.Equals(from);
        return !IPNetwork.TryParse(source, out var network) || network.Contains(from);
    }
}
