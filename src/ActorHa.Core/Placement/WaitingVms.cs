namespace ActorHa.Core;

/// <summary>Raises an alarm for every VM that should run and waits, with the reason that holds now.</summary>
internal static class WaitingVms
{
    /// <summary>The rule. Every member evaluates it, and it records nothing.</summary>
    public static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var blocked in s.Derived.BlockedStarts) no.Add(AsKnownNow(s, v, blocked));
        if (!s.Derived.AnyNeedsHost) return null;

        var usable = Eligibility.UsableHosts(s, v);
        foreach (var placed in Placer.Place(s, usable))
            if (IsWaiting(s.Vm(placed.Vm), usable)) no.Add(AlarmFor(s, v, placed));
        return null;
    }

    /// <summary>The alarms for VMs that have a host, where their start is blocked.</summary>
    public static IEnumerable<Refusal> BlockedStarts(ClusterState s) =>
        from vm in s.Vms
        where vm.Value is { Waiting: not null, Wanted: true, WaitsForAPerson: false }
        where s.PhaseOf(vm.Key) == VmPhase.Starting
        select new Refusal(vm.Key.Value, $"{vm.Key} {vm.Value.Waiting}", AlarmKind.VmWaits);

    /// <summary>Only the owner renews the reason. That of a silent owner may be over, and may tell people to stop another guest.</summary>
    private static Refusal AsKnownNow(ClusterState s, View v, Refusal blocked)
    {
        var vm = new VmName(blocked.Subject);
        var owner = s.Vm(vm).Owner!.Host;
        if (owner == v.Self || v.Peer(owner).IsHeard) return blocked;
        return new(vm.Value, $"{vm} waits for its host {owner}, which was starting it and is not heard", AlarmKind.VmWaits);
    }

    /// <summary>
    /// A VM is without a host for a moment in every failover and every move. It counts as waiting once a host has recorded that, or if no
    /// host is left that could record it.
    /// </summary>
    private static bool IsWaiting(VmState vm, HashSet<MemberName> usable)
    {
        if (vm.WaitsForAPerson) return false;
        var hasRun = vm.Epoch != Epoch.None;
        return vm.Waiting is not null || (hasRun && usable.Count == 0);
    }

    private static Refusal AlarmFor(ClusterState s, View v, Placed placed)
    {
        var vm = placed.Vm;
        if (DiskAccess.WhyNotFree(s, v, vm, []) is { } inUse) return new(vm.Value, $"{vm} {inUse}", AlarmKind.VmWaits);
        if (placed.Host is { } host) return new(vm.Value, $"{vm} waits for {host} to take it", AlarmKind.VmWaits);
        var kind = placed.Kind switch
        {
            WaitKind.FailedEverywhere => AlarmKind.VmFailed,
            WaitKind.RestoredJournal => AlarmKind.JournalPutBack,
            _ => AlarmKind.VmWaits,
        };
        return new(vm.Value, $"{vm} {WithWayOut(s, v, vm, placed.Reason)}", kind);
    }

    /// <summary>Only this member's view can tell whether a replicated VM's source is on its way back.</summary>
    private static string? WithWayOut(ClusterState s, View v, VmName vm, string? reason)
    {
        if (s.Vm(vm).Replication is not { } r || SourceWait.MayBeReturning(s, v, r)) return reason;

        var waitsForItsSource = reason == ZfsReplicaHosts.WhyWait(s, vm, r);
        return waitsForItsSource ? ZfsReplicaHosts.WhyWait(s, vm, r, offersLoss: true) : reason;
    }
}
