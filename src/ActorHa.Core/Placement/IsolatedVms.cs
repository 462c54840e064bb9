namespace ActorHa.Core;

/// <summary>The VMs of isolated hosts are placed as if those hosts had failed, but they move there while they keep running.</summary>
internal static class IsolatedVms
{
    /// <summary>The state in which those VMs have no host, and no host is isolated; null if there are none.</summary>
    /// <param name="s">The committed state.</param>
    /// <param name="reachable">The hosts that may get VMs and are not isolated.</param>
    public static ClusterState? AsIfReleased(ClusterState s, IReadOnlySet<MemberName> reachable)
    {
        var vms = s.Config.Vms.Keys.Where(vm => IsToLeave(s, vm, reachable)).ToList();
        if (vms.Count == 0) return null;
        var released = s;
        foreach (var vm in vms)
        {
            // A backup or a search only delays the move, and less important VMs must not take the room meanwhile.
            var avoided = s.Vm(vm).GaveUpOn.Union(reachable.Where(host => HasFailedOn(s, vm, host)));
            released = released.With(vm, v => v with { Owner = null, Operation = null, Search = null, GaveUpOn = avoided });
        }
        return s.Hosts.Keys.Aggregate(released, (state, host) => state.With(host, h => h with { Isolation = null }));
    }

    /// <summary>Whether the VM's owner has lost its guests' link.</summary>
    public static bool IsOnIsolatedHost(ClusterState s, VmName vm) => s.IsOwned(vm) && s.Host(s.Vm(vm).Owner!.Host).Isolation is not null;

    private static bool IsToLeave(ClusterState s, VmName vm, IReadOnlySet<MemberName> reachable)
    {
        if (!IsOnIsolatedHost(s, vm) || !s.Vm(vm).Wanted || !s.MayMove(vm)) return false;
        // A migration has reserved its memory already, and a host that is being shut down releases its VMs.
        if (s.OperationOf(vm) is { IsMigration: true } || s.Host(s.Vm(vm).Owner!.Host).Leaving) return false;
        return reachable.Any(host => !HasFailedOn(s, vm, host));
    }

    private static bool HasFailedOn(ClusterState s, VmName vm, MemberName host) =>
        s.Vm(vm).GaveUpOn.Contains(host) || LeftHosts.Why(s, vm, host) == LeaveCause.GuestFailed;
}
