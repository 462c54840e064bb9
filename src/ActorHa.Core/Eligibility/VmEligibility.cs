using static ActorHa.Core.ObstacleKind;

namespace ActorHa.Core;

/// <summary>The obstacles that concern a VM, or something else that may be running it or working on it.</summary>
internal static class VmEligibility
{
    private const string AfterRestore = "have been started there before the journal was put back";

    /// <summary>ActorHa tries a live move that has failed again after this.</summary>
    private static readonly TimeSpan RetryMoveAfter = TimeSpan.FromMinutes(1);

    /// <summary>A guest that has not shut down may still be doing so, and is asked again only after this.</summary>
    private static readonly TimeSpan RetryStopAfter = TimeSpan.FromHours(1);

    /// <summary>The message for this obstacle; null if it does not apply.</summary>
    public static string? Check(ObstacleKind kind, in Question q)
    {
        var (s, v, vm, host) = q;
        var state = q.VmState;
        return kind switch
        {
            NotConfigured when !s.Config.Vms.ContainsKey(vm) =>
                s.Vms.ContainsKey(vm) ? q.Say("is no longer configured") : $"there is no VM {vm}",
            NotWanted when !state.Wanted => "an operator stopped it",
            StartedByHand when state is { Wanted: false, StartedByHand: true } =>
                q.Say($"was started outside ActorHa: first actorha vm start {vm}"),
            StartedByHand when !state.Wanted && host != default =>
                q.Say($"is still running, although it is set to be stopped: wait, or run actorha vm start {vm}"),
            NotOwned when !s.IsOwned(vm) => q.Say($"is not running: start it with actorha vm start {vm}"),
            OwnedElsewhere when s.IsOwned(vm) && !s.Owns(host, vm) =>
                q.Say($"is on {state.Owner!.Host}; to have it here: actorha vm move {vm} {host}"),
            NoFailover when !q.Config.Failover => q.Say("is not marked for failover: it stays with its host"),
            Stray when s.HasStray(vm) => $"a process without permission is still there, on {state.Stray!.Host}",
            Reported => q.Say(WhyReported(s, vm)),
            Outside when state.Outside is { } outside => q.Say(outside.Explain(vm)),
            Destroyed when state.Destroyed is { } destroyed => q.Say($"is not started: {destroyed}"),
            Search => q.Say(Searches.WhyWait(s, vm)),
            SearchDue when Searches.IsDue(s, v!, vm) => q.Say("may have been migrated to a host whose agent is not running"),
            Unlooked when HostReports.Unlooked(s, vm) is { } unlooked =>
                q.Say($"waits for {unlooked} to look for it: it may {(s.Restored > 0 ? AfterRestore : "run there already")}"),
            HostWithoutAgent when HostReports.UpAndUnlooked(s, v!, vm) is { } up =>
                q.Say($"may be running on {up}, whose agent has not looked for it"),
            ProcessHere => WhyProcessHere(q),
            Operation when s.OperationOf(vm) is { IsEnding: false } operation => q.Say($"waits for {operation}"),
            ObstacleKind.Task when s.OperationOf(vm) is { IsOverridden: false } task => q.Say($"waits for {task}; --force does not wait"),
            Migration when s.OperationOf(vm) is { IsMigration: true } migration => q.Say($"is in {migration}: wait, or cancel it"),
            MovingAway when s.Owns(host, vm) => WhyMovingAway(q),
            BeingStarted when s.Owns(host, vm) && IsBeingStarted(state, v!.Vms[vm]) => $"ActorHa is starting {vm} at this moment",
            // Both could write to one disk, even if their definitions name it by different paths.
            Renamed when state.Epoch == Epoch.None && s.Derived.Leaving is [var old, ..] =>
                q.Say($"waits until {old}, which was taken out, has ended on {s.Vm(old).Owner!.Host}: "
                    + "it may be the same VM under another name"),
            FailedThere when LeftHosts.Why(s, vm, host) == LeaveCause.GuestFailed =>
                q.Say($"has left {host} because its guest failed there"),
            MemoryUnknown when q.Config is { MemoryIsTold: true, MemoryMb: 0 } =>
                q.Say("waits until its memory is known: its hypervisor's configuration could not be read yet"),
            Frozen when FreezePolicy.IsFrozen(s, vm) => q.Say(FreezePolicy.Reason(s, state)),
            StartOrder => q.Say(StartDependencies.WhyWait(s, vm)),
            // A VM that may move is tried elsewhere. Any other is retried here indefinitely, with growing pauses.
            FailedTooOften when s.HasFailedTooOften(vm) && s.MayMove(vm) => q.Say("failed too often here"),
            GaveUpThere when state.GaveUpOn.Contains(host) => q.Say("failed too often there"),
            Backoff => WhyBackoff(s.Config.Timers, v!.Now, state, q.Own.Seen),
            MoveJustFailed when state.FailedMove is { } failed && TimedOutStop.Of(state)?.Index == failed.Index =>
                v!.SinceLearned(failed.Index) < RetryStopAfter ? failed.Reason : null,
            MoveJustFailed when state.FailedMove is { } failed && v!.SinceLearned(failed.Index) < RetryMoveAfter =>
                $"its move is tried again within a minute, or run actorha vm move --offline {vm}: {failed.Reason}",
            MoveOrdered when state.MoveTo is { } target && !s.Owns(target, vm) =>
                q.Say(WhyMoveWaitsForDisks(state) ?? $"is being moved to {target}"),
            NotAnswering when !s.Answers(vm) => q.Say("does not answer"),
            _ => null,
        };
    }

