namespace ActorHa.Core;

/// <summary>When several VMs are stopped together, a VM stops after those that start after it.</summary>
public static class StopOrder
{
    /// <summary>No VM waits longer for its turn, beyond the time for migrations. A UPS does not last forever.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The VMs that have to stop before this one, also through VMs that keep running. A guest that has outlasted its <c>stop-grace</c>
    /// and the kill is not waited for. One whose stop never begins is, so the caller needs a time limit of its own.
    /// </summary>
    /// <param name="s">Committed state.</param>
    /// <param name="v">This member's view, for the time.</param>
    /// <param name="vm">The VM that is to be stopped.</param>
    /// <param name="isStopped">Whether another VM is stopped by the same shutdown.</param>
    public static IReadOnlyList<VmName> WaitsFor(ClusterState s, View v, VmName vm, Func<VmName, bool> isStopped)
    {
        var rules = s.Derived.Relations;
        if (!rules.Dependents(vm).Any()) return [];
        var (first, seen, open) = (new List<VmName>(), new HashSet<VmName> { vm }, new Queue<VmName>([vm]));
        while (open.TryDequeue(out var next))
        {
            foreach (var other in rules.Dependents(next).Where(seen.Add))
            {
                if (isStopped(other) && MayStillRun(s, v, other)) first.Add(other);
                else open.Enqueue(other);
            }
        }
        return first;
    }

    /// <summary>Why this host, which is being shut down, does not stop the VM yet; null if it does.</summary>
    internal static string? WhyNotYet(ClusterState s, View v, SeenVm own)
    {
        if (!s.Host(v.Self).Leaving || own.State is not { Active: true, Wanted: true } || v.LeavingSince is not { } since) return null;
        var policies = s.Config.Policies;
        var migrations = policies.Shutdown == ShutdownPolicy.Migrate ? policies.MigrationTimeout : TimeSpan.Zero;
        if (v.Now - since > migrations + Limit) return null;
        var first = WaitsFor(s, v, own.Vm, other => IsStoppedHere(s, v, other));
        return first.Count == 0 ? null : $"{own.Vm} is stopped on {v.Self} after {string.Join(", ", first)}";
    }

    /// <summary>A VM that is migrated away keeps running, and there is nothing to wait for.</summary>
    private static bool IsStoppedHere(ClusterState s, View v, VmName vm) =>
        Array.Find(s.Own(v), own => own.Vm == vm) is { Owned: true } found
        && s.OperationOf(vm) is not { IsMigration: true }
        && !Evacuation.IsPending(s, v, found);

    private static bool MayStillRun(ClusterState s, View v, VmName vm) => s.PhaseOf(vm) switch
    {
        VmPhase.Active or VmPhase.Starting => true,
        VmPhase.Stopping => v.SinceLearned(s.Vm(vm).Stop!.Index) <= s.StopGraceOf(vm) + VmLifecycle.KillTakes,
        _ => false,
    };
}
