using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a loss would mean, by the very placement that would follow it: told while all still runs.</summary>
public static class Foresight
{
    /// <summary>VMs that would wait if a host were lost now, with what for; none where no host is left, of which an alarm tells.</summary>
    public static ImmutableSortedDictionary<VmName, string> IfLost(ClusterState s, View v, MemberName host)
    {
        var usable = Eligibility.UsableHosts(s, v);
        if (!usable.Remove(host) || usable.Count == 0) return ImmutableSortedDictionary<VmName, string>.Empty;
        var plan = Placer.Work(s.With(host, h => h with { Over = h.Joined }), usable);
        return plan.Placed
            .Where(p => p.Host is null && s.Owns(host, p.Vm) && s.MayMove(p.Vm))
            // For whom others make room does not wait for long.
            .Where(p => !plan.Displaced.ContainsValue(p.Vm))
            .ToImmutableSortedDictionary(p => p.Vm, p => p.Reason);
    }
}
