namespace ActorHa.Core;

/// <summary>Records what becomes of the processes of the VMs that this host owns, and restarts those that have ended.</summary>
internal static class ProcessRules
{
    /// <summary>
    /// A blocked start is retried every few seconds this many times: longer than an NFSv4 server keeps a dead client's locks (90 s).
    /// </summary>
    private const int QuickTries = 40;

    /// <summary>A start that goes on by itself raises no alarm for so long. ext4 holds each volume of a container up for 42 s.</summary>
    private static readonly TimeSpan UsualBackgroundStart = TimeSpan.FromMinutes(2);

    /// <summary>Records the supervisors' observations of this host's VMs: running, ended or failed. The running share an entry.</summary>
    public static Decision? Observe(ClusterState s, View v, Refusals no)
    {
        List<Decision>? running = null;
        foreach (var own in s.Own(v))
        {
            var isRunning = own.Seen.Condition == VmCondition.Running && own.Seen.Epoch == own.State.Epoch;
            var decision = isRunning ? ObserveRunning(s, v, own) : ObserveEnd(s, v, own, no);
            if (decision is { Rule: "active" }) (running ??= []).Add(decision);
            else if (decision is not null && running is null) return decision;
        }
        return running is null ? null : Decision.Together(running);
    }

    private static Decision? ObserveRunning(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, seen, _) = own;
        if (PlannedStops.TimeOut(s, v, own) is { } timedOut) return timedOut;

        var mayBeAdopted = state.Stop is null && s.Maintenance is null;
        if (mayBeAdopted && OperationRules.IsToAdopt(s, own)) return null;

        var isUnconfirmed = state.Phase != VmPhase.Active && state.Operation is not { IsMigration: true };
        if (isUnconfirmed && KeepsRunning(s, v, own))
            return Decision.Record(
                "active",
                $"{vm} runs on {v.Self} ({state.Epoch}, pid {seen.Pid})",
                [new VmActive(vm, state.Epoch, seen.Pid), .. EndOfChoice(vm, state, v.Self)]);

