namespace ActorHa.Core;

/// <summary>What the rules and commands that deal with operations share.</summary>
internal static class OperationRecords
{
    /// <summary>The event that opens an operation on this host.</summary>
    public static VmOperationBegan Began(ClusterState s, View v, VmName vm, HypervisorTask task) =>
        new(vm, v.Self, s.Host(v.Self).Joined, task);

    /// <summary>What records that a VM stays stopped after this task has ended its process here; nothing if it is to run again.</summary>
    public static Event[] StaysStopped(ClusterState s, View v, VmName vm, HypervisorTask by, VmConfig config)
    {
        if (s.IsGoingDown(v.Self)) return [];
        var stopped = new VmWanted(vm, false, by.User);
        return by.Kind switch
        {
            OperationKind.Stop when config.OnHypervisorStop == HypervisorStopPolicy.StayOff => [stopped],
            OperationKind.Rollback => [stopped],
            OperationKind.Hibernate => [stopped, new VmHibernated(vm, v.Self)],
            _ => [],
        };
    }

    /// <summary>What an operator's command records so that it does not wait for the operations of these VMs.</summary>
    public static IEnumerable<Event> Override(ClusterState s, IEnumerable<VmName> vms, string person) => vms
        .Where(vm => s.OperationOf(vm) is { IsMigration: false, IsOverridden: false })
        .Select(vm => new VmOperationOverridden(vm, person));

    /// <summary>Whether this host has found its hypervisor idle, and searched its processes, since it learned of the operation.</summary>
    public static bool IsIdle(VmObservation seen, VmOperation operation)
    {
        if (seen.SearchedSince < operation.Index || seen.Activity.IsBusy) return false;
        return seen.Condition is not (VmCondition.Unknown or VmCondition.Starting or VmCondition.Stopping);
    }
}
