namespace ActorHa.Core;

/// <summary>"Not found on any member" does not mean "runs nowhere": a VM that was migrated away waits for an operator.</summary>
internal static class OutsideRules
{
    /// <summary>A member that has received the guest says so within this time.</summary>
    private static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The source records that a VM has left, and a target that it has arrived. It comes before the end of a process is recorded.
    /// </summary>
    public static Decision? RecordDepartureOrArrival(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state) in s.Derived.Vms)
        {
            if (state.Outside is not { } outside || !s.Config.Vms.ContainsKey(vm)) continue;
            if (v.SinceLearned(outside.Index) > AlarmAfter) no.Alarm(AlarmKind.VmOutside, vm.Value, $"{vm} {outside.Explain(vm)}");
        }

        if (!s.IsPresentBoot(v)) return null;
        foreach (var found in s.Derived.Seen(v))
        {
            if (found.State.Outside is null && Left(s, v, found) is { } left) return left;
            if (found.State.Outside is not null && HasArrived(s, v, found))
                return Decision.Record("outside", $"{v.Self} has received {found.Vm}", new VmReturned(found.Vm));
        }
        return null;
    }

    /// <summary>Whether the process here is the guest that left. An incomplete one may be receiving it from outside the cluster.</summary>
    public static bool IsTheOneThatLeft(in SeenVm found) =>
        found.Seen is { Condition: VmCondition.Running, Activity: { CameByMigration: true, IsInert: false } };

    /// <summary>What records that an operator's migration may have led outside the cluster before its source was lost.</summary>
    public static Event[] AfterLoss(in SeenVm found, VmOperation operation) => HasKnownTarget(found, operation.Migration)
        ? []
        : [new VmLeftCluster(found.Vm, $"was being migrated by a person when {operation.Host} was lost")];

    /// <summary>
    /// A member that receives a person's migration cannot tell its sender:
    /// 1. The guest is migrated from a host to a machine outside the cluster, and that host has not recorded the end.
    /// 2. The guest is migrated back to another host, which takes itself for the target of the first migration.
    /// 3. That migration fails, and the guest goes on outside.
    /// A hypervisor that commits migrations itself says where the VM is.
    /// </summary>
    private static bool HasKnownTarget(in SeenVm found, VmMigration? migration) =>
        migration is { IsOurs: true } or { Phase: MigrationPhase.HandedOver }
        || found.Config?.Capabilities.CommitsMigrations != false;

    /// <summary>
    /// What a host's first report in a restored journal says of departures. That report ends its ownership of every VM that has no process
    /// here, so <see cref="RecordDepartureOrArrival"/> would come too late.
    /// </summary>
    public static IEnumerable<Event> AfterRestore(ClusterState s, View v)
    {
        foreach (var found in s.Derived.Seen(v))
        {
            var isOutside = found.State.Outside is not null;
            var hasLeft = found.Owned && WasMigratedAway(found);
            var isUnrecorded = hasLeft && !isOutside;
            if (isUnrecorded) yield return Departure(v, found.Vm);
            // A newer epoch was assigned by the lost entries, which knew where the VM had gone.
            var runsAgain = found.Seen is { Condition: VmCondition.Running, Epoch: { } epoch } && epoch.CompareTo(found.State.Epoch) > 0;
            if (isOutside && runsAgain) yield return new VmReturned(found.Vm);
        }
    }

    private static bool WasMigratedAway(in SeenVm found)
    {
        if (found is not { Seen.IsGone: true, Config: not null }) return false;
        // An agent that starts on a journal without its newest entries learns of the departure before it knows the epoch.
        var hasLeftUnseen = found.Seen is { Condition: VmCondition.Absent, Order: 0, Activity.WasMigrated: true };
        return found.Seen.MigratedUnder == found.State.Epoch || (hasLeftUnseen && found is { Owned: true, State.Active: true });
    }

    private static VmLeftCluster Departure(View v, VmName vm) =>
        new(vm, $"was migrated away from {v.Self}, and no member has received it");

    /// <summary>Only once the journal has the process: until then, nothing else keeps the VM from being started.</summary>
    private static bool HasArrived(ClusterState s, View v, in SeenVm found)
    {
        if (!IsTheOneThatLeft(found)) return false;
        if (VmProcesses.HasUnowned(s, found.Vm, v.Self)) return true;
        var isTarget = s.OperationOf(found.Vm)?.Migration?.Target == v.Self;
        return isTarget || found is { Owned: true, State.Active: true };
    }

    private static Decision? Left(ClusterState s, View v, in SeenVm found)
    {
        if (!WasMigratedAway(found)) return null;
        var vm = found.Vm;
        var wasOurs = WasOwnersProcess(v, found);
        if (!wasOurs && !WasOnlyUnownedProcess(s, v, vm)) return null;
        var migration = s.OperationOf(vm)?.Migration;
        if (IsSentToMember(migration) && HasKnownTarget(found, migration)) return null;

        Event[] ended = wasOurs ? [new VmExited(vm, found.State.Epoch, ByGuest: false)] : [];
        var search = s.OperationOf(vm) is { IsMigrating: true } ? [] : Searches.Begin(s, v, vm);
        return Decision.Record("outside", $"{vm} was migrated away from {v.Self} outside ActorHa", [Departure(v, vm), .. ended, .. search]);
    }

    private static bool WasOwnersProcess(View v, in SeenVm found)
    {
        if (!found.Owned) return false;
        if (found.State.Active) return true;

        // Once the journal has the VM's end here and its run elsewhere, the same departure is not recorded again.
        if (found.State.RanByHand) return false;
        return found.State.Stop is not null || found.EndedUnwatched(v);
    }

    /// <summary>For a process that operators started here. If another host has one now, the guest went there.</summary>
    private static bool WasOnlyUnownedProcess(ClusterState s, View v, VmName vm) =>
        VmProcesses.HasUnowned(s, vm, v.Self) && !VmProcesses.RunsElsewhere(s, v, vm);

    private static bool IsSentToMember(VmMigration? migration) =>
        migration is { Phase: >= MigrationPhase.Sending and not MigrationPhase.Cancelling } or { WasSent: true };
}
