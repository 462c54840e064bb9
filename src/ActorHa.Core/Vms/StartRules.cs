namespace ActorHa.Core;

/// <summary>When a host starts a VM that it owns.</summary>
internal static class StartRules
{
    /// <summary>
    /// Rule 2: each start of a process has its own permission, committed by the agent process that starts it. All VMs that may start now
    /// share an entry.
    /// </summary>
    public static Decision? Start(ClusterState s, View v, Refusals no)
    {
        if (Array.TrueForAll(s.Own(v), o => o.State.Phase == VmPhase.Active)) return null;
        var under = StartsUnderWay(s, v);
        var down = s.Own(v).Where(own => own.State.Phase != VmPhase.Active && own.Seen.IsGone && !v.Permits(own.State.Start));
        List<Decision> starts = [];

        // Once one VM only waits for its turn, so do all after it. Their other obstacles are examined when a start has ended.
        Obstacle? noTurn = null;
        foreach (var own in down.OrderByDescending(static o => o.Config?.Priority ?? 0))
        {
            var (vm, state, _, _) = own;
            if (noTurn is null && StopReasons.WhyLeave(s, v, own) is not null) continue;
            // StartOrderRules.RecordTimeoutOrEnd says so, on every member.
            if (StartDependencies.WhyWait(s, vm) is not null) continue;
            if ((noTurn ?? Eligibility.OfStart(s, v, own, under + starts.Count)) is { } obstacle)
            {
                if (obstacle.Kind == ObstacleKind.TooManyStarts) noTurn = obstacle;
                if (noTurn is not null && starts.Count > 0) break;
                no.Say(vm.Value, $"{vm} is not started yet: {obstacle.Text}");
                continue;
            }
            if (own.EndedUnwatched(v) && Searches.Begin(s, v, vm) is [var search])
            {
                if (starts.Count > 0) break;
                return Decision.Record(
                    "search",
                    $"{vm} may have run and been migrated while no agent was watching: all hosts search",
                    state.Stop is null ? [search] : [new VmExited(vm, state.Epoch, ByGuest: false), search]);
            }
            var starting = new VmStarting(vm, state.Epoch, state.Owner!.Incarnation, v.Run);
            starts.Add(Decision.Record("start", $"{vm} is started on {v.Self} ({state.Epoch})", starting));
        }
        return starts.Count > 0 ? Decision.Together(starts) : null;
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
