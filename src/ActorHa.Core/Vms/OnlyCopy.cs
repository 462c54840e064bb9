namespace ActorHa.Core;

/// <summary>
/// Whether a process without permission may be its VM's only one. That is never killed: a search keeps others from starting the VM, and
/// <see cref="AdoptionRules"/> takes the process over.
/// </summary>
internal static class OnlyCopy
{
    /// <summary>Three readings of a hypervisor's configuration: by then it shows whether a migration was committed.</summary>
    private static readonly TimeSpan DescribedWithin = TimeSpan.FromSeconds(15);

    /// <summary>For a VM without an open search: false if the process has no guest, or something else may write to its disks.</summary>
    public static bool MayBe(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (found.Config is not { } config || seen.Activity.IsInert == true || IsBeingKilled(s, v, found)) return false;
        if (seen.IsSecondCopy) return false;
        if (state.Outside is not null && !OutsideRules.IsTheOneThatLeft(found)) return false;

        var hasProcessElsewhere = !owned && s.PhaseOf(vm) is VmPhase.Active or VmPhase.Stopping;
        if (hasProcessElsewhere && LostHosts.Responds(v, state.Owner!.Host)) return false;

        var users = s.Derived.Disks(v);
        var live = seen.Disks is { } disks ? v.DisksOf(vm, config with { Definition = disks.Definition }) : null;
        return users.Conflict(vm, live ?? users.NeededBy(vm)) is not { Host: not null };
    }

    /// <summary>The search for other copies. It waits for no host if none may have one.</summary>
    public static VmSearchBegan Search(ClusterState s, View v, VmName vm)
    {
        var mayBeElsewhere = s.Config.Hosts.Keys.Any(host => host != v.Self && Presence.Of(s, vm, host).IsThere != false);
        var asksAll = mayBeElsewhere || Searches.IsDue(s, v, vm) || s.Vm(vm).Search is not null || HostReports.Awaited(s) is not null;
        return new(vm, AfterMaintenance: false) { Hosts = asksAll ? [] : [v.Self] };
    }

    /// <summary>Whether the open search may still show that this process is the one to keep.</summary>
    public static bool MayKeep(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (state.Search is not { } search || found.Config is null || IsBeingKilled(s, v, found)) return false;
        if (seen.IsSecondCopy) return false;
        if (MigrationRules.IsLeftOver(v, found)) return false;
        if (s.IsOwned(vm) && !owned) return !RunsAtItsOwner(state, search);

        var isUncommitted = IsConfiguredElsewhere(v, vm) && v.SinceLearned(Math.Max(state.Since, search.Index)) > DescribedWithin;
        if (isUncommitted && (seen.Activity.CameByMigration || state.Operation is { IsMigration: true })) return false;
        // Of several copies, one is kept: that on its last host, or else on the first by name.
        var self = v.Self;
        return self == state.LastHost || Searches.CopyHosts(s, vm).All(other => other != state.LastHost && other.CompareTo(self) >= 0);
    }

    /// <summary>Proxmox VE commits a migration by moving the configuration: until then the copy here is incomplete.</summary>
    public static bool IsConfiguredElsewhere(View v, VmName vm) => v.Described.GetValueOrDefault(vm)?.Home is { } home && home != v.Self;

    private static bool IsBeingKilled(ClusterState s, View v, in SeenVm found) => found.State.Stray?.Host == v.Self && s.HasStray(found.Vm);

    /// <summary>An owner reports only after it has recorded the end of its process: what is active then was seen running.</summary>
    private static bool RunsAtItsOwner(VmState state, VmSearch search) =>
        search.Results.GetValueOrDefault(state.Owner!.Host) is { } result && (state.Active || result.Pid > 0);
}
