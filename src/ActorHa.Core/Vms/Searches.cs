namespace ActorHa.Core;

/// <summary>When a search for a VM is needed, and what an open one waits for (rule 20).</summary>
public static class Searches
{
    /// <summary>What ends maintenance, under which people may have started or migrated any VM.</summary>
    public static Event[] EndMaintenance(ClusterState s, string by)
    {
        Event[] searches = [.. s.Config.Vms.Keys.Select(vm => new VmSearchBegan(vm, AfterMaintenance: true))];
        return [new MaintenanceEnded(by), .. CanSearch(s) ? searches : []];
    }

    /// <summary>Members of earlier versions cannot.</summary>
    public static bool CanSearch(ClusterState s) => s.AllRead(new VmSearchEnded(default));

    /// <summary>
    /// The search that an owner begins for a VM that has vanished; none where no other host could be running it unnoticed.
    /// </summary>
    public static Event[] Begin(ClusterState s, View v, VmName vm)
    {
        // A copy that is known blocks the start already, and beginning again would only delay its adoption.
        if (Copies(s, vm).Any(host => host != v.Self)) return [];
        var others = s.Derived.Others(v.Self).Any(other => other.State.IsLiving || v.Peer(other.Host).Power == Power.On);
        return others && CanSearch(s) ? [new VmSearchBegan(vm, AfterMaintenance: false)] : [];
    }

    /// <summary>
    /// The VM's host was lost, and another one is up without an agent that watches it: a migration to there would have gone unnoticed on
    /// both sides.
    /// </summary>
    public static bool IsDue(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm) is not { Owner: { } lost, Search: null } || s.IsOwned(vm)) return false;
        if (s.Config.Vms.GetValueOrDefault(vm)?.HasOtherStarters != true) return false;
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            if (host == lost.Host || !h.IsLiving) continue;
            if (v.Peer(host).Verdict is Verdict.AgentSilent or Verdict.Degraded) return CanSearch(s);
        }
        return false;
    }

    /// <summary>Another host on which a copy waits to be adopted; null = none.</summary>
    public static MemberName? CopyElsewhere(ClusterState s, VmName vm, MemberName self) =>
        s.HasStray(vm) ? null : Copies(s, vm).Where(host => host != self).Cast<MemberName?>().FirstOrDefault();

    /// <summary>Whether a VM that should run cannot before this host has answered, or is proven off.</summary>
    public static bool WaitsFor(ClusterState s, VmName vm, MemberName host)
    {
        if (s.Vm(vm) is not { Search: { } search, Wanted: true } state) return false;
        var copies = Copies(s, vm).ToList();
        if (s.Owns(host, vm)) return copies.Exists(other => other != host);
        // A migration that cannot end would keep every other operation from the VM.
        if (s.PhaseOf(vm) == VmPhase.Active && state.Operation is not { IsEnding: true }) return false;
        if (search.Results.ContainsKey(host) && !copies.Contains(host)) return false;
        return HostCapacity.Allowed(s, s.Config.Vms[vm], state).Any(other => other != host);
    }

    /// <summary>What the open search for a VM waits for, for people; null where none is open.</summary>
    public static string? WhyWait(ClusterState s, VmName vm) =>
        s.Vm(vm).Search is null ? null : WhyIncomplete(s, vm) ?? "waits for the end of the search for it on all hosts";

    /// <summary>Why the journal does not allow the search to end; null where it does.</summary>
    public static string? WhyIncomplete(ClusterState s, VmName vm)
    {
        if (Unsearched(s, vm) is { } host)
            return $"waits for {host} to search for it: it may have been started on or migrated to that host";
        return Copies(s, vm).Select(there => $"waits for its copy on {there} to be adopted or stopped").FirstOrDefault();
    }

    /// <summary>A host that may be up and has not searched yet; null = none.</summary>
    public static MemberName? Unsearched(ClusterState s, VmName vm)
    {
        foreach (var (host, h) in s.Derived.Configured)
            if (h.IsLiving && s.Vm(vm).Search?.Results.ContainsKey(host) == false) return host;
        return null;
    }

    public static IEnumerable<MemberName> Copies(ClusterState s, VmName vm) => s.Vm(vm).Search is not { } search
        ? []
        : search.Results
            .Where(result => result.Value.Pid > 0 && s.Config.Hosts.ContainsKey(result.Key))
            .Where(result => !s.IsOver(result.Key, result.Value.Incarnation))
            .Select(result => result.Key);
}
