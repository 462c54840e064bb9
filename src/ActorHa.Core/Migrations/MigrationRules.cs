namespace ActorHa.Core;

/// <summary>
/// Rule 22: during a migration both hosts count as owners. The target resumes the guest after it has committed the hand-over, or once the
/// source's process has ended. The source resumes it only after it has committed the cancellation; the journal accepts one of the two.
/// Every migration ends with a search (rule 20).
/// </summary>
internal static class MigrationRules
{
    /// <summary>Each host takes its next step in the migrations that it is part of.</summary>
    public static Decision? Step(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.Operated.Length == 0 || !v.IsHost || s.Host(v.Self) is not { IsLiving: true } me || me.Boot != v.Boot) return null;
        foreach (var found in s.Derived.Seen(v))
        {
            if (found.State.Operation is not { IsMigration: true } operation) continue;
            if ((operation.IsEnding ? KillInert(s, v, found) : Next(s, v, found, operation, no)) is { } decision) return decision;
        }
        return null;
    }

    /// <summary>Without a hook, the target learns of a migration when it finds the process that receives the guest.</summary>
    public static Decision? RecordIncoming(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        foreach (var found in s.Derived.Seen(v))
        {
            var (vm, state, seen, owned) = found;
            if (owned || seen.Condition != VmCondition.Running || !CameByMigration(s, found)) continue;
            if (found.Config is not { HasOtherStarters: true } config || s.HasStray(vm)) continue;
            // A search decides about what a migration has left. A migration that is under way ends with a search of its own.
            if (s.OperationOf(vm) is { } open ? open.Migration is not null : state.Search is not null) continue;
            if (Eligibility.Of(Purpose.Receive, s, v, vm, v.Self) is not null) continue;
            var task = seen.Activity.Task ?? new HypervisorTask(OperationKind.Migration, config.Driver, "");
            var begun = StartGrants.Migration(s, v, new RequestStart(vm, task with { Kind = OperationKind.Migration }));
            if (begun.Acts) return begun with { Rule = "operation", Events = begun.Events.RemoveAll(e => e is VmStartGranted) };
        }
        return null;
    }

    /// <summary>libvirt ends the source's process while the guest is paused. An entry about that would delay the hand-over.</summary>
    public static bool IsHandOverDue(ClusterState s, VmName vm) => s.OperationOf(vm) is
    {
        IsEnding: false,
        Migration: { IsCommittedByHypervisor: false, Failure: null, Phase: MigrationPhase.Sending or MigrationPhase.Sent },
    };

    /// <summary>Whether a process without permission belongs to a migration that is under way. It is left alone until that ends.</summary>
    public static bool IsPartOfOne(ClusterState s, View v, in SeenVm found) =>
        found.State.Operation is { IsMigrating: true } operation
        && (operation.Involves(s, v.Self) || (operation.Migration is null && CameByMigration(s, found)));

    /// <summary>Whether a process is what a migration has left behind. It is killed, and never adopted.</summary>
    public static bool IsLeftOver(View v, in SeenVm found)
    {
        // What was still receiving at an earlier search may be running the guest by now.
        if (found.Seen.Activity.IsInert == true && found.Seen.SearchedSince >= found.State.Search?.Index) return true;
        if (found.State.Operation is not { Migration: { IsCommittedByHypervisor: false } m } operation) return false;
        return v.Self == (m.Phase == MigrationPhase.HandedOver ? operation.Host : m.Target);
    }

    /// <summary>
    /// Whether the search that ends a migration must wait for this host: a process may still appear here, or is not understood.
    /// </summary>
    public static bool IsUnsettled(in SeenVm found)
    {
        var (_, state, seen, _) = found;
        if (state.Operation is not { IsMigration: true } operation) return false;
        if (!operation.IsEnding) return true;
        return seen.Condition == VmCondition.Running ? seen.Activity.IsInert is null : seen.Activity.IsBusy;
    }

    /// <summary>A migration that restarts the VM leaves no mark on the new process.</summary>
    private static bool CameByMigration(ClusterState s, in SeenVm found) =>
        found.Seen.Activity.CameByMigration || StartGrants.IsStoppedForMigration(s, found.Vm);

    private static Decision? Next(ClusterState s, View v, in SeenVm found, VmOperation operation, Refusals no)
    {
        var (vm, m) = (found.Vm, operation.Migration);
        var isHandedOver = m?.Phase == MigrationPhase.HandedOver;
        if (m?.Target == v.Self && operation.Involves(s, v.Self)) return new MigrationTarget(s, v, found, operation, m).Next(no);
        if (operation.Host == v.Self && operation.Involves(s, v.Self) && !isHandedOver)
        {
            if (m is { IsOurs: true }) return new MigrationSource(s, v, found, operation, m).Next();
            return OperationRecords.IsIdle(found.Seen, operation)
                ? MigrationEnd.Record(s, vm, $"{vm} on {v.Self}: {operation} is over: all hosts search")
                : null;
        }
        var isTargetLost = m is null || !operation.Involves(s, m.Target);
        var isSourceDone = isHandedOver || !operation.Involves(s, operation.Host);
        if (!isTargetLost || !isSourceDone) return null;
        return MigrationEnd.AfterLoss(s, found, $"{vm}: a host was lost during {operation}: all hosts search");
    }

    /// <summary>The owner's process has sent its guest away, and the task that would end it is gone.</summary>
    private static Decision? KillInert(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (!owned || s.Maintenance is not null || seen is not { Condition: VmCondition.Running, Activity.IsInert: true }) return null;
        if (seen.SearchedSince < state.Search?.Index || state.Stop is not null) return null;
        if (s.HasStray(vm) && (state.Stray!.Host != v.Self || state.Stray.Run == v.Run)) return null;
        return Decision.Record(
            "stray",
            $"the process of {vm} on {v.Self} no longer has its guest (pid {seen.Pid}): stopping it",
            new VmExited(vm, state.Epoch, ByGuest: false),
            new VmStrayFound(vm, v.Self, s.Host(v.Self).Joined, v.Run, seen.Pid));
    }
}