        var hasFailed = state is not { Failures: 0, Tries: 0, PowerOffs: 0, GaveUpOn.IsEmpty: true };
        var isSteady = v.Now - seen.Since > own.Config?.SteadyAfter;
        return hasFailed && isSteady ? Decision.Record("steady", $"{vm} is stable again", new VmSteady(vm, state.Epoch)) : null;
    }

    /// <summary>An operator's choice of a host's disks outlasts failed starts, and ends when the guest has run on them.</summary>
    private static Event[] EndOfChoice(VmName vm, VmState state, MemberName host) =>
        state is { Storage: { IsAccepted: true } chosen, Start: not null } && chosen.Host == host
            ? [new VmStorageRecorded(vm, chosen with { IsAccepted = false })]
            : [];

    /// <summary>Nobody executes a stop that this agent process did not commit. Without a reason to leave, the VM keeps running.</summary>
    private static bool KeepsRunning(ClusterState s, View v, in SeenVm own)
    {
        if (own.State.Phase != VmPhase.Stopping) return true;
        return !v.Permits(own.State.Stop) && StopReasons.WhyLeave(s, v, own) is null;
    }

    private static Decision? ObserveEnd(ClusterState s, View v, in SeenVm own, Refusals no)
    {
        var (vm, state, seen, _) = own;
        var isMaintenance = s.Maintenance is not null;
        if (isMaintenance && HasEnded(s, v, own))
            no.Alarm(AlarmKind.Maintenance, vm.Value, $"{vm} has ended ({seen.Detail}): it is not restarted because maintenance is on");

        var wasActive = state.Phase == VmPhase.Active && seen.IsGone;
        if (!wasActive && !HasOwnStartEnded(v, own)) return null;
        if (MigrationRules.IsHandOverDue(s, vm)) return null;

        if (isMaintenance && !wasActive) return null;

        if (seen.Blocked > 0) return ObserveBlocked(s, v, own, no);
        if (OperationRules.Exit(s, v, own) is { } exit) return exit;
        if (isMaintenance)
            return Decision.Record("exit", $"{vm} has ended on {v.Self} ({seen.Detail})", new VmExited(vm, state.Epoch, ByGuest: false));

        var failed = new VmFailed(vm, state.Epoch, seen.Detail);
        return Vanished(s, v, own, failed) ?? RestartOrFail(s, v, own, failed);
    }

    /// <summary>Whether this agent's newest start has failed, or its process has ended.</summary>
    private static bool HasOwnStartEnded(View v, in SeenVm own)
    {
        if (own.State.Start is not { } start || start.Run != v.Run) return false;
        return own.Seen is { IsGone: true, Condition: not VmCondition.Absent } && own.Seen.Order == start.Index;
    }

    private static Decision? ObserveBlocked(ClusterState s, View v, in SeenVm own, Refusals no)
    {
        var (vm, _, seen, _) = own;
        var goesOnByItself = seen.Activity.IsStarting && v.Now - seen.Since < UsualBackgroundStart;
        return goesOnByItself ? no.Say(vm.Value, $"{vm} is being started on {v.Self}: {seen.Detail}") : Retry(s, v, own);
    }

    private static Decision RestartOrFail(ClusterState s, View v, in SeenVm own, VmFailed failed)
    {
        var (vm, state, seen, _) = own;
        var after = s.Evolve([failed], s.Index + 1);
        if (Eligibility.OfStart(after, v, own with { State = after.Vm(vm) }) is not null)
            return Decision.Record("failed", $"{vm} has ended ({seen.Detail})", failed);

        var starting = new VmStarting(vm, state.Epoch, state.Owner!.Incarnation, v.Run);
        return Decision.Record("restart", $"{vm} has ended ({seen.Detail}): started again on {v.Self}", failed, starting);
    }

    /// <summary>Rule 20: begins a search for a VM that has gone for another reason than a crash. Null if it cannot be elsewhere.</summary>
    private static Decision? Vanished(ClusterState s, View v, in SeenVm own, VmFailed failed)
    {
        var (vm, _, seen, _) = own;
        // Absent is what ended before this agent began to watch.
        if (!seen.MayHaveMoved && seen.Condition != VmCondition.Absent) return null;
        if (Searches.Begin(s, v, vm) is not [var search]) return null;
        if (seen.Condition != VmCondition.StartFailed)
        {
            var how = seen.Detail.Length > 0 ? $" ({seen.Detail})" : "";
            return Decision.Record(
                "search", $"{vm} has ended on {v.Self}{how} and may have been migrated: all hosts search", failed, search);
        }
        // Refused again after a search, it has really failed.
        var clear = v.ClearHosts.Of(vm);
        return s.Derived.Others(v.Self).All(other => !other.State.IsLiving || clear.Contains(other.Host))
            ? null
            : Decision.Record("search", $"{vm} is not started on {v.Self} yet ({seen.Detail}): all hosts search", search);
    }

    private static bool HasEnded(ClusterState s, View v, in SeenVm own) =>
        own is { State.Wanted: true, Seen.IsGone: true }
        && !VmProcesses.RunsElsewhere(s, v, own.Vm);

    /// <summary>A start that was blocked is no failure: its reason is recorded, and it is tried again for as long as that lasts.</summary>
    private static Decision? Retry(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, seen, _) = own;
        // A VM that waits for a person is not tried again, so what blocked its last try may be over.
        var reason = DiskAccess.WhyWaitForAPerson(s, vm) ?? $"waits on {v.Self}, and is tried again: {seen.Detail}";
        if (state.Waiting != reason) return Decision.Record("blocked", $"{vm} {reason}", new VmWaiting(vm, reason));
        var pause = seen.Blocked > QuickTries ? s.Config.Timers.RetryMost : s.Config.Timers.RetryFirst * Math.Min(seen.Blocked, 3);
        if (v.Now - seen.Since < pause || StopReasons.WhyLeave(s, v, own) is not null) return null;
        if (Eligibility.OfStart(s, v, own) is not null) return null;
        return Decision.Record(
            "start", $"{vm} is tried again on {v.Self} ({state.Epoch})", new VmStarting(vm, state.Epoch, state.Owner!.Incarnation, v.Run));
    }
}
