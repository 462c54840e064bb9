using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Chooses the preemptible VMs to stop for a more important one, which needs their memory or must run apart.</summary>
internal static class Preemption
{
    /// <summary>The first host on which stopping preemptible VMs of lower priority makes room, and the least of them that do.</summary>
    public static (MemberName Host, ImmutableArray<VmName> Stopped)? MakeRoom(
        ClusterState s,
        VmName name,
        IReadOnlySet<MemberName> usable,
        Dictionary<MemberName, long> free,
        IReadOnlyDictionary<VmName, VmName> displaced,
        Affinity affinity)
    {
        var (vm, state) = (s.Config.Vms[name], s.Vm(name));
        foreach (var host in HostCapacity.Allowed(s, name).Where(h => usable.Contains(h) && !state.GaveUpOn.Contains(h)))
        {
            var inTheWay = affinity.InTheWay(name, host).ToList();
            if (free[host] >= vm.MemoryMb && inTheWay.Count == 0) continue;
            if (affinity.WhyNotWith(name, host) is not null || !inTheWay.TrueForAll(MayStop)) continue;
            var candidates = s.Config.Vms
                .Where(v => v.Value.Preemptible && MayStop(v.Key) && !inTheWay.Contains(v.Key))
                .OrderBy(v => v.Value.Priority).ThenByDescending(v => v.Key);
            if (Least(candidates, vm.MemoryMb - free[host] - affinity.Memory(inTheWay)) is { } stopped)
                return (host, [.. inTheWay, .. stopped]);

            bool MayStop(VmName other) =>
                s.Config.Vms[other] is { Preemptible: true } config
                && config.Priority < vm.Priority
                && s.Owns(host, other)
                && !displaced.ContainsKey(other);
        }
        return null;
    }

    /// <summary>Those of the candidates that have to stop to free this much memory; null if all of them are not enough.</summary>
    private static IEnumerable<VmName>? Least(IEnumerable<KeyValuePair<VmName, VmConfig>> candidates, long missing)
    {
        var taken = new List<KeyValuePair<VmName, VmConfig>>();
        foreach (var candidate in candidates.TakeWhile(_ => missing > 0))
        {
            taken.Add(candidate);
            missing -= candidate.Value.MemoryMb;
        }
        if (missing > 0) return null;
        // A small one that was taken first may turn out not to be needed: the most important are spared first.
        foreach (var spared in Enumerable.Reverse(taken).ToList())
        {
            if (missing + spared.Value.MemoryMb > 0) continue;
            taken.Remove(spared);
            missing += spared.Value.MemoryMb;
        }
        return taken.Select(t => t.Key);
    }
}
