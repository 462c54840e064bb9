namespace ActorHa.Core;

/// <summary>
/// Rule 20: a VM that may have gone to another host is not started before every host has searched for it, or is proven off. A single copy
/// is left to <see cref="AdoptionRules"/>; any other is killed first.
/// </summary>
internal static class SearchRules
{
    /// <summary>A search takes milliseconds. One that keeps a VM waiting for this long needs an operator.</summary>
    public static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(10);

    /// <summary>A host records what it has found, and ends the searches that are complete with that.</summary>
    public static Decision? Search(ClusterState s, View v, Refusals no)
    {
        var isHere = v.IsHost && s.Host(v.Self).Boot == v.Boot && s.Host(v.Self).IsLiving;
        if (isHere && BeginDue(s, v) is { } due) return due;
        if (s.Derived.Searched.Length == 0) return null;
        foreach (var vm in s.Derived.Searched) Warn(s, v, vm, no);
        if (!isHere) return null;
        var results = s.Derived.Seen(v).Select(seen => ResultOf(s, v, seen)).OfType<VmSearched>().ToList();
        var after = s.Evolve(results, s.Index + 1);
        var complete = s.Derived.Searched.Where(vm => WhyOpen(after, v, vm) is null).ToList();
        if (results.Count + complete.Count == 0) return null;
        var ends = complete.SelectMany(vm => Searches.Rest(s, vm).Prepend(new VmSearchEnded(vm)));
        return Decision.Record("search", Sentence(s, v, results, complete), [.. results, .. OutdatedMemory(s, results), .. ends]);
    }

    private static Decision? BeginDue(ClusterState s, View v)
    {
        if (!s.Derived.AnyNeedsHost) return null;
        var due = s.Config.Vms.Keys.Where(vm => Placer.NeedsHost(s, vm) && Searches.IsDue(s, v, vm)).ToList();
        if (due.Count == 0) return null;
        return Decision.Record(
            "search",
            $"{string.Join(", ", due)} may have been migrated unnoticed before the loss of its host: the others search",
            due.SelectMany(vm => Searches.AfterLoss(s, v, vm)));
    }

    /// <summary>This host's result, where it is known and not in the journal yet.</summary>
    private static VmSearched? ResultOf(ClusterState s, View v, SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (state.Search is not { } search || seen.SearchedSince < search.Index) return null;
        if (seen.Condition is VmCondition.Unknown or VmCondition.Starting or VmCondition.Stopping) return null;
        if (MigrationRules.IsUnsettled(found) || seen.IsRebooting) return null;
        var isCopy = seen.Condition == VmCondition.Running && !(owned && seen.Epoch == state.Epoch);
        var result = new SearchResult(s.Host(v.Self).Joined, isCopy ? seen.Pid : 0);
        return search.Results.GetValueOrDefault(v.Self) == result ? null : new VmSearched(vm, v.Self, result.Incarnation, result.Pid);
    }

    /// <summary>A copy may end before it is adopted or stopped, and nothing else would then record that the VM has run.</summary>
    private static IEnumerable<Event> OutdatedMemory(ClusterState s, List<VmSearched> results) => results
        .Where(result => result.Pid > 0 && s.Vm(result.Vm).SavedOn is not null)
        .Select(result => new VmMemoryOutdated(result.Vm));

    private static string? WhyOpen(ClusterState s, View v, VmName vm)
    {
        if (Searches.WhyIncomplete(s, vm) is { } why) return why;
        if (s.Vm(vm).Operation is { IsMigrating: true } migration) return $"waits for {migration}";
        if (s.PhaseOf(vm) == VmPhase.Active) return null;
        // A proof is about one boot. An operator may have powered the host on since, and used it without its agent.
        foreach (var (host, _) in s.Derived.Others(v.Self))
            if (HostReports.IsUpWithoutAgent(s, v, host, vm) && s.Vm(vm).Search!.Awaits(host))
                return $"waits for the agent of {host}, which has power: it may run there (start that agent, or switch the host off)";
        return null;
    }

    private static void Warn(ClusterState s, View v, VmName vm, Refusals no)
    {
        if (s.Vm(vm) is not { Wanted: true, Search: { } search } || !s.Config.Vms.ContainsKey(vm)) return;
        if (v.SinceLearned(search.Index) <= AlarmAfter || WhyOpen(s, v, vm) is not { } why) return;
        var after = s.PhaseOf(vm) == VmPhase.Active ? "would not be restarted: it " : "";
        no.Alarm(AlarmKind.VmSearch, vm.Value, $"{vm} {after}{why}");
    }

    private static string Sentence(ClusterState s, View v, List<VmSearched> results, List<VmName> complete)
    {
        var ended = complete.Count == 0 ? "" : $"no other copy of {string.Join(", ", complete)} runs on any host";
        if (complete.Exists(vm => !s.Vm(vm).Search!.Hosts.IsEmpty)) ended += " that could have received it";
        if (results.Count == 0) return ended;
        var copies = results.Where(result => result.Pid > 0).Select(result => $"{result.Vm} (pid {result.Pid})").ToList();
        var found = copies.Count == 0 ? "no VM" : string.Join(", ", copies);
        var isExpected = results.TrueForAll(result => s.Vm(result.Vm).Operation is { IsMigration: true });
        var mayBeMeant = copies.Count > 0 && results.TrueForAll(result => s.Vm(result.Vm).Search!.AfterMaintenance);
        var searched = isExpected
            ? $"{v.Self} has searched after the migration and found {(copies.Count == 0 ? "no other process" : found)}"
            : $"{v.Self} has searched and found {found} running {(mayBeMeant ? "outside ActorHa" : "without permission")}";
        return ended.Length == 0 ? searched : $"{searched}; {ended}";
    }
}
