namespace ActorHa.Core;

/// <summary>Finds VM processes that run without permission.</summary>
internal static class StrayRules
{
    /// <summary>A process without permission is recorded and then stopped, unless it may be the only copy (CASES.md, 44).</summary>
    public static Decision? StopStray(ClusterState s, View v, Refusals no)
    {
        // Until a host has reported after a restore, any of its processes may be legitimate.
        if (!v.IsHost || s.Host(v.Self).Reported < s.Restored) return null;
        foreach (var found in s.Derived.Seen(v))
        {
            var (vm, state, seen, owned) = found;
            var hasEnded = state.Stray is { } old && old.Host == v.Self && seen.IsGone;
            if (!hasEnded && (seen.Condition != VmCondition.Running || MayRun(state, seen, owned))) continue;
            // It is adopted with this host's report.
            if (RestoreRules.IsToAdopt(s, v.Self, vm, seen)) continue;
            if (RestoreRules.IsPeoplesOwn(s, vm, seen)) continue;
            if (hasEnded)
            {
                var gone = state.Operation is { IsEnding: true } ? $"the unused process of {vm}" : $"{vm} without permission";
                return Decision.Record("stray", $"{gone} is gone from {v.Self}", new VmStrayStopped(vm, v.Self));
            }
            if (s.Maintenance is not null)
            {
                no.Alarm(
                    AlarmKind.Maintenance,
                    vm.Value,
                    $"{vm} runs on {v.Self} without permission: it keeps running because maintenance is on");
                continue;
            }
            if (OperationRules.IsToAdopt(s, found) || MigrationRules.IsPartOfOne(s, v, found)) continue;
            if (OnlyCopy.MayKeep(s, v, found)) continue;
            if (state.Search is null && OnlyCopy.MayBe(s, v, found))
                return Decision.Record(
                    "search",
                    $"{vm} runs on {v.Self}, and may be the only copy: the hosts search for other copies",
                    OnlyCopy.Search(s, v, vm));

            var isExpected = state.Operation is { IsEnding: true } ending && ending.Involves(s, v.Self);
            if (!isExpected) no.Alarm(AlarmKind.StrayVm, vm.Value, $"{vm} runs on {v.Self} without permission: stopping it");
            // A copy that appeared after the recorded one was stopped needs its own entry.
            if (state.Stray is { } known && known.Host == v.Self && known.Run == v.Run
                && v.OwnEntries.Contains(known.Index) && seen.Order != known.Index) continue;
            var what = isExpected ? $"the migration of {vm} has left a process on {v.Self}" : $"{vm} runs on {v.Self} without permission";
            return Decision.Record(
                "stray", $"{what} (pid {seen.Pid}): stopping it", new VmStrayFound(vm, v.Self, s.Host(v.Self).Joined, v.Run, seen.Pid));
        }
        return null;
    }

    /// <summary>Permission to run: owned by this boot of this host, under this epoch, and as its only process here.</summary>
    private static bool MayRun(VmState state, VmObservation seen, bool owned) => owned && seen.Epoch == state.Epoch && !seen.IsSecondCopy;
}
