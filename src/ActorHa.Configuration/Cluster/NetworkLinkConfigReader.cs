using System.Collections.Immutable;
using System.Net;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary><c>cluster.links</c>: for each further link, the members' addresses on it.</summary>
internal static class NetworkLinkConfigReader
{
    /// <summary>As many as corosync has beside its first.</summary>
    private const int MaxLinks = 7;

    public static ImmutableSortedDictionary<string,
    LinkConfig> Read(Section cluster, IReadOnlySet<MemberName> members, ConfigWarnings doubts)
    {
        var entries = cluster.NamedEntries("links", (HoconObject?)null);
        if (entries.Count > MaxLinks) cluster.Violate("links", $"{entries.Count} links", $"at most {MaxLinks}");
        foreach (var (name, section) in entries.Where(entry => entry.Name is LinkConfig.Main or LinkConfig.None))
            cluster.Refuse("links", section.Origin, $"the name {name}", "another name", "main is the link that all members have already");
        HashSet<IPAddress> taken = [];
        var links = entries.ToImmutableSortedDictionary(e => e.Name, e => Link(e.Section, members, taken, doubts), StringComparer.Ordinal);
        foreach (var (name, section) in entries)
            if (links[name].Addresses.Values.Select(address => address.Contains(':')).Distinct().Count() > 1)
                cluster.Refuse("links", section.Origin, $"IPv4 and IPv6 in {name}", "one of them");
        return links;
    }

    private static LinkConfig Link(Section link, IReadOnlySet<MemberName> members, HashSet<IPAddress> taken, ConfigWarnings doubts)
    {
        var addresses = ImmutableSortedDictionary.CreateBuilder<MemberName, string>();
        foreach (var name in link.Keys.ToList())
        {
            if (link.Parsed(name, "an IP address, without a port or a prefix", MemberSettingsReader.AsAddress) is not { } address) continue;
            // Only a warning, so that a member can be removed.
            if (!members.Contains(new(name))) doubts.Warn(link.KeyOriginOf(name), link.PathOf(name), name, "a member", "it is skipped");
            else if (MemberAddressCheck.IsLoopbackOrAny(address)) link.Refuse(name, $"{address}", MemberAddressCheck.Reached);
            else if (!taken.Add(address)) link.Refuse(name, $"{address} twice", "an address for each member and link");
            else addresses.Add(new(name), $"{address}");
        }
        return new(addresses.ToImmutable());
    }
}
