using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What the placement rules mean for a cluster at rest, worked out without the placer.</summary>
internal static class RuleLiveness
{
    /// <summary>Whether a VM could leave its host for this one, with the VMs there that it must run with.</summary>
    public static bool CouldMove(ClusterState s, VmName vm, MemberName host)
    {
        var from = s.Vm(vm).Owner!.Host;
        var group = VmRelations.Of(s.Config.Vms).Group(vm).Where(other => s.Owns(from, other)).ToList();
        var free = s.Config.Hosts[host].MemoryMb - HostCapacity.MemoryUsed(s, host);
        return group.TrueForAll(
            each => s.Config.Vms[each].Failover && HostCapacity.Allowed(s, each).Contains(host))
            && group.Sum(each => s.Config.Vms[each].MemoryMb) <= free
            && StrictRules.Allow(s, group, host);
    }

    /// <summary>A strict rule that is broken without a cause outside ActorHa, or without an alarm; null = none.</summary>
    public static string? Broken(ClusterState s, Audit audit, IEnumerable<Refusal> told)
    {
        var rules = VmRelations.Of(s.Config.Vms);
        foreach (var vm in rules.Placed.Where(vm => IsSettled(s, vm)))
        {
            var host = s.Vm(vm).Owner!.Host;
            var beside = rules.ApartFrom(vm).Where(other => IsSettled(s, other) && s.Owns(host, other)).ToList();
            var away = rules.With(vm).Where(other => IsSettled(s, other) && !s.Owns(host, other)).ToList();
            if (beside.Count + away.Count == 0) continue;
            var broken = $"the rule between {vm} and {beside.Concat(away).First()} is broken";
            List<VmName> concerned = beside.Count > 0 ? [vm, .. beside] : [.. rules.Group(vm)];
            if (!audit.Placement.MayBeBroken(concerned, isSplitGroup: beside.Count == 0)) return broken;
            if (!told.Any(refusal => refusal.Kind == AlarmKind.PlacementRule)) return $"{broken}, and there is no alarm";
        }
        return null;
    }

    private static bool IsSettled(ClusterState s, VmName vm) =>
        s.PhaseOf(vm) == VmPhase.Active && s.Vm(vm).MoveTo is null && !s.Host(s.Vm(vm).Owner!.Host).Leaving;
}
