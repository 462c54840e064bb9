namespace ActorHa.Core;

/// <summary>Rule 27: members that were lost in a recovery must not act as the old majority when they return.</summary>
public static class LostMembers
{
    /// <summary>The members that a recovery has left behind, and that no machine has replaced yet.</summary>
    public static IEnumerable<MemberName> Of(ClusterState s) =>
        s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(member => Has(s, member));

    /// <summary>Whether this member is one of them.</summary>
    internal static bool Has(ClusterState s, MemberName member) => s.Lost.Contains(member) && !s.Agents.ContainsKey(member);

    /// <summary>What a member says that has heard of a recovery without it.</summary>
    internal static string Superseded(MemberName self) =>
        $"another host has recovered the cluster without {self}: run actorha member remove {self} here, "
        + $"then actorha member replace {self} on that host";

    /// <summary>
    /// Why a member that has just started may neither start guests nor fence yet; null if it may. Another host may have recovered the
    /// cluster meanwhile, and its heartbeats would say so. Without an answer the member goes on after <c>startup-grace</c>, because that
    /// is also what a power failure with one dead host looks like.
    /// </summary>
    internal static Refusal? WhyStillAsking(ClusterState s, View v)
    {
        var others = s.Derived.Others(v.Self);

        // An admitted host that is heard has asked already, or was never away.
        if (others.Any(other => other.State.IsFit && v.Peer(other.Host).IsHeard)) return null;
        var grace = s.Config.Timers.StartupGrace;
        foreach (var (host, h) in others)
        {
            // A recovered host replaces its secrets when it takes new members. Its heartbeats are then no longer understood.
            if (v.OtherAuthority.Contains(host) && s.Agents.ContainsKey(host))
                return new(
                    v.Self.Value,
                    $"{host} has another CA, so it has recovered or rebuilt the cluster without {v.Self}: nothing is started or fenced",
                    AlarmKind.Certificate);
            if (h.Joined == Incarnation.None || v.Now - v.Started >= grace) continue;
            if (HasAnswered(s, v, host)) continue;
            return new(
                v.Self.Value,
                $"{v.Self} has just started, and waits up to {Spans.Of(grace)} for {host}, which may have gone on without it");
        }

        return null;
    }

    /// <summary>Raises an alarm for each member that is still to be replaced.</summary>
    internal static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        if (s.Lost.IsEmpty) return null;
        foreach (var member in Of(s))
            no.Alarm(
                AlarmKind.NoTolerance,
                member.Value,
                $"the cluster was recovered without {member}, and nothing can fail over: run actorha member replace {member}");
        return null;
    }

    /// <summary>
    /// A lost host may have started guests while the recovered one was off. It kills them when it hears the recovered host, and gets the
    /// whole time for that.
    /// </summary>
    private static bool HasAnswered(ClusterState s, View v, MemberName host)
    {
        var peer = v.Peer(host);
        if (peer.Verdict == Verdict.PoweredOff) return true;
        return peer.EverHeard && !Has(s, host);
    }
}
