using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>When a search for a VM is needed, and what an open one waits for (rule 20).</summary>
public static class Searches
{
    /// <summary>A host notices a process that a migration has brought within this time.</summary>
    private static readonly TimeSpan NoticedWithin = TimeSpan.FromSeconds(15);

    /// <summary>The events that end maintenance, during which operators may have started or migrated any VM.</summary>
    public static Event[] EndMaintenance(ClusterState s, string by)
    {
        Event[] searches = [.. s.Config.Vms.Keys.Select(vm => new VmSearchBegan(vm, AfterMaintenance: true))];
        return [new MaintenanceEnded(by), .. searches];
    }

    /// <summary>
    /// The search that an owner begins for a VM that has vanished; none where no other host could be running it unnoticed.
    /// </summary>
    public static Event[] Begin(ClusterState s, View v, VmName vm)
    {
        // The end of maintenance begins one for every VM.
        if (s.Maintenance is not null) return [];
        // A copy that is known blocks the start already, and beginning again would only delay its adoption.
        if (CopyHosts(s, vm).Any(host => host != v.Self)) return [];
        var others = s.Derived.Others(v.Self).Any(other => other.State.IsLiving || HostReports.IsUpWithoutAgent(s, v, other.Host, vm));
        return others ? [new VmSearchBegan(vm, AfterMaintenance: false)] : [];
    }

    /// <summary>Whether the VM's host was lost, and other hosts have to search for it before it fails over.</summary>
    public static bool IsDue(ClusterState s, View v, VmName vm) => AfterLoss(s, v, vm).Length > 0;

    /// <summary>Whether the search after the loss of the VM's host is due, or so young that it may be expected to end at once.</summary>
    public static bool IsBriefAfterLoss(ClusterState s, View v, VmName vm) => s.Vm(vm).Search is { } search
        ? !search.Hosts.IsEmpty && v.SinceLearned(search.Index) < TimeSpan.FromMilliseconds(500)
        : IsDue(s, v, vm);

