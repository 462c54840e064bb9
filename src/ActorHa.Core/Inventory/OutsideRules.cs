namespace ActorHa.Core;

/// <summary>A VM has gone where no member has it.</summary>
/// <param name="Reason">How, as in "was migrated away from pve1, and no member has received it".</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record VmDeparture(string Reason, long Index)
{
    /// <summary>For messages, after the VM's name.</summary>
    public string Explain(VmName vm) =>
        $"may run outside the cluster: it {Reason}. Make sure that it runs nowhere, then run actorha vm start {vm}";
}

/// <summary>See <see cref="VmState.Outside"/>.</summary>
[Since("0.4.0")]
public sealed record VmLeftCluster(VmName Vm, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Outside = new(Reason, index), SavedOn = null, RanByHand = true }) : s;
}

/// <summary>A member has received the VM after all, or an operator says that it does not run outside the cluster.</summary>
[Since("0.4.0")]
public sealed record VmReturned(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Outside = null, Waiting = null }) : s;
}

/// <summary>"Not found on any member" does not mean "runs nowhere": a VM that was migrated away waits for an operator.</summary>
internal static class OutsideRules
{
    /// <summary>A member that has received the guest says so within this time.</summary>
    private static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The source records that a VM has left, and a target that it has arrived. It comes before the end of a process is recorded.
    /// </summary>
    public static Decision? Follow(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state) in s.Derived.Vms)
            if (state.Outside is { } outside && s.Config.Vms.ContainsKey(vm) && v.SinceLearned(outside.Index) > AlarmAfter)
                no.Alarm(AlarmKind.VmOutside, vm.Value, $"{vm} {outside.Explain(vm)}");
        if (!s.IsPresentBoot(v)) return null;
        foreach (var found in s.Derived.Seen(v))
        {
            if (found.State.Outside is null && Left(s, v, found) is { } left) return left;
            if (found.State.Outside is not null && HasArrived(s, v, found))
                return Decision.Record("outside", $"{v.Self} has received {found.Vm}", new VmReturned(found.Vm));
        }
        return null;
    }

    /// <summary>
    /// Whether the process here is the guest that left. One that is incomplete only shows where an open migration was going.
    /// </summary>
    public static bool IsTheOneThatLeft(ClusterState s, in SeenVm found) =>
        found.Seen is { Condition: VmCondition.Running, Activity.CameByMigration: true }
        && (found.Seen.Activity.IsInert == false || s.OperationOf(found.Vm) is { IsMigration: true });

    /// <summary>What records that an operator's migration to an unknown target may have completed before its source was lost.</summary>
    public static Event[] AfterLoss(ClusterState s, in SeenVm found, VmOperation operation)
    {
        // A hypervisor that commits migrations itself says where the VM is.
        if (operation.Migration is not null || found.Config?.Capabilities.CommitsMigrations != false) return [];
        var left = new VmLeftCluster(found.Vm, $"was being migrated to an unknown target when {operation.Host} was lost");
        return s.AllRead(left) ? [left] : [];
    }

    /// <summary>
    /// What a host's first report in a restored journal says of departures. That report ends its ownership of every VM that has no process
    /// here, so <see cref="Follow"/> would come too late.
    /// </summary>
    public static IEnumerable<Event> AfterRestore(ClusterState s, View v)
    {
        foreach (var found in s.Derived.Seen(v))
        {
            var isOutside = found.State.Outside is not null;
            var hasLeft = found.Owned && WasMigratedAway(found);
            if (!isOutside && hasLeft && Departure(s, v, found.Vm) is { } left) yield return left;
            // A newer epoch was assigned by the lost entries, which knew where the VM had gone.
            var runsAgain = found.Seen is { Condition: VmCondition.Running, Epoch: { } epoch } && epoch.CompareTo(found.State.Epoch) > 0;
            if (isOutside && runsAgain) yield return new VmReturned(found.Vm);
        }
    }

    private static bool WasMigratedAway(in SeenVm found) =>
        found is { Seen.IsGone: true, Config: not null } && found.Seen.MigratedUnder == found.State.Epoch;

    /// <summary>Null while a member could not read it.</summary>
    private static VmLeftCluster? Departure(ClusterState s, View v, VmName vm)
    {
        var left = new VmLeftCluster(vm, $"was migrated away from {v.Self}, and no member has received it");
        return s.AllRead(left) ? left : null;
    }

    /// <summary>Only once the journal has the process: until then, nothing else keeps the VM from being started.</summary>
    private static bool HasArrived(ClusterState s, View v, in SeenVm found) =>
        IsTheOneThatLeft(s, found)
            && (Copies.HasUnowned(s, found.Vm, v.Self) || IsTarget(s, v, found.Vm) || (found.Owned && found.State.Active));

    private static bool IsTarget(ClusterState s, View v, VmName vm) => s.OperationOf(vm)?.Migration?.Target == v.Self;

    private static Decision? Left(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, _, owned) = found;
        if (!WasMigratedAway(found)) return null;
        // Once the journal has the VM's end here and its run elsewhere, the same departure is not recorded again.
        var wasOurs = owned && (state.Active || (!state.RanByHand && (state.Stop is not null || found.EndedUnwatched(v))));
        // For a process that operators started: if another host has one now, it went there.
        if (!wasOurs && !(Copies.HasUnowned(s, vm, v.Self) && !Copies.RunsElsewhere(s, v, vm))) return null;
        if (s.OperationOf(vm)?.Migration is { Phase: >= MigrationPhase.Sending and not MigrationPhase.Cancelling } or { WasSent: true })
            return null;
        if (Departure(s, v, vm) is not { } left) return null;
        Event[] ended = wasOurs ? [new VmExited(vm, state.Epoch, ByGuest: false)] : [];
        var search = s.OperationOf(vm) is { IsMigrating: true } ? [] : Searches.Begin(s, v, vm);
        return Decision.Record("outside", $"{vm} was migrated away from {v.Self} outside ActorHa", [left, .. ended, .. search]);
    }
}
