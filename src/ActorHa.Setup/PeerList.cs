using System.Net;

namespace ActorHa.Setup;

/// <summary>Derives a member's peers from the cluster's configuration and etcd's members.</summary>
public static class PeerList
{
    /// <summary>The peers that a member should have.</summary>
    /// <param name="known">Those that it has.</param>
    /// <param name="configured">The other members in the cluster's configuration.</param>
    /// <param name="etcd">etcd's members.</param>
    public static IReadOnlyList<MemberAddress> Of(
        IReadOnlyList<MemberAddress> known, IEnumerable<string> configured, IReadOnlyList<EtcdMember> etcd) =>
    [
        .. configured.Order(StringComparer.Ordinal)
            .Select(name => AddressOf(name, known.FirstOrDefault(p => p.Name == name), etcd.FirstOrDefault(m => m.Name == name)))
            .OfType<MemberAddress>(),
    ];

    private static MemberAddress? AddressOf(string name, MemberAddress? known, EtcdMember? member)
    {
        // A peer that was written by hand may have another network for its heartbeats.
        if (member is not { IsLearner: false, ClientUrl: { } url } || url == known?.Etcd) return known;
        var isStandard = known is null || IsStandard(known);
        return isStandard && IPAddress.TryParse(new Uri(url).Host, out var address) ? MemberAddress.At(name, address) : known;
    }

    /// <summary>A recovery takes the etcd address from the lost members, and keeps that of their heartbeats.</summary>
    private static bool IsStandard(MemberAddress known)
    {
        var standard = MemberAddress.At(known.Name, known.Address);
        return known == standard || known == standard with { Etcd = null };
    }
}
