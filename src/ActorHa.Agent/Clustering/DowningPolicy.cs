using ActorHa.Core;

namespace ActorHa.Agent.Clustering;

/// <summary>Identifies one session of a member in the management cluster.</summary>
/// <param name="Member">The member.</param>
/// <param name="Run">The member's agent process.</param>
/// <param name="Boot">The boot that it is in; <see cref="Incarnation.None"/> for a witness, which joins nothing.</param>
public sealed record ClusterPeer(MemberName Member, AgentRun Run, Incarnation Boot)
{
    /// <summary>Parses the Akka roles that <see cref="ClusterAkkaConfig"/> assigns.</summary>
    public static ClusterPeer Of(IEnumerable<string> roles)
    {
        var all = roles.ToList();
        string ValueOf(string prefix) => all.Find(r => r.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..] ?? "";
        _ = long.TryParse(ValueOf(ClusterAkkaConfig.IncarnationRole), out var incarnation);
        return new(new(ValueOf(ClusterAkkaConfig.NameRole)), new(ValueOf(ClusterAkkaConfig.RunRole)), new(incarnation));
    }
}

/// <summary>
/// Decides when an unreachable member may be removed from the management cluster. A host needs proof in the journal. A long silence is
/// enough only for a member that cannot be fenced.
/// </summary>
public static class DowningPolicy
{
    /// <summary>A member that cannot be fenced is removed when it has been unreachable and without heartbeats for this long.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);

    // After this time, a quorate member has read all entries from before the silence, so a different agent run must be a newer one.
    private static readonly TimeSpan HasRead = TimeSpan.FromSeconds(15);

    /// <summary>This member's incarnation; null while the journal does not know this agent yet.</summary>
    public static Incarnation? IncarnationOf(ClusterState s, View v)
    {
        if (s.Agents.GetValueOrDefault(v.Self) != v.Run) return null;
        if (!v.IsHost) return Incarnation.None;
        var host = s.Host(v.Self);
        return host.Boot == v.Boot && host.Joined > Incarnation.None ? host.Joined : null;
    }

    /// <summary>Why a peer's session has ended; null while it may still be running.</summary>
    /// <param name="s">The committed state.</param>
    /// <param name="v">This member's view.</param>
    /// <param name="peer">The unreachable peer.</param>
    /// <param name="silent">How long it has been unreachable.</param>
    public static string? WhyOver(ClusterState s, View v, ClusterPeer peer, TimeSpan silent)
    {
        if (peer.Boot > Incarnation.None && s.IsOver(peer.Member, peer.Boot))
            return $"the journal shows that its boot {peer.Boot} has ended";
        // A member without quorum may be the one that is cut off.
        if (!v.Quorate) return null;
        if (silent >= HasRead && s.Agents.TryGetValue(peer.Member, out var run) && run != peer.Run) return "its agent was restarted";
        if (s.Config.Hosts.ContainsKey(peer.Member)) return null;
        var heard = v.Now - v.HeardOf(v.Peer(peer.Member));
        return silent >= Silence && heard >= Silence ? $"it has been silent for {heard.TotalSeconds:0} s, and no proof can come" : null;
    }
}