    /// <summary>
    /// The search for a VM whose host was lost; none where no third host could have received it by a migration that nobody recorded.
    /// </summary>
    public static Event[] AfterLoss(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm) is not { Owner: { } lost, Search: null } state || s.IsOwned(vm)) return [];
        if (s.Config.Vms.GetValueOrDefault(vm)?.HasOtherStarters != true) return [];
        if (UnwatchedHost(s, v, vm) is not null) return [new VmSearchBegan(vm, AfterMaintenance: false)];
        // An agent notices a migration to its host only at its next scan.
        var thirds = s.Derived.Others(v.Self).Where(h => h.Host != lost.Host && h.State.IsLiving).Select(h => h.Host).ToList();
        var reachable = thirds.FindAll(host => v.HeardOf(v.Peer(host)) > v.HeardOf(v.Peer(lost.Host)) - NoticedWithin);
        // A guest that was being stopped may have been migrated just before. A host that has booted again was away for too long.
        var mayHaveRun = state.Phase is VmPhase.Active or VmPhase.Stopping;
        if (!mayHaveRun || reachable.Count == 0 || s.Host(lost.Host).IsLiving) return [];
        var search = new VmSearchBegan(vm, AfterMaintenance: false) { Hosts = [v.Self, .. reachable] };
        return [new VmExited(vm, state.Epoch, ByGuest: false), search];
    }

    /// <summary>
    /// A third host without a working agent, to which the VM of a lost host could have been migrated unnoticed on both sides; null = none.
    /// </summary>
    public static MemberName? UnwatchedHost(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm).Owner is not { } lost || s.IsOwned(vm) || s.Config.Vms.GetValueOrDefault(vm)?.HasOtherStarters != true) return null;
        foreach (var (host, state) in s.Derived.Others(v.Self))
            if (host != lost.Host && state.IsLiving && v.Peer(host).Verdict is Verdict.AgentSilent or Verdict.Degraded) return host;
        return null;
    }

    /// <summary>The search that ends a migration. If ActorHa has led it, only its two hosts can have the guest.</summary>
    public static VmSearchBegan AfterMigration(ClusterState s, VmName vm)
    {
        var (state, all) = (s.Vm(vm), new VmSearchBegan(vm, AfterMaintenance: false));
        if (state.Operation is not { Migration: { IsOurs: true } m } operation || s.Config.Hosts.Count <= 2) return all;
        // The source's process has ended without this migration, so an operator may have migrated it elsewhere.
        if (!state.Active && !m.WasSent && (m.Failure is not null || m.Phase < MigrationPhase.Sending)) return all;
        ImmutableSortedSet<MemberName> pair = [operation.Host, m.Target];
        var postponed = s.Config.Hosts.Keys.Except(pair).Where(host => Presence.Of(s, vm, host).IsThere != false);
        return all with { Hosts = pair, Postponed = [.. postponed] };
    }

    /// <summary>What follows the end of the open search: the rest of an earlier one.</summary>
    public static Event[] Rest(ClusterState s, VmName vm) => s.Vm(vm).Search is { Postponed.IsEmpty: false } search
        ? [new VmSearchBegan(vm, search.AfterMaintenance) { Hosts = search.Postponed }]
        : [];

    /// <summary>
    /// Whether the open search keeps a running VM from being migrated between these two. A migration adds no writer, so it does not wait
    /// for a third host.
    /// </summary>
    public static bool HoldsUpMigration(ClusterState s, VmName vm, MemberName source, MemberName target)
    {
        if (s.Vm(vm).Search is not { } search) return false;
        return search.Awaits(source) || search.Awaits(target) || CopyHosts(s, vm).Any();
    }

    /// <summary>Another host on which a copy waits to be adopted; null = none.</summary>
    public static MemberName? CopyElsewhere(ClusterState s, VmName vm, MemberName self) =>
        s.HasStray(vm) ? null : CopyHosts(s, vm).Where(host => host != self).Cast<MemberName?>().FirstOrDefault();

    /// <summary>Whether a VM that should run cannot before this host has answered, or is proven off.</summary>
    public static bool WaitsFor(ClusterState s, VmName vm, MemberName host)
    {
        if (s.Vm(vm) is not { Search: { } search, Wanted: true } state) return false;
        var copies = CopyHosts(s, vm).ToList();
        if (s.Owns(host, vm)) return copies.Exists(other => other != host);
        // A migration that cannot end would keep every other operation from the VM.
        if (s.PhaseOf(vm) == VmPhase.Active && state.Operation is not { IsEnding: true }) return false;
        if (!search.Awaits(host) && !copies.Contains(host)) return false;
        return HostCapacity.Allowed(s, vm).Any(other => other != host);
    }

    /// <summary>What the open search for a VM waits for, as text; null if none is open.</summary>
    public static string? WhyWait(ClusterState s, VmName vm) =>
        s.Vm(vm).Search is null ? null : WhyIncomplete(s, vm) ?? "waits for the end of the search for it on all hosts";

    /// <summary>Why the journal does not allow the search to end; null where it does.</summary>
    public static string? WhyIncomplete(ClusterState s, VmName vm)
    {
        if (Unsearched(s, vm) is { } host)
            return $"waits for {host} to search for it: it may have been started on or migrated to that host";
        return CopyHosts(s, vm).Select(there => $"waits for its copy on {there} to be adopted or stopped").FirstOrDefault();
    }

    /// <summary>A host that may be up and has not searched yet; null = none.</summary>
    public static MemberName? Unsearched(ClusterState s, VmName vm)
    {
        foreach (var (host, h) in s.Derived.Configured)
            if (h.IsLiving && s.Vm(vm).Search?.Awaits(host) == true) return host;
        return null;
    }

    /// <summary>The hosts on which the open search has found a process without permission.</summary>
    public static IEnumerable<MemberName> CopyHosts(ClusterState s, VmName vm) =>
        s.Vm(vm).Search is { } search ? search.Results.Keys.Where(host => search.HasCopyOn(s, host)) : [];
}
