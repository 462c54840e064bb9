namespace ActorHa.Core;

/// <summary>When a host starts a VM that it owns.</summary>
internal static class StartRules
{
    /// <summary>Rule 2: each start of a process has its own entry, committed by the agent process that starts it.</summary>
    public static Decision? Start(ClusterState s, View v, Refusals no)
    {
        if (Array.TrueForAll(s.Own(v), o => o.State.Phase == VmPhase.Active)) return null;
        var under = StartsUnderWay(s, v);
        foreach (var own in s.Own(v).OrderByDescending(static o => o.Config?.Priority ?? 0))
        {
            var (vm, state, seen, _) = own;
            if (StopReasons.WhyLeave(s, v, own) is not null || state.Phase == VmPhase.Active || !seen.IsGone) continue;
            if (v.Permits(state.Start)) continue;
            // StartOrderRules.RecordTimeoutOrEnd says so, on every member.
            if (StartDependencies.WhyWait(s, vm) is not null) continue;
            if (Eligibility.OfStart(s, v, own, under) is { } obstacle)
            {
                no.Say(vm.Value, $"{vm} is not started yet: {obstacle.Text}");
                continue;
            }
            if (own.EndedUnwatched(v) && Searches.Begin(s, v, vm) is [var search])
                return Decision.Record(
                    "search",
                    $"{vm} may have run and been migrated while no agent was watching: all hosts search",
                    state.Stop is null ? [search] : [new VmExited(vm, state.Epoch, ByGuest: false), search]);
            return Decision.Record(
                "start", $"{vm} is started on {v.Self} ({state.Epoch})", new VmStarting(vm, state.Epoch, state.Owner!.Incarnation, v.Run));
        }
        return null;
    }

    /// <summary>The starts that count against <see cref="Policies.StartsAtOnce"/>.</summary>
    public static int StartsUnderWay(ClusterState s, View v)
    {
        var starts = 0;
        foreach (var own in s.Own(v))
        {
            if (own.State is not { Phase: VmPhase.Starting, Start: { } p } || !v.Permits(p)) continue;
            // One that is blocked only waits, and keeps no other from starting.
            if (own.Seen.Blocked == 0 || own.Seen.Order != p.Index) starts++;
        }
        return starts;
    }
}
