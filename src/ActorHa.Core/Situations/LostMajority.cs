namespace ActorHa.Core;

/// <summary>What a member without a majority can tell its operator. No rule depends on it.</summary>
public static class LostMajority
{
    /// <summary>A recovery is proposed only to a host that has been without a majority for this long.</summary>
    private static readonly TimeSpan AdviseRecoveryAfter = TimeSpan.FromMinutes(1);

    /// <summary>Whether another CA shows that the others have gone on without this member.</summary>
    public static bool IsLeftBehind(ClusterState s, View v)
    {
        // A cluster that works is not left behind by a host that was set up anew for another one.
        var isInService = v.Quorate && BootWait.HasWorkingHost(s, v);
        return !v.OtherAuthority.IsEmpty && !isInService;
    }

    /// <summary>Whether to name <c>actorha cluster recover</c>: only after a minute, and only if that would not be refused.</summary>
    /// <param name="s">The last state that this member has read.</param>
    /// <param name="v">Its view, which has no verdicts until it has read the journal once.</param>
    /// <param name="reached">The peers from which anything arrives, whether the journal was read or not.</param>
    public static bool AdvisesRecovery(ClusterState s, View v, IEnumerable<MemberName> reached)
    {
        var isLongWithoutMajority = v.Now - v.NotQuorateSince >= AdviseRecoveryAfter;
        if (!v.IsHost || v.Full || !isLongWithoutMajority || IsLeftBehind(s, v)) return false;
        List<MemberName> heard = [.. reached, .. v.Peers.Keys.Where(member => Answers(v, member))];
        return LastHost.WhyNotAlone(heard, [.. v.Peers.Keys.Where(member => HasPower(v, member))]) is null;
    }

    /// <summary>Whether a member's agent or etcd answers.</summary>
    public static bool Answers(View v, MemberName member) =>
        member == v.Self || v.Peer(member) is { IsHeard: true } or { Verdict: Verdict.AgentSilent or Verdict.Contradiction };

    /// <summary>Whether a host's fence device reports it as on.</summary>
    public static bool HasPower(View v, MemberName host) => v.Peer(host) is { Power: Power.On, IsPowerOld: false };

    /// <summary>Whether no other host can be running guests, with or without a majority.</summary>
    public static bool AreOtherHostsOff(ClusterState s, View v) =>
        s.ConfigNumber > 0 && s.Config.Hosts.Keys.All(host => host == v.Self || v.Peer(host).Verdict == Verdict.PoweredOff);

    /// <summary>A host that ActorHa has powered off, and that may be the missing vote (CASES.md, 16).</summary>
    public static MemberName? SwitchedOffHost(ClusterState s) =>
        s.Hosts.Where(host => host.Value.SwitchedOff is not null).Select(host => (MemberName?)host.Key).FirstOrDefault();

    /// <summary>What the loss does to the running VMs; null if they keep running.</summary>
    public static string? HarmToRunningVms(ClusterState s, View v)
    {
        foreach (var (host, h) in s.Derived.Configured.OrderBy(other => other.Host != v.Self))
        {
            if (h is not { Watchdog: { } armed, IsLiving: true }) continue;
            var reset = $"resets it with its VMs after {Spans.Of(armed.FeedFor + armed.Timeout)} without a majority";
            return $"the watchdog of {host} {reset}{(armed.OtherHosts.IsEmpty ? "" : ", unless all hosts hear each other")}";
        }
        var suspended = string.Join(", ", DataWarnings.Suspended(v));
        return suspended.Length == 0 ? null : $"DRBD has suspended the writes of {suspended}";
    }

    /// <summary>The alarm of a member that is not quorate.</summary>
    internal static Refusal Alarm(ClusterState s, View v)
    {
        var fate = HarmToRunningVms(s, v) is { } harm ? $"and {harm}" : "running VMs keep running";
        var because = $"not quorate: no fencing and no VM starts, {fate}; {WayBack(s, v)}";
        return new(v.Self.Value, because, v.Full ? AlarmKind.EtcdFull : AlarmKind.NotQuorate);
    }

    private static string WayBack(ClusterState s, View v)
    {
        if (v.NotQuorateSince is null) return "a majority accepts its writes, but its reads of the journal are stale";
        if (v.Full) return "etcd is full and rejects writes: compact it, defragment it and disarm its alarm";
        var powerOn = SwitchedOffHost(s) is { } host ? $", or actorha power on {host}" : "";
        return $"actorha status shows the state of each etcd member{powerOn}";
    }
}
