namespace ActorHa.Core;

/// <summary>Cancels a move that has not finished.</summary>
public sealed record CancelMove(VmName Vm, string Operator) : Command(Operator);

/// <summary>Whether a move is live or offline, and the beginning of a live one.</summary>
internal static class MoveRules
{
    /// <summary>A move waits this long for a target whose heartbeats are missing.</summary>
    private static readonly TimeSpan TargetSilence = TimeSpan.FromSeconds(10);

    /// <summary>The events that order a move. Beside an older member it is offline.</summary>
    public static Event[] Order(ClusterState s, VmName vm, MemberName target, MoveMode mode, string person, bool isForced = false)
    {
        var ordered = new VmMoveOrdered(vm, target, person);
        var needsPlan = mode != MoveMode.Offline || s.Config.Vms[vm].HasOtherStarters;
        var planned = new VmMovePlanned(vm, mode, person) { IsForced = isForced };
        return needsPlan && OperationRecords.CanRecord(s) ? [ordered, planned] : [ordered];
    }

    /// <summary>Why no VM can be moved live in this cluster; null if one can.</summary>
    public static string? WhyNeverLive(ClusterState s) =>
        Readers.WhyNot(s, [new SchemaAddition("live migration", new Version(0, 3, 0))]);

    /// <summary>What an operator's cancellation records, or why it is refused.</summary>
    public static Decision Cancel(ClusterState s, CancelMove c)
    {
        if (!s.Config.Vms.ContainsKey(c.Vm)) return Decision.Refused($"there is no VM {c.Vm}");
        var (state, reason) = (s.Vm(c.Vm), $"{c.Operator} cancelled it");
        var because = $"{c.Operator} cancels the move of {c.Vm}";
        if (s.OperationOf(c.Vm) is { IsMigrating: true } operation)
        {
            if (operation.Migration is not { IsOurs: true } m)
                return Decision.Refused($"{c.Vm} is in {operation}: cancel that in the hypervisor");
            if (m.Failure is not null) return Decision.Already($"the move of {c.Vm} is being aborted already");
            if (m.Phase >= MigrationPhase.Sent) return Decision.Refused($"it is too late: {c.Vm} has already been copied to {m.Target}");
            return Decision.Record("vm move cancel", because, new VmMigrationFailed(c.Vm, reason, IsImpossible: false));
        }
        if (state.MoveTo is null) return Decision.Already($"{c.Vm} is not being moved");
        if (s.PhaseOf(c.Vm) != VmPhase.Active) return Decision.Refused($"it is too late: {c.Vm} has already been shut down for its move");
        Event dropped = OperationRecords.CanRecord(s) ? new VmMoveFailed(c.Vm, reason) : new VmMoveDropped(c.Vm, reason);
        return Decision.Record("vm move cancel", because, dropped);
    }

    /// <summary>The source begins a live move when its hypervisor has said that it can be live.</summary>
    public static Decision? Begin(ClusterState s, View v, Refusals no)
    {
        if (v.Stopping && !s.Host(v.Self).Leaving) return null;
        foreach (var own in s.Own(v))
        {
            var (vm, state, seen, _) = own;
            if (!state.IsMovingLive || own.Config is not { } config || state.MoveTo == v.Self) continue;
            var (target, plan) = (state.MoveTo!.Value, state.Move!);
            if (s.OperationOf(vm) is { } open)
            {
                if (open.IsOverridden) return GiveUp(s, vm, $"it is busy with {open}", isImpossible: true);
                if (!open.IsMigration) no.Say(vm.Value, $"the move of {vm} to {target} waits for {open} (--force does not wait)");
                continue;
            }
            if (state.Search is not null || s.HasStray(vm) || seen.Condition != VmCondition.Running) continue;
            if (seen.SearchedSince < plan.Index || seen.Activity.IsBusy) continue;
            if (seen.Migration.Of(plan.Index)[MigrationStep.Check] is not { } check) continue;
            if ((check.HasFailed ? check.Text : WhyNotLive(state, config)) is { } why) return GiveUp(s, vm, why, isImpossible: true);
            if (Eligibility.Of(Purpose.BeginMove, s, null, vm, target) is { } obstacle)
                return GiveUp(s, vm, obstacle.Text, isImpossible: false);
            if (v.Peer(target).Verdict == Verdict.Alive) return Began(s, v, own, check.Text);
            if (v.SinceLearned(plan.Index) > TargetSilence)
                return GiveUp(s, vm, $"the agent of {target} is not heard", isImpossible: false);
        }
        return null;
    }

    /// <summary>A move that cannot be live goes on offline, if it may. After any other failure the VM stays where it is.</summary>
    public static Decision GiveUp(ClusterState s, VmName vm, string why, bool isImpossible)
    {
        var state = s.Vm(vm);
        if (isImpossible && state.Move is { Mode: MoveMode.PreferLive } plan)
            return Decision.Record(
                "move-offline",
                $"{vm} cannot be moved live, so it is stopped and started on {state.MoveTo}: {why}",
                new VmMovePlanned(vm, MoveMode.Offline, plan.Operator) { IsForced = plan.IsForced });
        var what = isImpossible ? "cannot be moved live" : "was not moved";
        return Decision.Record(
            "move-failed", $"{vm} {what} to {state.MoveTo}, and stays on {state.LastHost}: {why}", new VmMoveFailed(vm, why));
    }

    private static string? WhyNotLive(VmState state, VmConfig config)
    {
        if (state.Unsettled is { } unsettled) return unsettled;
        // The others tell the target what the running VM is made of.
        var isBuiltFromDefinition = !config.HasOtherStarters;
        return isBuiltFromDefinition && (state.StartedWith is not null || state.Writes is not null)
            ? "its definition has changed since it was started"
            : null;
    }

    private static Decision Began(ClusterState s, View v, in SeenVm own, string offer)
    {
        var (vm, target, plan) = (own.Vm, own.State.MoveTo!.Value, own.State.Move!);
        var began = OperationRecords.Began(s, v, vm, new HypervisorTask(OperationKind.Migration, plan.Operator, "")) with
        {
            Migration = new VmMigration(target, s.Host(target).Joined)
            {
                Id = plan.Index,
                IsOurs = true,
                IsCommittedByHypervisor = own.Config!.Capabilities.CommitsMigrations,
                SourceWaits = own.Config.Capabilities.SourceWaits,
                Offer = offer,
            },
        };
        return Decision.Record("migration", $"{v.Self} begins the live migration of {vm} to {target}", began);
    }
}
