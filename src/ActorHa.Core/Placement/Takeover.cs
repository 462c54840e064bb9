using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Which VMs without an owner this host assigns to itself.</summary>
internal static class Takeover
{
    /// <summary>What this host takes now, with the permission to start where it may start at once.</summary>
    public static Taking Takes(ClusterState s, View v)
    {
        if (!MayTake(s, v)) return Taking.Nothing;
        var usable = Eligibility.UsableHosts(s, v);
        // The VMs of a lost host are placed together, or the first whose search ends would go before those that matter more.
        if (Placer.Place(s, usable).Any(placed => Searches.IsBriefAfterLoss(s, v, placed.Vm))) return Taking.Nothing;
        if (Placer.Place(s, usable).Any(placed => ZfsReplicaHosts.AreReporting(s, v, placed.Vm))) return Taking.Nothing;
        var isArmed = HostEligibility.WhyUnarmed(s, v) is null;
        var (events, words) = (new List<Event>(), new List<string>());
        var epoch = s.LastEpoch;
        foreach (var placed in Placer.Place(s, usable))
        {
            var (vm, host, reason) = placed;
            // A search takes milliseconds, and has an alarm of its own where it does not.
            if (s.Vm(vm).Search is not null || s.OperationOf(vm) is not null) continue;
            // Until its host has looked for it, a guest that was just added is also listed as an unmanaged writer of its own disks.
            var isBeingAdded = host is null && HostReports.Unlooked(s, vm) is not null;
            if (!isBeingAdded && DiskAccess.WhyNotFree(s, v, vm, events) is { } inUse) (host, reason) = (null, inUse);
            if (host is null)
            {
                // In a new cluster the host that its rules need joins within moments.
                if (s.Derived.Relations.HasPlacementRules(vm) && AwaitsAllHosts(s, v, vm)) continue;
                if (s.Vm(vm).Waiting == reason || !WaitReasons.AreOurs(s, v, usable, vm)) continue;
                events.Add(RetryRules.Waits(s, vm, reason));
                words.Add($"{vm} {reason}");
                continue;
            }
            if (!isArmed || !IsOurs(s, v, placed)) continue;
            epoch = epoch.Next();
            events.Add(new VmAssigned(vm, v.Self, s.Host(v.Self).Joined, epoch));
            words.Add($"{vm} → {v.Self} ({epoch})");
        }
        return new([.. WithStarts(s, v, events)], string.Join(", ", words));
    }

    /// <summary>
    /// The events, with a start behind each assignment that may have one. The question is asked of the state after all assignments, because
    /// a VM may have to wait for another one that gets its host in the same entry.
    /// </summary>
    private static List<Event> WithStarts(ClusterState s, View v, List<Event> events)
    {
        if (!events.Exists(e => e is VmAssigned)) return events;
        var after = s.Evolve(events, s.Index + 1);
        var starts = StartRules.StartsUnderWay(s, v);
        List<Event> all = [];
        foreach (var e in events)
        {
            all.Add(e);
            if (e is not VmAssigned { Vm: var vm } assigned) continue;
            if (v.Vms.GetValueOrDefault(vm) is not { IsGone: true } seen) continue;
            var own = new SeenVm(vm, after.Vm(vm), seen, Owned: true) { Config = s.Config.Vms[vm] };
            if (Eligibility.OfStart(after, v, own, starts) is not null) continue;
            all.Add(new VmStarting(vm, assigned.Epoch, assigned.Incarnation, v.Run));
            starts++;
        }
        return all;
    }

    /// <summary>Whether this host would take any VM now, if its watchdog were armed.</summary>
    public static bool WouldTake(ClusterState s, View v)
    {
        if (!MayTake(s, v)) return false;
        foreach (var placed in Placer.Place(s, Eligibility.UsableHosts(s, v)))
            if (IsOurs(s, v, placed) && DiskAccess.WhyNotFree(s, v, placed.Vm, []) is null) return true;
        return false;
    }

    public static bool MayTake(ClusterState s, View v) =>
        s.Derived.AnyNeedsHost && Eligibility.OfHost(Purpose.Failover, s, v, v.Self) is null;

    /// <summary>Whether placement gives the VM to this host, and now.</summary>
    private static bool IsOurs(ClusterState s, View v, Placed placed)
    {
        if (placed.Host != v.Self || AwaitsItsHost(s, v, placed.Vm, v.Self)) return false;
        if (Searches.IsDue(s, v, placed.Vm)) return false;
        if (SeveralFailures.HoldsBack(s, v, placed.Vm)) return false;
        return HostReports.UpAndUnlooked(s, v, placed.Vm) is null;
    }

    /// <summary>During <c>startup-grace</c>, a VM that never ran waits for its preferred host, unless that host is proven off.</summary>
    private static bool AwaitsItsHost(ClusterState s, View v, VmName vm, MemberName chosen)
    {
        if (s.Vm(vm).Replication is not null) return false;
        if (Spreading.Applies(s, s.Config.Vms[vm]) || s.Derived.Relations.HasPlacementRules(vm)) return AwaitsAllHosts(s, v, vm);
        var hasNeverRun = s.Vm(vm).Epoch == Epoch.None;
        var isInGrace = v.Now - v.Started < s.Config.Timers.StartupGrace;
        if (!hasNeverRun || !isInGrace) return false;

        var preferred = HostCapacity.Allowed(s, vm).FirstOrDefault();
        if (preferred == chosen || s.Host(preferred) is not { Leaving: false, IsAvoided: false } h) return false;
        var mayStillCome = h.IsLiving || h.Joined == Incarnation.None;
        return mayStillCome && HostCapacity.HasRoom(s, preferred, vm);
    }

    private static bool AwaitsAllHosts(ClusterState s, View v, VmName vm) => s.Vm(vm).Epoch == Epoch.None && Spreading.AwaitsHosts(s, v);
}

/// <summary>The VMs that a host takes, in the entry that frees them or in one of their own.</summary>
/// <param name="Events">What is recorded.</param>
/// <param name="Sentence">Text for the operator; empty when there is nothing.</param>
internal sealed record Taking(ImmutableArray<Event> Events, string Sentence)
{
    /// <summary>None.</summary>
    public static readonly Taking Nothing = new([], "");

    /// <summary>The text as a suffix for the explanation of the entry that frees them.</summary>
    public string Behind => Sentence.Length > 0 ? $": {Sentence}" : "";
}
