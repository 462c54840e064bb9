namespace ActorHa.Core;

/// <summary>
/// Hosts that fail together are proven off one after the other. The VMs of the first must not take the room that more important VMs of
/// the next one need, because nothing would give that room back. The same holds when a stopped cluster starts without a host that has
/// not released all its VMs.
/// </summary>
internal static class SeveralFailures
{
    /// <summary>Whether a VM waits for the fence of another host. It waits only briefly, because that fence may never succeed.</summary>
    public static bool HoldsBack(ClusterState s, View v, VmName vm)
    {
        if (s.Config.Hosts.Count <= 2 && !HasJustStarted(s, v)) return false;
        var failing = s.Config.Hosts.Keys.Where(host => IsFailing(s, v, host)).ToList();
        if (failing.Count == 0) return false;
        var usable = Eligibility.UsableHosts(s, v);
        var after = failing.Aggregate(WithAllPlaced(s, usable), (state, host) => state.With(host, h => h with { Over = h.Joined }));
        return PlanBuilder.Build(after, usable).Placed.Any(placed =>
            placed.Host is null
            && s.Config.Vms[placed.Vm].Priority > s.Config.Vms[vm].Priority
            && s.MayMove(placed.Vm)
            && failing.Exists(host => s.Owns(host, placed.Vm)));
    }

    private static bool IsFailing(ClusterState s, View v, MemberName host) =>
        host != v.Self
        && s.Host(host).IsLiving
        && v.Peer(host).Verdict is Verdict.Looking or Verdict.Silent or Verdict.PoweredOff
        && (v.Now - v.HeardOf(v.Peer(host)) < Longest(s) || HasJustStarted(s, v));

    private static bool HasJustStarted(ClusterState s, View v) => s.Stop is { Ended: > 0 } stop && v.SinceLearned(stop.Ended) < Longest(s);

    private static TimeSpan Longest(ClusterState s) => s.Config.Timers.SuspectAfter + (s.Config.Timers.TakeoverAfter * 2);

    private static ClusterState WithAllPlaced(ClusterState s, HashSet<MemberName> usable)
    {
        var (events, epoch) = (new List<Event>(), s.LastEpoch);
        foreach (var (vm, target, _) in Placer.Place(s, usable))
            if (target is { } host) events.Add(new VmAssigned(vm, host, s.Host(host).Joined, epoch = epoch.Next()));
        return s.Evolve(events, s.Index + 1);
    }
}
