namespace ActorHa.Core;

/// <summary>The VM has waited long enough for the VMs that it starts after. It may start without them.</summary>
[Since("0.3.0")]
public sealed record VmOrderTimedOut(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { IsOutOfOrder = true }) : s;
}

/// <summary>The VMs that it had waited for in vain answer now. Its next start waits for them again.</summary>
[Since("0.3.0")]
public sealed record VmOrderRestored(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { IsOutOfOrder = false }) : s;
}

/// <summary>
/// A VM with <c>after</c> starts when those VMs answer. It waits on the host that has taken it, so its memory is safe, and it does not
/// count as a start that is under way.
/// </summary>
internal static class StartOrderRules
{
    /// <summary>The owner records that a wait has timed out, and any host that the order holds again. All members report it.</summary>
    internal static Decision? RecordTimeoutOrEnd(ClusterState s, View v, Refusals no)
    {
        foreach (var vm in s.Derived.OutOfOrder)
        {
            if (v.IsHost && CannotStartEither(s, v, vm))
                return Decision.Record(
                    "start-order", $"{vm} could not start either: it waits for the others again", new VmOrderRestored(vm));
            if (StartDependencies.Missing(s, vm).ToList() is [_, ..] missing)
            {
                if (s.Vm(vm).Wanted) no.Alarm(AlarmKind.StartOrder, vm.Value, $"{vm} no longer waits for {Silent(missing)}");
            }
            else if (v.IsHost)
                return Decision.Record("start-order", $"the VMs that {vm} starts after are no longer missing", new VmOrderRestored(vm));
        }
        foreach (var vm in s.Derived.Relations.Ordered)
        {
            if (s.Vm(vm).Active || !s.IsOwned(vm) || !s.Vm(vm).Wanted || s.Vm(vm).IsOutOfOrder || !IsHeldUp(s, v, vm)) continue;
            var timeout = Spans.Of(s.Config.Vms[vm].AfterTimeout);
            if (s.Owns(v.Self, vm) && s.Maintenance is null && HasTimedOut(s, v, vm))
                return Decision.Record(
                    "start-order",
                    $"{vm} starts after {timeout} without {Silent([.. StartDependencies.Missing(s, vm)])}",
                    new VmOrderTimedOut(vm));
            no.Say(vm.Value, $"{vm} {StartDependencies.WhyWait(s, vm)} (after-timeout: {timeout})");
        }
        return null;
    }

    /// <summary>What keeps all of them down is their storage, most often. When that is back, they start in their order.</summary>
    private static bool CannotStartEither(ClusterState s, View v, VmName vm)
    {
        var state = s.Vm(vm);
        if (state is { Owner: null, GaveUpOn.IsEmpty: false }) return true;
        if (!s.Owns(v.Self, vm)) return false;
        var hasFailed = state is { Phase: VmPhase.Assigned, Failures: > 1 };
        var areBothBlocked = IsBlockedHere(s, v, vm) && StartDependencies.Missing(s, vm).Any(other => IsBlocked(s, other));
        if (!hasFailed && !areBothBlocked) return false;
        // Otherwise its new wait would have timed out already.
        return v.SinceLearned(state.Since) < s.Config.Vms.GetValueOrDefault(vm)?.AfterTimeout;
    }

    /// <summary>Only the owner knows that an earlier start or stop has left no process, so that a new start is due.</summary>
    private static bool IsHeldUp(ClusterState s, View v, VmName vm)
    {
        if (StartDependencies.IsWaiting(s, vm)) return true;
        if (!s.Owns(v.Self, vm) || v.Vms.GetValueOrDefault(vm) is not { } seen || !seen.IsGone) return false;
        return !v.Permits(s.Vm(vm).Start) && StartDependencies.WhyWait(s, vm) is not null;
    }

    /// <summary>
    /// Along a chain each VM gets its own timeout, counted from the last progress of those before it. Otherwise all would time out at once.
    /// A VM that crashes again and again makes progress forever, so the sum of the timeouts is the limit. It is extended once for a VM
    /// that may just be coming up.
    /// </summary>
    private static bool HasTimedOut(ClusterState s, View v, VmName vm)
    {
        var (timeout, waited) = (s.Config.Vms[vm].AfterTimeout, v.SinceLearned(s.Vm(vm).Since));
        if (waited <= timeout) return false;
        var overdue = waited - s.Derived.Relations.LongestWait(vm);
        if (overdue > timeout) return true;
        if (StartDependencies.Missing(s, vm).Any(other => MayBeComingUp(s, v, other, vm))) return false;
        if (overdue > TimeSpan.Zero) return true;
        return StartDependencies.Missing(s, vm)
            .All(other => !StartDependencies.IsWaiting(s, other) && !IsLate(other) && v.SinceLearned(s.Vm(other).Since) > timeout);

        // Its own wait has just timed out, and its start is the next entry.
        bool IsLate(VmName other) => s.Vm(other).IsOutOfOrder && s.PhaseOf(other) == VmPhase.Assigned;
    }

    /// <summary>
    /// Whether an awaited VM has just been started, or is about to be tried again. The storage that kept it down may have returned a
    /// moment ago, and the waiting VM would then start first.
    /// </summary>
    private static bool MayBeComingUp(ClusterState s, View v, VmName awaited, VmName waiting)
    {
        var state = s.Vm(awaited);
        var hasFailedHere = state is { Phase: VmPhase.Assigned, Failures: > 0 };
        var hasFailed = s.IsOwned(awaited) ? hasFailedHere || IsBlockedHere(s, v, awaited) : !state.GaveUpOn.IsEmpty;
        if (hasFailed) return StartDependencies.NeedsAnotherTry(s, v, awaited, waiting);
        var isBeingPlaced = !s.IsOwned(awaited) && state.Waiting is null;
        var isStarted = s.IsOwned(awaited) && !StartDependencies.IsWaiting(s, awaited);
        return (isBeingPlaced || isStarted) && v.SinceLearned(state.Since) <= s.Config.Vms[waiting].AfterTimeout;
    }

    private static bool IsBlocked(ClusterState s, VmName vm) => s.PhaseOf(vm) == VmPhase.Starting && s.Vm(vm).Waiting is not null;

    /// <summary>Only the owner knows that the newest try of a blocked start has been blocked too.</summary>
    private static bool IsBlockedHere(ClusterState s, View v, VmName vm)
    {
        if (!IsBlocked(s, vm) || !s.Owns(v.Self, vm)) return false;
        return v.Vms.GetValueOrDefault(vm) is { Blocked: > 0 } seen && seen.Order == s.Vm(vm).Start?.Index;
    }

    private static string Silent(List<VmName> vms) => $"{string.Join(", ", vms)}, which {(vms.Count == 1 ? "does" : "do")} not answer";
}
