namespace ActorHa.Core;

/// <summary>What becomes of one VM when its host is emptied.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Target">Its next host; null if it stays.</param>
/// <param name="Obstacle">Why it stays, or why it cannot move live; null if it moves live.</param>
public sealed record PlannedMove(VmName Vm, MemberName? Target, string? Obstacle);

/// <summary>Works out the moves of a standby on a copy of the state.</summary>
public static class StandbyPlan
{
    /// <summary>The host's VMs, in the order in which they would leave.</summary>
    public static IEnumerable<PlannedMove> Of(ClusterState s, View v, MemberName host)
    {
        var before = s;
        foreach (var vm in StandbyRules.VmsOf(s, host))
        {
            if (s.Owns(host, vm) && StandbyRules.TargetOf(s, v, vm) is { } target)
                s = s.Evolve([.. MoveTargets.Along(s, vm).Prepend(vm).Select(one => Arrival(one, target))], s.Index + 1);
            yield return s.Owns(host, vm)
                ? new(vm, null, StandbyRules.WhyKept(s, v, vm))
                : new(vm, s.Vm(vm).Owner!.Host, MoveRules.WhyNotLive(before.Vm(vm), s.Config.Vms[vm]));
        }

        VmAssigned Arrival(VmName vm, MemberName target) => new(vm, target, s.Host(target).Joined, s.LastEpoch.Next());
    }
}