    /// <summary>Why the owner may not stop the VM yet; null if it may.</summary>
    public static string? WhyNotStop(ClusterState s, View v, VmName vm)
    {
        if (s.OperationOf(vm) is not { IsEnding: false, IsOverridden: false } operation)
            return s.IsGoingDown(v.Self) ? null : WhyMoveWaitsForDisks(s.Vm(vm));
        if (operation.IsMigration) return $"waits for {operation}";
        return s.IsGoingDown(v.Self) ? null : $"waits for {operation} (--force does not wait)";
    }

    /// <summary>A block job is the last step of the usual libvirt backup. A move waits for it as for the backup itself.</summary>
    public static string? WhyMoveWaitsForDisks(VmState state) =>
        state is { Active: true, Wanted: true, MoveTo: not null, Move: not { IsForced: true }, Unsettled: { } job }
            ? $"waits, because {job} (--force does not wait)"
            : null;

    private static string? WhyReported(ClusterState s, VmName vm)
    {
        foreach (var (host, _) in s.EachHost())
            if (Presence.IsReported(s, vm, host)) return $"waits for the process that people have started on {host}";
        return null;
    }

    private static string? WhyProcessHere(in Question q)
    {
        var (s, v, vm, host) = q;
        if (v!.Vms.GetValueOrDefault(vm) is not { } seen) return $"{host} has not searched its processes yet";
        var mayRun = seen.Condition is VmCondition.Running or VmCondition.Unknown;
        return mayRun && !s.Owns(host, vm) ? q.Say($"may already have a process on {host}") : null;
    }

    private static string? WhyMovingAway(in Question q)
    {
        var (s, _, vm, host) = q;
        // A group's move asks only about members that are headed for another host.
        if (q.Request is null) return q.Say($"is about to leave {host}: wait, or run actorha vm move --cancel {vm}");
        var isMoving = s.OperationOf(vm) is { IsOverridden: true } || q.VmState is { Stop: not null, Wanted: true };
        return isMoving ? $"ActorHa is moving {vm} away from {host}" : null;
    }

    private static bool IsBeingStarted(VmState state, VmObservation seen) =>
        state.Phase == VmPhase.Starting && !(seen.Condition == VmCondition.StartFailed && seen.Order == state.Start!.Index);

    /// <summary>The first restart follows at once, later ones wait: 1, 2, 4, … times the first pause.</summary>
    private static string? WhyBackoff(Timers timers, Instant now, VmState state, VmObservation seen)
    {
        var ends = state.Failures + state.PowerOffs;
        var wait = TimeSpan.FromTicks(ends <= 1 ? 0 : Math.Min(timers.RetryMost.Ticks, timers.RetryFirst.Ticks << Math.Min(ends - 2, 20)));
        if (now - seen.Since >= wait) return null;
        if (state.Failures == 0) return $"its guest has powered itself off {state.PowerOffs} times: next start after {Spans.Of(wait)}";
        var last = seen.Detail.Length > 0 ? $" (last failure: {seen.Detail})" : "";
        return $"it failed {state.Failures} times: next try after {wait.TotalSeconds:0.#} s{last}";
    }
}
