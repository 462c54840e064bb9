namespace ActorHa.Core;

/// <summary>Rules that keep the journal in step with the disks that VMs really have: a VM starts on those that it last wrote to.</summary>
internal static class DiskRules
{
    /// <summary>A host records changes that were made to a running VM's disks. It comes before any restart or release.</summary>
    public static Decision? RecordChanges(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v)) return null;
        foreach (var own in s.Derived.Seen(v))
        {
            if (HasOutlivedOthers(s, v, own))
                return Decision.Record(
                    "disks",
                    $"the process of {own.Vm} on {v.Self} is its only one again",
                    new VmProcessAdopted(own.Vm, own.State.Epoch, own.Seen.Pid));
            if (RunningDisks.LiveOf(s, v, own) is not { } live) continue;
            var change = RunningDisks.Change(s, v, own, live);
            // A change based on an older definition would undo the rest of a new one. The driver recomputes it at once.
            if (change is not null && live.BasedOn != own.Config!.Definition && own.Seen.Condition == VmCondition.Running) continue;
            if (Record(s, own, live, change) is { } decision) return decision;
        }
        return null;
    }

    /// <summary>A disk that only one host has ties its VM to that host.</summary>
    public static Decision? Pin(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, told, state, config) in s.Derived.Described(v))
        {
            if (told.LocalDisk is not { } local) continue;
            var isTied = local.Length > 0 && config.Failover && state.Replication is null;
            var pin = isTied && told.Home is { } home ? new VmPin(home, local) : null;
            if (pin == state.Pin || !DescribeRules.IsMine(s, v, vm)) continue;
            return Decision.Record("pin", pin is null ? $"{vm} is no longer tied to one host" : Tied(vm, pin), new VmPinned(vm, pin));
        }
        return null;
    }

    /// <summary>Names, on every member, the VMs that are tied to a host and the disks that two VMs have.</summary>
    public static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var alarm in s.Derived.Disks(v).Alarms) no.Add(alarm);
        foreach (var (vm, state) in s.Derived.Vms)
            if (state is { Pin: { } pin, Wanted: true } && s.Config.Vms.ContainsKey(vm))
                no.Alarm(AlarmKind.LocalDisk, vm.Value, Tied(vm, pin));
        // After a restore, the guests that run have yet to be reported.
        if (HostReports.Awaited(s) is not null) return null;
        // One that was released has its alarm from placement.
        foreach (var (vm, state) in s.Derived.Unstarted)
            if ((DiskAccess.WhyWaitForAPerson(s, vm, state) ?? s.Derived.Disks(v).WhyWait(vm)) is { } why)
                no.Alarm(AlarmKind.VmDisks, vm.Value, $"{vm} {why}");
        return null;
    }

    /// <summary>A copy that an operator ran beside the owner's process is gone, so that process has the newest disks.</summary>
    private static bool HasOutlivedOthers(ClusterState s, View v, in SeenVm own) =>
        own is { Owned: true, State: { RanByHand: true, Active: true, Search: null, Outside: null }, Seen.Condition: VmCondition.Running }
        && own.Seen.Epoch == own.State.Epoch && s.Maintenance is null && s.OperationOf(own.Vm) is null
        && !VmProcesses.RunsElsewhere(s, v, own.Vm);

    private static string Tied(VmName vm, VmPin pin) => $"{vm} is neither moved from {pin.Host} nor failed over: {pin.Reason}";

    private static Decision? Record(ClusterState s, in SeenVm own, LiveDisks live, VmDisksChanged? change)
    {
        var (vm, state, seen, _) = own;
        var unsettled = live.Unsettled.Length > 0 ? live.Unsettled : null;
        var records = live.Records.Length > 0 ? live.Records : null;
        // Once the end of the process is recorded, its last report does not revoke an operator's decision to start it.
        var isOver = seen.Condition != VmCondition.Running && own.Owned && state.Phase == VmPhase.Assigned;
        if (isOver && unsettled is not null) unsettled = state.Unsettled;
        if (change is null && unsettled == state.Unsettled && records == state.Records) return null;
        var news = new List<(Event Event, string Words)>();
        if (change is not null) news.Add((change, $"now writes to {change.Disks}: its definition follows"));
        if (unsettled != state.Unsettled)
            news.Add((new VmDisksUnsettled(vm, unsettled), unsettled is null ? "has settled disks" : $"may change its disks: {unsettled}"));
        if (records != state.Records) news.Add((new VmSnapshotsRecorded(vm, records), "has a new list of snapshots and checkpoints"));
        return Decision.Record("disks", $"{vm} {string.Join("; it ", news.Select(n => n.Words))}", news.Select(n => n.Event));
    }
}
