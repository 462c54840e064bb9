using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Measures for how long each VM of an isolated host has had a place on another host. A restarted agent begins again.</summary>
internal static class StrandedVms
{
    /// <summary>The new <see cref="View.Stranded"/> after an entry.</summary>
    public static ImmutableSortedDictionary<VmName, Instant> Learn(View v, ClusterState before, ClusterState after, Instant now)
    {
        var stranded = v.Stranded.Clear();
        var movesNothing = after.Maintenance is not null || after.IsStopped || after.IsObserving;
        if (movesNothing || after.Config.Links.IsEmpty) return stranded;
        foreach (var (host, h) in after.Hosts)
        {
            if (h is not { Isolation: { } isolation, IsLiving: true }) continue;
            var hasOneLeft = isolation.Vms != before.Host(host).Isolation?.Vms;
            foreach (var vm in WithAPlace(after, v, host))
                stranded = stranded.Add(vm, !hasOneLeft && v.Stranded.TryGetValue(vm, out var since) ? since : now);
        }
        return stranded;
    }

    /// <summary>For how long the host's VMs have had a place elsewhere without any of them leaving; zero if none has.</summary>
    public static TimeSpan Longest(ClusterState s, View v, MemberName host) =>
        v.Stranded.Where(vm => s.Owns(host, vm.Key)).Select(vm => v.Now - vm.Value).DefaultIfEmpty().Max();

    /// <summary>The journal alone decides which hosts count, because a starting agent reads it before it has heard any of them.</summary>
    private static IEnumerable<VmName> WithAPlace(ClusterState s, View v, MemberName host)
    {
        var usable = s.Config.Hosts.Keys.Where(other => s.Host(other) is { IsFit: true, Leaving: false }).ToHashSet();
        // The VMs move one at a time, and none while a preemptible VM is still being stopped to make room.
        if (PlanBuilder.Build(s, usable).Displaced.Values.Any(vm => s.Owns(host, vm))) return [];
        return Rescue.Work(s, v, host, usable, VmLacks.Unlooked)
            .Where(outcome => outcome.Target is not null && s.Owns(host, outcome.Vm))
            .Select(outcome => outcome.Vm);
    }
}
