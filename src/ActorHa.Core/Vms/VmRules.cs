namespace ActorHa.Core;

/// <summary>Rules about the ownership of VMs: which host takes one, and when it stops and releases it.</summary>
internal static class VmRules
{
    /// <summary>Rule 3: a VM is released only when drained: stopped by this agent's own order, reaped and flushed.</summary>
    public static Decision? Release(ClusterState s, View v, Refusals no)
    {
        if (s.Host(v.Self).Reported < s.Restored) return null;
        foreach (var own in s.Own(v))
        {
            var (vm, state, seen, _) = own;
            if (WhyDropMove(s, v, own) is { } why)
                return Decision.Record("move-dropped", $"{vm} stays on {v.Self}: {why}", new VmMoveDropped(vm, why));
            if ((StopReasons.WhyLeave(s, v, own) ?? WhyNotStay(s, v, own)) is not { } reason) continue;
            // A host that is shut down with VMs on record would be fenced when the maintenance ends, perhaps in a firmware update.
            var isLeftBehind = s.Host(v.Self).Leaving && seen.IsGone;
            if (s.Maintenance is not null && !isLeftBehind) { no.Say(vm.Value, $"{vm} stays: maintenance ({reason})"); continue; }
            if (VmEligibility.WhyNotStop(s, v, vm) is { } busy) { no.Say(vm.Value, $"{vm} {busy}: {reason}"); continue; }
            if ((StopOrder.WhyNotYet(s, v, own) ?? ClusterStopRules.WhyNotYet(s, v, own)) is { } order)
            {
                no.Say(vm.Value, order);
                continue;
            }
            // A backup may have begun since the last search.
            if (state is { Active: true, MoveTo: not null, Move: { } plan } && seen.SearchedSince < plan.Index) continue;
            if (!v.Permits(state.Stop)) return Stopping(s, v, own, reason);
            if (seen.Order != state.Stop!.Index || seen.Condition != VmCondition.Absent)
            {
                no.Say(vm.Value, $"{vm} is being stopped on {v.Self}: {reason}");
                continue;
            }
            if (RunningDisks.IsUnrecorded(s, v, own))
            {
                no.Say(vm.Value, $"{vm} is not released by {v.Self} before its new disks are recorded");
                continue;
            }
            return Released(s, v, own, reason);
        }
        return null;
    }

    /// <summary>
    /// Every member names a VM that its host cannot release. It may still write, so it stays owned there (CASES.md, 41).
    /// </summary>
    public static Decision? WarnOfStuck(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state) in s.Derived.Stopping)
            if (v.SinceLearned(state.Stop!.Index) > s.StopGraceOf(vm) + VmLifecycle.KillTakes)
                no.Alarm(
                    AlarmKind.VmDoesNotEnd,
                    vm.Value,
                    $"{vm} was {(PlannedStops.MayKill(s, vm) ? "killed" : "stopped")} on {state.Owner!.Host}, "
                    + "but its process is still there or its disks are not released: it cannot start yet");
        return null;
    }

    /// <summary>A host takes what placement gives it; one host records what finds no place.</summary>
    public static Decision? Take(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        if (!v.Well) no.Alarm(AlarmKind.Degraded, v.Self.Value, $"{v.Self} is unhealthy: {v.WhyUnwell}: it takes no VM");
        var takes = Takeover.Takes(s, v);
        if (!takes.Events.IsEmpty) return new Decision("take", takes.Sentence, takes.Events, []);
        if (HostReports.Awaited(s) is { } awaited)
            return no.Alarm(
                AlarmKind.JournalPutBack,
                awaited.Value,
                $"the journal was restored from a backup: no VM starts until {awaited} has reported its VMs or is proven off");
        if (HostEligibility.WhyUnarmed(s, v) is { } unarmed && WatchdogArming.Needed(s, v))
            no.Say(v.Self.Value, $"{v.Self} takes and starts no VM yet: {unarmed}");
        if (!Takeover.MayTake(s, v)) return null;
        foreach (var placed in Placer.Place(s, Eligibility.UsableHosts(s, v)))
            if (placed.Host == v.Self && HostReports.UpAndUnlooked(s, v, placed.Vm) is { } host)
                no.Alarm(
                    AlarmKind.VmWaits,
                    placed.Vm.Value,
                    $"{placed.Vm} waits for the agent of {host}, which has power: it may run there already (or actorha power off {host})");
        return null;
    }

    private static Decision Stopping(ClusterState s, View v, in SeenVm own, string reason)
    {
        var stopping = new VmStopping(own.Vm, own.State.Epoch, v.Run, reason) { IsPlanned = PlannedStops.IsPlanned(s, own) };
        var search = own.EndedUnwatched(v) ? Searches.Begin(s, v, own.Vm) : [];
        return Decision.Record("stop", $"{own.Vm} is stopped on {v.Self}: {reason}", [stopping, .. search]);
    }

    private static Decision Released(ClusterState s, View v, in SeenVm own, string reason)
    {
        var (vm, state, seen, _) = own;
        var gaveUp = s.HasFailedTooOften(vm);
        // The message distinguishes a VM that has failed from one that was stopped on request.
        var left = gaveUp ? $"is released by {v.Self}" : $"has stopped on {v.Self}";
        var killed = seen.WasKilled ? $"; it did not shut down within its stop-grace of {Spans.Of(s.StopGraceOf(vm))}, and was killed" : "";
        var released = new VmReleased(vm, state.Epoch, gaveUp) { WasKilled = seen.WasKilled };
        var noted = gaveUp ? LeftHosts.Note(s, vm, v.Self, LeaveCause.StartFailed) : [];
        var search = seen.MayHaveMoved ? Searches.Begin(s, v, vm) : [];
        return Decision.Record("release", $"{vm} {left}: {reason}{killed}", [.. search, released, .. noted]);
    }

    /// <summary>The reason for a stop has passed, and no start has followed. The VM would count as stopping for ever.</summary>
    private static string? WhyNotStay(ClusterState s, View v, in SeenVm own)
    {
        if (own.State.Stop is not { } stop || !own.Seen.IsGone) return null;
        var isOverdue = v.SinceLearned(stop.Index) > s.StopGraceOf(own.Vm) && v.Now - own.Seen.Since > TimeSpan.FromSeconds(2);
        return isOverdue ? "it could not be started again" : null;
    }

    /// <summary>A guest is not shut down for a target that would not take it: it would only boot where it was.</summary>
    private static string? WhyDropMove(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, _, _) = own;
        if (state.MoveTo is not { } target || target == v.Self || own.Config is null) return null;
        if (state.Operation is { IsMigrating: true }) return null;
        var isAboutToStop = state is { Active: true, IsMovingLive: false };
        return Eligibility.Of(isAboutToStop ? Purpose.BeginMove : Purpose.Target, s, null, vm, target)?.Text;
    }
}
