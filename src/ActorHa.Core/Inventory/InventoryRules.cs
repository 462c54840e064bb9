using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Each host records what it has besides the VMs that it owns. Maintenance suspends actions, but not these records.</summary>
internal static class InventoryRules
{
    /// <summary>Keeps an entry well below the journal's limit.</summary>
    private const int MaxPerEntry = 100;

    /// <summary>The guests that the cluster does not manage. It comes before any report or search, which vouches for it.</summary>
    public static Decision? RecordGuests(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v) || v.Listed is not { } listed || ReferenceEquals(s.Derived.RecordedListing, listed)) return null;
        var last = s.Host(v.Self).Inventory;
        var known = Current(s, v);
        var guests = listed.Guests.Where(guest => guest.Vm is not { } vm || !s.Vms.ContainsKey(vm))
            .Select(guest => guest with { Vm = null, DiskIds = DiskIds(guest, known), MemoryMb = guest.IsRunning ? guest.MemoryMb : 0 })
            .DistinctBy(guest => guest.Key)
            .ToList();
        ImmutableArray<HostGuest> changed =
        [
            .. guests.Where(guest => known.Guests.GetValueOrDefault(guest.Key) != guest)
                .Where(guest => !LowSpacePolicy.HoldsBack(s, v, guest, known))
                .OrderByDescending(guest => guest.IsRunning).Take(MaxPerEntry),
        ];
        ImmutableArray<string> removed = [.. known.Guests.Keys.Except(guests.Select(guest => guest.Key)).Take(MaxPerEntry)];
        var recorded = new InventoryChanged(v.Self, known.Incarnation, changed, removed) { Processes = known.Processes };
        var isOfEarlierBoot = last is { Guests.IsEmpty: false } && last.Incarnation != known.Incarnation;
        if (isOfEarlierBoot || changed.Length + removed.Length > 0)
            return Decision.Record("inventory", Sentence(v.Self, known, changed, removed), recorded);
        if (v.NearlyFull.Length == 0) s.Derived.RecordedListing = listed;
        return null;
    }

    /// <summary>
    /// The processes of managed VMs that operators start in maintenance, and how they end. It comes after their disks are recorded.
    /// </summary>
    public static Decision? RecordProcesses(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v) || (s.Maintenance is null && s.Host(v.Self).Inventory is null or { Processes.IsEmpty: true })) return null;
        var known = Current(s, v);
        InventoryChanged With(ImmutableSortedSet<VmName> processes) => new(v.Self, known.Incarnation, [], []) { Processes = processes };
        foreach (var vm in known.Processes.Where(vm => !s.Vms.ContainsKey(vm)))
            return Decision.Record("inventory", $"{vm} on {v.Self} is no longer managed", With(known.Processes.Remove(vm)));
        foreach (var found in s.Derived.Seen(v))
        {
            var (vm, state, seen, _) = found;
            if (known.Processes.Contains(vm))
            {
                if (seen.IsGone) return Ended(s, v, found, With(known.Processes.Remove(vm)));
                if (IsAccountedFor(s, v, found))
                    return Decision.Record("inventory", $"{vm} on {v.Self} is managed again", With(known.Processes.Remove(vm)));
                continue;
            }
            if (s.Maintenance is null || seen.Condition != VmCondition.Running || found.Config is not { } config) continue;
            var started = With(known.Processes.Add(vm));
            if (IsAccountedFor(s, v, found)) continue;
            var isWanted = !state.Wanted && config.HasOtherStarters && !seen.Activity.IsBackup;
            Event[] wanted = isWanted ? [new VmWanted(vm, true, seen.Activity.Task?.User ?? config.Driver)] : [];
            return Decision.Record("inventory", $"{vm} was started on or migrated to {v.Self} in maintenance", [started, .. wanted]);
        }
        return null;
    }

    /// <summary>What is recorded of a running guest stands until its host has looked at the disks again.</summary>
    private static DiskSet? DiskIds(HostGuest guest, HostInventory known) =>
        guest.DiskIds ?? (guest.IsRunning ? known.Guests.GetValueOrDefault(guest.Key)?.DiskIds : null);

    private static HostInventory Current(ClusterState s, View v) =>
        s.Host(v.Self) is { Inventory: { } last } me && last.Incarnation == me.Joined ? last : new(s.Host(v.Self).Joined);

    /// <summary>The process has a permission, or belongs to a migration that the journal follows.</summary>
    private static bool IsAccountedFor(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (owned && seen.Epoch == state.Epoch && state.Phase != VmPhase.Assigned) return true;
        return s.OperationOf(vm) is { IsMigrating: true, Migration.IsOurs: true } migration && migration.Involves(s, v.Self);
    }

    /// <summary>An operator's stop or hibernation of the last copy counts as it would have outside maintenance.</summary>
    private static Decision Ended(ClusterState s, View v, in SeenVm found, InventoryChanged gone)
    {
        var (vm, _, seen, _) = found;
        if (seen.EndedBy is not { } by || found.Config is not { } config || VmProcesses.RunsElsewhere(s, v, vm))
            return Decision.Record("inventory", $"the process of {vm} on {v.Self} has ended", gone);
        return Decision.Record(
            "inventory", $"{vm} on {v.Self} was ended by {by}", [gone, .. OperationRecords.StaysStopped(s, v, vm, by, config)]);
    }

    private static string Sentence(MemberName host, HostInventory known, ImmutableArray<HostGuest> changed, ImmutableArray<string> removed)
    {
        var news = changed.Select(guest => $"{guest} is {(guest.IsRunning ? "running" : "stopped")}")
            .Concat(removed.Select(key => $"{known.Guests[key]} is gone, or managed now"));
        return $"unmanaged guests on {host}: {string.Join(", ", news.DefaultIfEmpty("none"))}";
    }
}
