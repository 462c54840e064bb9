namespace ActorHa.Core;

/// <summary>Takes over a guest that a person has started or migrated past the hook, which restores and rollbacks remove.</summary>
internal static class AdoptionRules
{
    /// <summary>
    /// The only copy that a search has found is adopted where it runs, and its disks are the newest from then on. One that ActorHa could
    /// not shut down or start again is left to a person.
    /// </summary>
    public static Decision? Adopt(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.Searched.Length == 0 || !v.IsHost) return null;
        if (Eligibility.OfHost(Purpose.Adopt, s, v, v.Self) is not null) return null;
        foreach (var found in s.Derived.Seen(v))
        {
            if (!IsAlone(s, v, found)) continue;
            if (WhyNotAdoptable(v, found) is { } why) Warn(s, v, found, why, no);
            else return Record(s, v, found);
        }
        return null;
    }

    private static bool IsAlone(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (seen.Condition != VmCondition.Running || !OnlyCopy.MayKeep(s, v, found) || MigrationRules.IsUnsettled(found)) return false;
        if (state.Search!.Results.GetValueOrDefault(v.Self) != new SearchResult(s.Host(v.Self).Joined, seen.Pid)) return false;
        if (Searches.Unsearched(s, vm) is not null || Searches.CopyHosts(s, vm).Count() > 1 || s.HasStray(vm)) return false;
        // Rule 3: its owner first makes sure that nothing of it is left there.
        return owned || !s.IsOwned(vm);
    }

    private static string? WhyNotAdoptable(View v, in SeenVm found)
    {
        var lacksMonitor = !found.Config!.HasOtherStarters && found.Seen.Epoch is null;
        if (lacksMonitor) return "ActorHa has no monitor of this QEMU";
        return OnlyCopy.IsConfiguredElsewhere(v, found.Vm) ? $"its configuration is on {v.Described[found.Vm].Home}" : null;
    }

    private static void Warn(ClusterState s, View v, in SeenVm found, string why, Refusals no)
    {
        if (v.SinceLearned(s.Vm(found.Vm).Search!.Index) <= SearchRules.AlarmAfter) return;
        no.Alarm(
            AlarmKind.StrayVm,
            found.Vm.Value,
            $"{found.Vm} runs on {v.Self} without permission, and is not protected: {why}. It is the only copy, so shut it down yourself");
    }

    private static Decision Record(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, _) = found;
        var epoch = s.LastEpoch.Next();
        List<Event> events = [.. ReplicaSources.Arrived(s, vm, v.Self), new VmAdopted(vm, v.Self, s.Host(v.Self).Joined, epoch, seen.Pid)];
        // A backup of a stopped VM ends the process that it has started.
        if (seen.Activity.IsBackup) events.Add(OperationRecords.Began(s, v, vm, seen.Activity.Task!));
        else if (!state.Wanted && WasStartedAfterItsStop(v, found))
            events.Add(new VmWanted(vm, true, seen.Activity.Task?.User ?? found.Config!.Driver));
        events.AddRange(Searches.Rest(s, vm));

        var how = state.Operation is { IsEnding: true } migration
            ? $"was migrated {(found.Config!.Capabilities.WhyNeverLive is null ? "live " : "")}from {migration.Host} to {v.Self}"
            : $"was started on or migrated to {v.Self} outside ActorHa: adopted there";
        return Decision.Record("adopt", $"{vm} {how} ({epoch}, pid {seen.Pid})", events);
    }

    /// <summary>Otherwise the process is the guest that was to stop, and it is shut down after its adoption.</summary>
    private static bool WasStartedAfterItsStop(View v, in SeenVm found)
    {
        var (state, search) = (found.State, found.State.Search!);
        var isStopOlder = state.Since <= search.Index;
        if (isStopOlder && search.AfterMaintenance) return true;
        var hasMigrated = state.Operation is { IsMigration: true } || found.Seen.Activity.CameByMigration;
        var isBeingStopped = found.Owned && state.Phase is VmPhase.Active or VmPhase.Stopping;
        if (hasMigrated || isBeingStopped) return false;
        if (isStopOlder) return true;

        // Only an agent that has seen both happen knows their order.
        var stopped = v.Learned.Of(state.Since, v.Now);
        return v.Learned.Of(search.Index, v.Now) < stopped && stopped < found.Seen.Since;
    }
}
