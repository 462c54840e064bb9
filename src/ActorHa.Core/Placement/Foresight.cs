using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Predicts the effect of a host's failure, with the same placement that would follow it.</summary>
public static class Foresight
{
    /// <summary>
    /// The VMs that would wait if a host failed now, with their reasons. Empty if no host would be left, which has its own alarm.
    /// </summary>
    public static ImmutableSortedDictionary<VmName, string> IfLost(ClusterState s, View v, MemberName host) =>
        Waiting(s, v, host).ToImmutableSortedDictionary(p => p.Vm, p => p.Reason);

    /// <summary>Those of them that would wait for memory.</summary>
    public static IEnumerable<VmName> WithoutRoom(ClusterState s, View v, MemberName host) =>
        Waiting(s, v, host).Where(p => p.Kind == WaitKind.Memory).Select(p => p.Vm);

    private static IEnumerable<Placed> Waiting(ClusterState s, View v, MemberName host)
    {
        var usable = Eligibility.UsableHosts(s, v);
        if (!usable.Remove(host) || usable.Count == 0) return [];
        var plan = PlanBuilder.Build(s.With(host, h => h with { Over = h.Joined }), usable);
        return plan.Placed
            .Where(p => p.Host is null && s.Owns(host, p.Vm) && s.MayMove(p.Vm))
            // The status of its replication says that.
            .Where(p => s.Vm(p.Vm).Replication is not { } r || ZfsReplicaHosts.ForFailover(s, s.Config.Vms[p.Vm], r).Any())
            // A VM for which others make room does not wait for long.
            .Where(p => !plan.Displaced.ContainsValue(p.Vm));
    }
}
