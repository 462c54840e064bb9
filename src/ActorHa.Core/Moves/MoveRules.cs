namespace ActorHa.Core;

/// <summary>Cancels a move that has not finished.</summary>
public sealed record CancelMove(VmName Vm, string Operator) : Command(Operator);

/// <summary>Whether a move is live or offline, and the beginning of a live one.</summary>
internal static class MoveRules
{
    /// <summary>A move waits this long for a target whose heartbeats are missing.</summary>
    private static readonly TimeSpan TargetSilence = TimeSpan.FromSeconds(10);

    /// <summary>A move that has not begun fails after this, unless it waits for a task, which may take hours.</summary>
    private static readonly TimeSpan WaitsAtMost = TimeSpan.FromMinutes(1);

    /// <summary>The events that order a move.</summary>
    public static Event[] Order(ClusterState s, VmName vm, MemberName target, MoveMode mode, string person, bool isForced = false)
    {
        var ordered = new VmMoveOrdered(vm, target, person);
        var needsPlan = isForced || mode != MoveMode.Offline || s.Config.Vms[vm].HasOtherStarters || s.Vm(vm).Unsettled is not null;
        var planned = new VmMovePlanned(vm, mode, person) { IsForced = isForced };
        return needsPlan ? [ordered, planned] : [ordered];
    }

