using ActorHa.Core;

namespace ActorHa.Agent.Clustering;

/// <summary>One life of a member in the site system, by its roles.</summary>
/// <param name="Member">The member.</param>
/// <param name="Run">Its agent process.</param>
/// <param name="Life">The boot that it is in; <see cref="Incarnation.None"/> for a witness, which joins nothing.</param>
public sealed record ClusterPeer(MemberName Member, AgentRun Run, Incarnation Life)
{
    /// <summary>By the roles that <see cref="ClusterAkkaConfig"/> gives.</summary>
    public static ClusterPeer Of(IEnumerable<string> roles)
    {
        var all = roles.ToList();
        string Behind(string prefix) => all.Find(r => r.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..] ?? "";
        _ = long.TryParse(Behind(ClusterAkkaConfig.LifeRole), out var life);
        return new(new(Behind(ClusterAkkaConfig.NameRole)), new(Behind(ClusterAkkaConfig.RunRole)), new(life));
    }
}

/// <summary>
/// Who is gone for good, and may be downed in the site system. About a host the journal has the proof; silence alone is believed only where
/// none can come, and then for long.
/// </summary>
public static class DowningPolicy
{
    /// <summary>A member about which no proof can come counts as gone after such a silence, in beats and here.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);

    // By then a member that is quorate has read every entry that was written before the silence: another run is a newer one.
    private static readonly TimeSpan HasRead = TimeSpan.FromSeconds(15);

    /// <summary>The boot that this member's site system belongs to; null while the journal does not know this agent yet.</summary>
    public static Incarnation? LifeOf(ClusterState s, View v)
    {
        if (s.Agents.GetValueOrDefault(v.Self) != v.Run) return null;
        if (!v.IsHost) return Incarnation.None;
        var host = s.Host(v.Self);
        return host.Boot == v.Boot && host.Joined > Incarnation.None ? host.Joined : null;
    }

    /// <summary>Why this life of a member is over; null while it may live.</summary>
    /// <param name="s">What is known.</param>
    /// <param name="v">What is heard.</param>
    /// <param name="mate">Who cannot be reached.</param>
    /// <param name="silent">For how long not.</param>
    public static string? WhyOver(ClusterState s, View v, ClusterPeer mate, TimeSpan silent)
    {
        if (mate.Life > Incarnation.None && s.IsOver(mate.Member, mate.Life))
            return $"the journal shows that its boot {mate.Life} has ended";
        // Who is cut off itself knows nothing of the others.
        if (!v.Quorate) return null;
        if (silent >= HasRead && s.Agents.TryGetValue(mate.Member, out var run) && run != mate.Run) return "its agent was restarted";
        if (s.Config.Hosts.ContainsKey(mate.Member)) return null;
        var heard = v.Now - v.HeardOf(v.Peer(mate.Member));
        return silent >= Silence && heard >= Silence ? $"it has been silent for {heard.TotalSeconds:0} s, and no proof can come" : null;
    }
}
