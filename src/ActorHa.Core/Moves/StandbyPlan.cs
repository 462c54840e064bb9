namespace ActorHa.Core;

/// <summary>What becomes of one VM when its host is emptied.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Target">Its next host; null if it stays.</param>
/// <param name="Obstacle">Why it stays, or why it cannot move live; null if it moves live.</param>
public sealed record PlannedMove(VmName Vm, MemberName? Target, string? Obstacle)
{
    /// <summary>It stays only because its host's standby allows no restart.</summary>
    public bool NeedsRestart { get; init; }
}

/// <summary>Works out the moves of a standby on a copy of the state.</summary>
public static class StandbyPlan
{
    /// <summary>
    /// Whether a VM is meant to go down with its host: it may not fail over, or <c>apart-from</c> keeps it from every other host. That must
    /// hold for its whole group, because it could not follow one that leaves.
    /// </summary>
    public static bool StaysAsConfigured(ClusterState s, VmName vm, MemberName host)
    {
        var affinity = new Affinity(s);
        return !s.MayMove(vm) || s.Derived.Relations.With(vm).Where(other => s.Owns(host, other)).Append(vm).All(IsKeptApart);

        bool IsKeptApart(VmName one)
        {
            var others = HostCapacity.Allowed(s, one).Where(other => other != host).ToList();
            return others.Count > 0 && others.TrueForAll(other => affinity.InTheWay(one, other).Any());
        }
    }

    /// <summary>The state without what only delays a move: backups, other tasks, and the pause after a failed move.</summary>
    public static ClusterState WithoutDelays(ClusterState s)
    {
        foreach (var (vm, state) in s.Vms)
        {
            if (state.Operation is { IsMigration: false }) s = s.With(vm, v => v with { Operation = null });
            if (state.FailedMove is not null) s = s.With(vm, v => v with { FailedMove = null });
        }
        return s;
    }

    /// <summary>The host's VMs, in the order in which they would leave.</summary>
    public static IEnumerable<PlannedMove> Of(ClusterState s, View v, MemberName host)
    {
        var before = s;
        foreach (var vm in StandbyRules.VmsOf(s, host))
        {
            if (s.Owns(host, vm) && StandbyRules.TargetOf(s, v, vm) is { } target)
                s = s.Evolve([.. MoveTargets.Along(s, vm).Prepend(vm).Select(one => Arrival(one, target))], s.Index + 1);
            yield return s.Owns(host, vm)
                ? new(vm, null, StandbyRules.WhyKept(s, v, vm)) { NeedsRestart = StandbyRules.NeedsRestart(s, v, vm) }
                : new(vm, s.Vm(vm).Owner!.Host, MoveRules.WhyNotLive(before.Vm(vm), s.Config.Vms[vm]));
        }

        VmAssigned Arrival(VmName vm, MemberName target) => new(vm, target, s.Host(target).Joined, s.LastEpoch.Next());
    }
}
