using System.Net;

namespace ActorHa.Setup.Checks;

/// <summary>A rule of a firewall that accepts input. What cannot be judged, such as an unknown name, counts as matching.</summary>
/// <param name="Protocol">tcp or udp; null or <c>any</c> = both.</param>
/// <param name="Ports">Numbers and ranges, separated by commas; null or <c>any</c> = all.</param>
/// <param name="Sources">Addresses and networks, separated by commas; null = all.</param>
internal sealed record FirewallRule(string? Protocol, string? Ports, string? Sources)
{
    /// <summary>Whether one of the sources has an address; null if that cannot be judged.</summary>
    public Func<string, IPAddress, bool?> SourceHas { get; init; } = Covers;

    public bool Accepts(string protocol, int port, IPAddress from)
    {
        if (Protocol is not (null or "any") && !Protocol.Equals(protocol, StringComparison.OrdinalIgnoreCase)) return false;
        if (Ports is not (null or "any") && !Ports.Split(',').Any(range => Has(range, port))) return false;
        return Sources is null || Sources.Split(',').Any(source => SourceHas(source, from) != false);
    }

    private static bool Has(string range, int port)
    {
        var ends = range.Split(':', '-');
        return int.TryParse(ends[0], out var first) && int.TryParse(ends[^1], out var last) && first <= port && port <= last;
    }

    /// <summary>Whether an address, a network or a range has an address; null if the text is none of these.</summary>
    public static bool? Covers(string source, IPAddress from)
    {
        if (IPAddress.TryParse(source, out var address)) return address.Equals(from);
        if (IPNetwork.TryParse(source, out var network)) return network.Contains(from);
        if (source.Split('-') is not [var low, var high]) return null;
        if (!IPAddress.TryParse(low, out var first) || !IPAddress.TryParse(high, out var last)) return null;
        return first.AddressFamily == from.AddressFamily && !IsAfter(first, from) && !IsAfter(from, last);

        static bool IsAfter(IPAddress one, IPAddress other) => one.GetAddressBytes().SequenceCompareTo(other.GetAddressBytes()) > 0;
    }
}
