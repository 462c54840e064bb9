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
        $"another host has recovered the cluster without {self}: {WayBack(self)}";

    /// <summary>How an excluded machine becomes a member again.</summary>
    public static string WayBack(MemberName self) =>
        $"run actorha member replace {self} on that host, and here the command that it prints";

    /// <summary>The members to replace, witnesses first: a lost host alone has no majority, but with its old witness it has.</summary>
    public static IEnumerable<MemberName> InOrderOfReplacement(ClusterState s) => Of(s).OrderBy(s.Config.Hosts.ContainsKey);

    /// <summary>Whether every other host is lost, and so confirmed off.</summary>
    internal static bool IsLastHost(ClusterState s, MemberName self) =>
        !s.Lost.IsEmpty && s.Config.Hosts.Keys.All(host => host == self || Has(s, host));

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
            if (v.OtherAuthority.Contains(host))
                return new(
                    v.Self.Value,
                    $"{host} has another CA, so it has recovered or rebuilt the cluster without {v.Self}: nothing is started or fenced; "
                        + WayBack(v.Self),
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
        foreach (var member in InOrderOfReplacement(s))
            no.Alarm(
                AlarmKind.NoTolerance,
                member.Value,
                $"the cluster was recovered without {member}, and nothing can fail over: run actorha member replace {member} on a host"
                    + BeforePowerOn(s, member));
        return null;
    }

    private static string BeforePowerOn(ClusterState s, MemberName member)
    {
        var witnesses = string.Join(" and ", s.Config.Witnesses.Where(witness => Has(s, witness)));
        return witnesses.Length > 0 && s.Config.Hosts.ContainsKey(member) ? $", but keep it off until {witnesses} is replaced" : "";
    }

    /// <summary>
    /// A lost host may have started guests while the recovered one was off. It kills them when it hears the recovered host, and gets the
    /// whole time for that. In the boot of the recovery itself, it has just been confirmed off.
    /// </summary>
    private static bool HasAnswered(ClusterState s, View v, MemberName host)
    {
        var peer = v.Peer(host);
        if (peer.Verdict == Verdict.PoweredOff) return true;
        return Has(s, host) ? s.RecoveredIn == v.Boot : peer.EverHeard;
    }
}