    /// <summary>For the sentence of a command: "; web will be restarted: it is a container". Empty if all could move live.</summary>
    public static string RestartNote(ClusterState s, IEnumerable<VmName> vms) => string.Concat(
        from vm in vms
        where s.Vm(vm).Active && s.MayMove(vm)
        group vm by s.Config.Vms[vm].Capabilities.WhyNeverLive into alike
        where alike.Key is not null
        let names = PlainText.Short(string.Join(", ", alike))
        select $"; {(alike.Count() > 1 ? "each of " : "")}{names} will be restarted: {alike.Key}");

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
        // The operator's wish that it runs ends what is left of a move whose guest has not shut down.
        if (state is { MoveTo: null, Wanted: true } && TimedOutStop.Of(state) is { Target: not null })
            return Decision.Record("vm move cancel", because, new VmMoveFailed(c.Vm, reason), new VmWanted(c.Vm, true, c.Operator));
        if (state.MoveTo is null) return Decision.Already($"{c.Vm} is not being moved");
        if (s.PhaseOf(c.Vm) != VmPhase.Active) return Decision.Refused($"it is too late: {c.Vm} has already been shut down for its move");
        return Decision.Record("vm move cancel", because, new VmMoveFailed(c.Vm, reason));
    }

    /// <summary>The source begins a live move when its hypervisor has said that it can be live.</summary>
    public static Decision? Begin(ClusterState s, View v, Refusals no)
    {
        if (v.Stopping && !s.Host(v.Self).Leaving) return null;
        foreach (var own in s.Own(v))
            if (own.State.IsMovingLive && own.Config is not null && own.State.MoveTo != v.Self && Begin(s, v, own, no) is { } decision)
                return decision;
        return null;
    }

    /// <summary>The target of a move that cannot be live says whether it could boot the VM. Only then is the guest shut down.</summary>
    public static Decision? ConfirmRestart(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v)) return null;
        foreach (var (vm, state, seen, _) in s.Derived.Seen(v))
        {
            if (state is not { IsMovingLive: true, Move: { NeedsRestart: { } why } plan } || state.MoveTo != v.Self) continue;
            if (seen.Migration.Of(plan.Index)[MigrationStep.CheckStart] is not { } check || !s.IsOwned(vm)) continue;
            return check.HasFailed ? Fail(s, vm, $"{why}, and it could not be started there: {check.Text}") : Restart(s, vm, why);
        }
        return null;
    }

    /// <summary>
    /// A move that cannot be live, for a reason that lasts, goes on offline if it may and the target could start the VM. After any other
    /// failure the VM stays where it is.
    /// </summary>
    public static Decision GiveUp(ClusterState s, VmName vm, string why, bool isImpossible)
    {
        var state = s.Vm(vm);
        if (!isImpossible || state.Move is not { Mode: MoveMode.PreferLive })
            return Fail(s, vm, why, isImpossible ? "cannot be moved live" : "was not moved");
        var (target, ask) = (state.MoveTo!.Value, new VmMoveNeedsRestart(vm, why));
        // A host that is being shut down stops the guest anyway.
        if (!state.IsMovingLive || s.IsGoingDown(state.LastHost!.Value)) return Restart(s, vm, why);
        if (LeftHosts.Why(s, vm, target) == LeaveCause.StartFailed)
            return Fail(s, vm, $"{why}, and its last start there has failed (actorha vm move --offline {vm} tries it all the same)");
        return Decision.Record("move-check", $"{vm} cannot be moved live, so {target} checks whether it could start it: {why}", ask);
    }

    private static Decision? Begin(ClusterState s, View v, in SeenVm own, Refusals no)
    {
        var (vm, state, seen, _) = own;
        var (target, plan) = (state.MoveTo!.Value, state.Move!);
        if (plan.NeedsRestart is not null)
            return v.SinceLearned(plan.Index) > WaitsAtMost ? Fail(s, vm, $"{target} has not said whether it could start it") : null;
        if (s.OperationOf(vm) is { } open)
        {
            if (open.IsOverridden) return GiveUp(s, vm, $"it is busy with {open}", isImpossible: true);
            return open.IsMigration ? null : no.Say(vm.Value, $"the move of {vm} to {target} waits for {open} (--force does not wait)");
        }
        if (VmEligibility.WhyMoveWaitsForDisks(state) is { } job) return no.Say(vm.Value, $"the move of {vm} to {target} {job}");
        if (WhyNotYet(s, v, own) is var (wait, since))
            return since > WaitsAtMost ? Fail(s, vm, wait) : no.Say(vm.Value, $"the move of {vm} to {target} has not begun: {wait}");
        if (seen.Condition != VmCondition.Running || seen.SearchedSince < plan.Index || seen.Activity.IsBusy)
            return v.SinceLearned(plan.Index) > TargetSilence ? no.Say(vm.Value, $"the move of {vm} waits for its hypervisor") : null;
        if (Eligibility.Of(Purpose.BeginLiveMove, s, v, vm, target) is { } obstacle) return Fail(s, vm, obstacle.Text);
        if (WhyNotLive(state, own.Config!) is { } lasting) return GiveUp(s, vm, lasting, isImpossible: true);
        if (seen.Migration.Of(plan.Index)[MigrationStep.Check] is not { } check) return null;
        if (check.HasFailed) return GiveUp(s, vm, check.Text, check.Outcome == MigrationOutcome.Impossible);
        if (v.Peer(target).Verdict == Verdict.Alive) return Began(s, v, own, check.Text);
        return v.SinceLearned(plan.Index) > TargetSilence ? Fail(s, vm, $"the agent of {target} is not heard") : null;
    }

    /// <summary>What usually passes within moments, and for how long it has held the move up.</summary>
    private static (string Why, TimeSpan Since)? WhyNotYet(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, seen, _) = own;
        TimeSpan Since(long index) => v.SinceLearned(Math.Max(state.Move!.Index, index));
        if (Searches.HoldsUpMigration(s, vm, v.Self, state.MoveTo!.Value))
            return ($"it {Searches.WhyWait(s, vm)}", Since(state.Search!.Index));
        if (s.HasStray(vm)) return ($"a process without permission is still there, on {state.Stray!.Host}", Since(state.Stray.Index));
        var isSilent = seen.Condition == VmCondition.Unknown && v.Now - seen.Since > TargetSilence;
        return isSilent ? ($"the hypervisor of {v.Self} does not answer", Since(0)) : null;
    }

    private static Decision Restart(ClusterState s, VmName vm, string why)
    {
        var (state, plan) = (s.Vm(vm), s.Vm(vm).Move!);
        return Decision.Record(
            "move-offline",
            $"{vm} cannot be moved live, so it is stopped and started on {state.MoveTo}: {why}",
            new VmMovePlanned(vm, MoveMode.Offline, plan.Operator) { IsForced = plan.IsForced });
    }

    private static Decision Fail(ClusterState s, VmName vm, string why, string what = "was not moved") => Decision.Record(
        "move-failed", $"{vm} {what} to {s.Vm(vm).MoveTo}, and stays on {s.Vm(vm).LastHost}: {why}", new VmMoveFailed(vm, why));

    /// <summary>What the journal knows against a live move of this VM; null = nothing.</summary>
    public static string? WhyNotLive(VmState state, VmConfig config)
    {
        if (config.Capabilities.WhyNeverLive is { } never) return never;
        if (state.Unsettled is { } unsettled) return unsettled;
        // The other hypervisors send the running VM's configuration to the target.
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
