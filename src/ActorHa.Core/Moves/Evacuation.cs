namespace ActorHa.Core;

/// <summary>With <see cref="ShutdownPolicy.Migrate"/>, a host that is being shut down migrates its VMs away, one at a time.</summary>
internal static class Evacuation
{
    /// <summary>The host orders the next live move, the most important VM first.</summary>
    public static Decision? MoveNextVm(ClusterState s, View v, Refusals no)
    {
        if (!s.Host(v.Self).Leaving) return null;
        var waiting = s.Own(v).Where(own => IsPending(s, v, own)).ToList();
        if (waiting.Count == 0 || waiting.Exists(own => own.State.MoveTo is not null || own.State.Operation is not null)) return null;
        var vm = waiting.OrderByDescending(own => own.Config!.Priority).ThenBy(own => own.Vm).First().Vm;
        var target = MoveTargets.Best(s, v, vm)!.Value;
        var move = MoveRules.Order(s, vm, target, MoveMode.PreferLive, "system");
        return Decision.Record("evacuate", $"{v.Self} is being shut down: {vm} moves to {target}", move);
    }

    /// <summary>Whether a VM on a host that is being shut down keeps running until it has been migrated.</summary>
    public static bool IsPending(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, _, _) = own;
        var policies = s.Config.Policies;
        if (policies.Shutdown != ShutdownPolicy.Migrate || s.IsStopped || !v.CanMigrate || own.Config is null) return false;
        if (v.LeavingSince is not { } since || v.Now - since > policies.MigrationTimeout) return false;
        if (state is not { Active: true, Wanted: true } || s.OperationOf(vm) is { IsMigration: false }) return false;
        if (state.MoveTo is not null) return state.IsMovingLive;
        var hasFailed = state.FailedMove is { } failed && v.Learned.Of(failed.Index, v.Now) >= since;
        return !hasFailed && MoveTargets.Best(s, v, vm) is not null;
    }
}
