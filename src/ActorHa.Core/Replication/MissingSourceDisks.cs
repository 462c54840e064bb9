namespace ActorHa.Core;

/// <summary>
/// Rule 25: a source that runs without a VM's disks, as after a boot without its pool, counts as lost for that VM. The VM then waits for
/// those disks as it would for the host, and fails over within the same bound.
/// </summary>
internal static class MissingSourceDisks
{
    /// <summary>The source records that the disks are missing, or that they are back.</summary>
    public static Decision? Follow(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (v.Self != r.Source || r.Takeover is not null || r.StepOf(s, v.Self) is not null) return null;
        var mayWrite = Presence.HasProcess(s, vm, v.Self) || v.Vms.GetValueOrDefault(vm)?.Condition == VmCondition.Running;
        if (r.EndIn(s) is { LacksDisks: true })
            return mayWrite || facts is { LacksDisk: false }
                ? Decision.Record("replica", $"{v.Self} has the disks of {vm} again", new VmSourceEnded(vm, null))
                : null;

        if (facts is not { LacksDisk: true } || mayWrite || !MayFailOver(s, vm, r) || !s.AllRunThisRelease()) return null;
        var end = new SourceEnd(s.Host(v.Self).Joined, IsOrderly: false, LastWrite(s, v, vm, r)) { LacksDisks = true };
        return Decision.Record("replica", $"{v.Self} lacks the disks of {vm}", new VmSourceEnded(vm, end));
    }

    /// <summary>A task such as a restore removes disks for a while, and people are in charge under maintenance.</summary>
    private static bool MayFailOver(ClusterState s, VmName vm, VmReplication r) =>
        s.Config.Vms[vm] is { Failover: true, MaxDataLoss: not null }
        && s.Vm(vm) is { Wanted: true, Active: false }
        && s.OperationOf(vm) is null
        && s is { IsObserving: false, Maintenance: null }
        && !s.Host(r.Source).Leaving;

    /// <summary>The end of the source's previous boot still holds if the VM has waited on another host ever since.</summary>
    private static DateTimeOffset LastWrite(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.End is not { At: { } off } end || end.Incarnation.Next() != s.Host(v.Self).Joined) return v.Wall;
        var hasWaited = s.IsOwned(vm) && !s.Owns(v.Self, vm) && s.Vm(vm).Since <= end.Index;
        return hasWaited ? off : v.Wall;
    }
}
