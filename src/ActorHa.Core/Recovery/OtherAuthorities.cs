using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>These members' etcd has just shown a certificate of another CA.</summary>
public sealed record OtherAuthoritySeen(ImmutableArray<MemberName> Hosts) : QuorumMessage;

/// <summary>
/// Rule 27: a host with another CA has gone on without this member. That it cannot be reached later says nothing, so it is remembered
/// until it authenticates again, or this member's own cluster has replaced or removed it.
/// </summary>
internal static class OtherAuthorities
{
    /// <summary>Adds what was just seen, and forgets what no longer counts. The agent keeps the result on its disk.</summary>
    public static View Update(ClusterState s, View v, QuorumMessage message)
    {
        var seen = (message as OtherAuthoritySeen)?.Hosts ?? [];
        if (v.OtherAuthority.IsEmpty && seen.IsEmpty) return v;
        return v with { OtherAuthority = [.. v.OtherAuthority.Union(seen).Where(host => StillCounts(s, v, host))] };
    }

    private static bool StillCounts(ClusterState s, View v, MemberName host)
    {
        if (v.Peer(host).IsHeard) return false;
        var knowsMembers = v.Quorate && s.ConfigNumber > 0;
        return !knowsMembers || (s.Config.Hosts.ContainsKey(host) && TrustState.Members(s).Contains(host));
    }
}
