namespace ActorHa.Core;

/// <summary>
/// The state that a protected cluster would have: each host owns the VMs that were seen on it, and has the fence requests that would be
/// open. In observe mode the fencing rules are asked about this state. It is never stored, and no order follows from it.
/// </summary>
public static class Trial
{
    /// <summary>That state; for a protected cluster, its own.</summary>
    public static ClusterState Of(ClusterState s) => s.IsObserving ? s.Derived.Trial : s;

    /// <summary>Where a VM was seen running; null = nowhere. A host that is gone counts only if no other one runs it.</summary>
    public static MemberName? HostOf(ClusterState s, VmName vm) => s.Config.Hosts.Keys
        .Where(host => s.Host(host).IsLiving && ObservedHost.Of(s, host).Running.Contains(vm))
        .OrderBy(host => s.Observation!.OpenOutage(host) is not null)
        .Cast<MemberName?>()
        .FirstOrDefault();

    internal static ClusterState Work(ClusterState s)
    {
        var trial = s with { Observation = null };
        foreach (var host in s.Config.Hosts.Keys)
        {
            var seen = ObservedHost.Of(s, host);
            trial = trial.With(host, h => h with { Request = seen.Request, Refuted = seen.Refuted, Spoke = seen.Spoke });
            if (s.Observation!.OpenOutage(host) is { Failover: not null } off)
                trial = trial.With(host, h => h with { Over = off.Incarnation });
        }
        foreach (var vm in s.Config.Vms.Keys)
        {
            // A host that is shut down would have handed its VMs over.
            var owner = HostOf(s, vm) is { } host && !s.Host(host).Leaving ? new Owner(host, s.Host(host).Joined) : null;
            var runs = owner is not null;
            trial = trial.With(vm, v => v with { Owner = owner, Wanted = runs, Active = runs, LastHost = owner?.Host, Added = 0 });
        }
        return trial;
    }

    /// <summary>Applies an event about a fence request to the trial state, and keeps what it has changed.</summary>
    internal static ClusterState Apply(ClusterState s, MemberName host, Event real, long index)
    {
        if (!s.IsObserving) return s;
        var after = real.Apply(Of(s), index).Host(host);
        return ObservedHost.Change(s, host, h => h with { Request = after.Request, Refuted = after.Refuted, Spoke = after.Spoke });
    }
}
