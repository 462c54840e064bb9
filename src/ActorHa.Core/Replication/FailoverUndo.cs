using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A failover that this agent process has made by itself, and after which it has not seen the VM run.</summary>
/// <param name="From">The former source.</param>
/// <param name="Index">The entry that made this host the source.</param>
public sealed record UnusedReplica(MemberName From, long Index);

/// <summary>
/// Rule 25: a failover is undone if the old host returns before the VM has run on the replica. Only the agent process that has watched the
/// VM since the takeover can know that, so this knowledge is not stored.
/// </summary>
internal static class FailoverUndo
{
    /// <summary>The rule: makes the old host the source again. That host then takes the VM and its configuration back.</summary>
    public static Decision? GoBack(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, (old, index)) in v.UnusedReplicas)
        {
            if (s.Vm(vm) is not { Wanted: true, Replication: { Chosen: null, Takeover: null } r } || r.Since != index) continue;
            if (!CouldStart(s, v, vm, r, old) || !IsAtRest(s, v, vm, r)) continue;
            var back = new VmSourceChanged(vm, old, v.Wall, Snapshot: null, Loss: TimeSpan.Zero);
            return Decision.Record("replica", back.Describe(), back);
        }
        return null;
    }

    /// <summary>Whether a host's outdated disks are left as they are, because the VM is down and may yet go back to them.</summary>
    public static bool MayGoBack(ClusterState s, VmName vm) =>
        s.Vm(vm) is { Wanted: true, Active: false } && s is { Maintenance: null, IsStopped: false };

    /// <summary>See <see cref="View.UnusedReplicas"/>.</summary>
    public static ImmutableSortedDictionary<VmName, UnusedReplica> Learn(View v, ClusterState before, ClusterState after)
    {
        var unused = v.UnusedReplicas;
        foreach (var (vm, seen) in v.Vms)
        {
            if (seen.Replicated is null || before.Vm(vm).Replication is not { } r) continue;
            var isSourceNow = after.Vm(vm).Replication?.Source == v.Self;
            if (isSourceNow && IsOwnFailover(before, v, r)) unused = unused.SetItem(vm, new(r.Source, after.Index));
        }
        if (unused.IsEmpty) return unused;

        // People may change the disks in a task, and in any way under maintenance.
        var isUnguarded = after.Maintenance is not null || after.IsObserving || after.Restored != before.Restored;
        return unused.RemoveRange(unused.Keys.Where(vm => isUnguarded || after.Vm(vm).Active || after.OperationOf(vm) is not null));
    }

    /// <summary>The same after a report of the VM's supervisor. Without a majority, a VM can run and end unrecorded.</summary>
    public static ImmutableSortedDictionary<VmName, UnusedReplica> Observe(View v, VmName vm, VmObservation seen)
    {
        var hasNotRun = seen.Condition is VmCondition.Absent or VmCondition.Starting or VmCondition.StartFailed or VmCondition.Stopping;
        return hasNotRun ? v.UnusedReplicas : v.UnusedReplicas.Remove(vm);
    }

    /// <summary>An operator's choice has no bound, and is not undone.</summary>
    private static bool IsOwnFailover(ClusterState s, View v, VmReplication r) =>
        r.Source != v.Self
        && r.StepOf(s, v.Self) is { Step: { Action: ReplicationAction.TakeOver, NotBefore: not null } } open
        && open.Permission.Run == v.Run;

    private static bool CouldStart(ClusterState s, View v, VmName vm, VmReplication r, MemberName old) =>
        r.On(old).Outdated is { } copy
        && !r.On(old).GivenUp.Contains(copy)
        && r.On(old) is { Step: null, Failed: null }
        && r.ReportOf(s, old) is { LacksDisk: false }
        && Eligibility.OfHost(Purpose.Placement, s, v, old) is null
        && s.Config.Vms[vm].MayRunOn(old);

    /// <summary>Whether no start and no step is under way here.</summary>
    private static bool IsAtRest(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (v.Vms.GetValueOrDefault(vm) is not { IsGone: true, Activity: { IsBusy: false, IsStarting: false } } seen) return false;
        var isStartOpen = s.Owns(v.Self, vm) && s.Vm(vm).Start is { } start && seen.Order < start.Index;
        return !isStartOpen && r.StepOf(s, v.Self) is null;
    }
}
