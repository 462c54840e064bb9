namespace ActorHa.Core;

/// <summary>A planned stop that has failed, because the guest has not shut down in time. It may still do so.</summary>
/// <param name="Index">The entry that says so.</param>
/// <param name="Target">The host that the VM was to move to; null = none.</param>
public sealed record TimedOutStop(long Index, MemberName? Target)
{
    /// <summary>The VM's failed stop, until its process ends or an operator starts or stops it; null = none.</summary>
    public static TimedOutStop? Of(VmState vm) => vm is { Active: true, TimedOutStop: { } stop } && stop.Index == vm.Since ? stop : null;
}

/// <summary>See <see cref="TimedOutStop"/>. It follows the <see cref="VmActive"/> that ends the stop.</summary>
[Since("0.9.0")]
public sealed record VmStopTimedOut(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.With(Vm, v => v with { TimedOutStop = new(index, v.MoveTo), Since = index });
}

/// <summary>See <see cref="VmState.IsStopForced"/>. A stop or a standby's move that has failed is tried again at once.</summary>
[Since("0.9.0")]
public sealed record VmStopForced(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.With(Vm, v => v with { IsStopForced = true, TimedOutStop = null, FailedMove = null });
}

/// <summary>Planned work never kills: a guest that does not shut down for a move, a stop or its removal keeps running.</summary>
internal static class PlannedStops
{
    private const string Failure = "its guest did not shut down within its stop-grace";

    /// <summary>Whether the stop that the owner begins now is planned work.</summary>
    public static bool IsPlanned(ClusterState s, in SeenVm own)
    {
        // The previous release can neither read the outcome, nor record an operator's --force.
        if (!s.AllRunThisRelease()) return false;
        if (MustEnd(s, own.Vm)) return false;
        if (own.State.MoveTo is not null && !own.State.IsMovingLive) return true;
        // The operator's stop has failed already, so this one has another reason.
        if (TimedOutStop.Of(own.State) is not null) return false;
        return own.Config is null || !own.State.Wanted;
    }

    /// <summary>Whether the stop that is under way kills a guest that outlasts its <c>stop-grace</c>.</summary>
    public static bool MayKill(ClusterState s, VmName vm) => !s.Vm(vm).IsStopPlanned || MustEnd(s, vm);

    /// <summary>What an operator's <c>--force</c> records for these VMs.</summary>
    public static IEnumerable<Event> Force(ClusterState s, IEnumerable<VmName> vms) => vms
        .Where(vm => s.IsOwned(vm) && s.AllRunThisRelease())
        .Select(vm => new VmStopForced(vm));

    /// <summary>The owner ends a stop that has left the guest running; null if this one has not.</summary>
    public static Decision? TimeOut(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, seen, _) = own;
        if (state.Stop is not { } stop || seen.LeftRunningBy != stop.Index || MayKill(s, vm)) return null;
        var why = $"{Failure} of {Spans.Of(s.StopGraceOf(vm))}";
        Event[] keepsRunning = [new VmActive(vm, state.Epoch, seen.Pid), new VmStopTimedOut(vm)];
        if (state.MoveTo is not { } target || own.Config is null)
            return Decision.Record("stop-failed", $"{vm} was not stopped, and keeps running on {v.Self}: {why}", keepsRunning);

        var reason = $"{why}. It moves when it shuts down; actorha vm move --force {vm} kills it";
        var because = $"{vm} was not moved to {target}, and stays on {v.Self}: {reason}";
        return Decision.Record("move-failed", because, [.. keepsRunning, new VmMoveFailed(vm, reason)]);
    }

    /// <summary>The guest has shut down after its stop had failed. It was asked to, so <c>on-guest-shutdown</c> does not apply.</summary>
    public static Decision FinishLate(ClusterState s, View v, in SeenVm own, TimedOutStop stop)
    {
        var vm = own.Vm;
        var what = $"the guest of {vm} has shut down on {v.Self} after its stop-grace";
        var exited = new VmExited(vm, own.State.Epoch, ByGuest: false);
        if (stop.Target is not { } target || !MayStillMove(s, own, target)) return Decision.Record("exit", what, exited);
        return Decision.Record("exit", $"{what}: it moves to {target}", exited, new VmMoveOrdered(vm, target, "actorha"));
    }

    /// <summary>Every member names a VM that is meant to be off, and runs.</summary>
    public static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state) in s.Derived.Vms)
        {
            if (TimedOutStop.Of(state) is null || !s.IsOwned(vm)) continue;
            var isConfigured = s.Config.Vms.ContainsKey(vm);
            if (isConfigured && state.Wanted) continue;
            no.Alarm(
                AlarmKind.VmDoesNotEnd,
                vm.Value,
                $"{vm} was {(isConfigured ? "told to stop" : "removed from the configuration")}, but still runs on {state.Owner!.Host}: "
                + $"{Failure}. Shut it down from inside, or kill it with actorha vm stop --force {vm}");
        }
        return null;
    }

    /// <summary>These also end a guest whose planned stop began before them.</summary>
    private static bool MustEnd(ClusterState s, VmName vm)
    {
        var state = s.Vm(vm);
        return s.IsGoingDown(state.Owner!.Host)
            || state.Health?.Restart is not null
            || state.IsStopForced
            || state is { MoveTo: not null, Move.IsForced: true }
            // The file says that this guest has nothing to shut down.
            || s.StopGraceOf(vm) == TimeSpan.Zero;
    }

    private static bool MayStillMove(ClusterState s, in SeenVm own, MemberName target) =>
        own.State is { Wanted: true, MoveTo: null }
        && s.Maintenance is null
        && !s.IsStopped
        && s.MayMove(own.Vm)
        && Eligibility.Of(Purpose.Target, s, null, own.Vm, target) is null
        && MoveTargets.WhyNot(s, own.Vm, [], target) is null;
}
