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

    /// <summary>Records the supervisors' observations of this host's VMs: running, ended or failed.</summary>
    public static Decision? Observe(ClusterState s, View v, Refusals no)
    {
        foreach (var own in s.Own(v))
        {
            var (vm, state, seen, _) = own;
            if (seen.Condition == VmCondition.Running && seen.Epoch == state.Epoch)
            {
                if (state.Stop is null && s.Maintenance is null && OperationRules.IsToAdopt(s, own)) continue;
                // Nobody executes a stop that this process did not commit. Without a reason to leave, the VM keeps running.
                var goesOn = state.Phase != VmPhase.Stopping
                    || (!v.Permits(state.Stop) && StopReasons.WhyLeave(s, v, own) is null);
                if (state.Phase != VmPhase.Active && goesOn && state.Operation is not { IsMigration: true })
                    return Decision.Record(
                        "active", $"{vm} runs on {v.Self} ({state.Epoch}, pid {seen.Pid})", new VmActive(vm, state.Epoch, seen.Pid));
                var hasFailed = state.Failures > 0 || state.Tries > 0 || state.PowerOffs > 0 || !state.GaveUpOn.IsEmpty;
                if (hasFailed && own.Config is { } c && v.Now - seen.Since > c.SteadyAfter)
                    return Decision.Record("steady", $"{vm} is stable again", new VmSteady(vm, state.Epoch));
                continue;
            }
            var lost = state.Phase == VmPhase.Active && seen.IsGone;
            var ended = state.Start is { } start && start.Run == v.Run && seen.Order == start.Index
                && seen.IsGone && seen.Condition != VmCondition.Absent;
            if (s.Maintenance is not null && HasEnded(s, v, own))
                no.Alarm(AlarmKind.Maintenance, vm.Value, $"{vm} has ended ({seen.Detail}): it is not restarted because maintenance is on");
            if (!lost && !ended) continue;
            if (MigrationRules.IsHandOverDue(s, vm)) continue;
            // Beside older members, maintenance ends without a search, so the missing process must be noticed then.
            if (s.Maintenance is not null && !(lost && Searches.CanSearch(s))) continue;
            if (seen.Blocked > 0)
            {
                var goesOnByItself = seen.Activity.IsStarting && v.Now - seen.Since < UsualBackgroundStart;
                if (goesOnByItself) no.Say(vm.Value, $"{vm} is being started on {v.Self}: {seen.Detail}");
                else if (Retry(s, v, own) is { } retry) return retry;
                continue;
            }
            if (OperationRules.Exit(s, v, own) is { } exit) return exit;
            if (s.Maintenance is not null)
                return Decision.Record(
                    "exit", $"{vm} has ended on {v.Self} ({seen.Detail})", new VmExited(vm, state.Epoch, ByGuest: false));
            var failed = new VmFailed(vm, state.Epoch, seen.Detail);
            if (Vanished(s, v, own, failed) is { } search) return search;
            var after = s.Evolve([failed], s.Index + 1);
            return Eligibility.OfStart(after, v, own with { State = after.Vm(vm) }) is null
                ? Decision.Record(
                    "restart",
                    $"{vm} has ended ({seen.Detail}): started again on {v.Self}",
                    failed,
                    new VmStarting(vm, state.Epoch, state.Owner!.Incarnation, v.Run))
                : Decision.Record("failed", $"{vm} has ended ({seen.Detail})", failed);
        }
        return null;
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
        && !Copies.RunsElsewhere(s, v, own.Vm);

    /// <summary>A start that was blocked is no failure: its reason is recorded, and it is tried again for as long as that lasts.</summary>
    private static Decision? Retry(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, seen, _) = own;
        var reason = $"waits on {v.Self}, and is tried again: {seen.Detail}";
        if (state.Waiting != reason) return Decision.Record("blocked", $"{vm} {reason}", new VmWaiting(vm, reason));
        var pause = seen.Blocked > QuickTries ? s.Config.Timers.RetryMost : s.Config.Timers.RetryFirst * Math.Min(seen.Blocked, 3);
        if (v.Now - seen.Since < pause || StopReasons.WhyLeave(s, v, own) is not null) return null;
        if (Eligibility.OfStart(s, v, own) is not null) return null;
        return Decision.Record(
            "start", $"{vm} is tried again on {v.Self} ({state.Epoch})", new VmStarting(vm, state.Epoch, state.Owner!.Incarnation, v.Run));
    }
}
