namespace ActorHa.Core;

/// <summary>Which VMs a VM with <c>after</c> is still waiting for.</summary>
public static class StartDependencies
{
    /// <summary>
    /// The VMs that it starts after and that are not in service. One that an operator has stopped, that a strict rule keeps down, or that
    /// waits for its dead host is not among them.
    /// </summary>
    public static IEnumerable<VmName> Missing(ClusterState s, VmName vm) => s.Derived.Relations.After(vm)
        .Where(other => s.Vm(other).Wanted && (!s.Answers(other) || IsAboutToStop(s, other)) && !IsKeptDown(s, other))
        .Where(other => !WaitsForDeadHost(s, other));

    /// <summary>Why the VM may not start yet, as in "waits for db to answer"; null if its order allows the start.</summary>
    public static string? WhyWait(ClusterState s, VmName vm)
    {
        if (!s.Derived.Relations.After(vm).Any() || s.Vm(vm).IsOutOfOrder) return null;
        return Missing(s, vm).Any() ? $"waits for {string.Join(", ", Missing(s, vm))} to answer" : null;
    }

    /// <summary>Whether the VM has a host, and is kept from starting there by its order.</summary>
    public static bool IsWaiting(ClusterState s, VmName vm) =>
        s.PhaseOf(vm) is VmPhase.Assigned or VmPhase.Starting && s.Vm(vm) is { Wanted: true } state
        && (state.Start is null || state.Waiting is not null) && WhyWait(s, vm) is not null;

    /// <summary>Whether an awaited VM has not been tried since the <c>after-timeout</c> of the waiting one has passed.</summary>
    internal static bool NeedsAnotherTry(ClusterState s, View v, VmName awaited, VmName waiting)
    {
        var overdue = v.SinceLearned(s.Vm(waiting).Since) - s.Config.Vms[waiting].AfterTimeout;
        return overdue > TimeSpan.Zero && v.SinceLearned(s.Vm(awaited).Since) > overdue;
    }

    /// <summary>Whether every host that could run the VM is proven off.</summary>
    private static bool WaitsForDeadHost(ClusterState s, VmName vm)
    {
        if (s.IsOwned(vm) || ZfsReplicaHosts.IsReportDue(s, vm)) return false;
        var hosts = HostCapacity.Allowed(s, vm).Select(s.Host).ToList();
        return hosts.Count > 0 && hosts.TrueForAll(host => host.Joined != Incarnation.None && !host.IsLiving);
    }

    /// <summary>A VM that only waits for the end of a related VM's move is not.</summary>
    private static bool IsKeptDown(ClusterState s, VmName vm)
    {
        if (s.IsOwned(vm) || !s.Derived.Relations.HasPlacementRules(vm)) return false;
        var related = s.Derived.Relations.With(vm).Concat(s.Derived.Relations.ApartFrom(vm));
        if (related.Any(s.IsMoving)) return false;
        return new Affinity(s).Bars(vm, host => s.Host(host).IsFit);
    }

    /// <summary>At a shutdown the dependent VM stops first. It must not start elsewhere before the other one has stopped.</summary>
    private static bool IsAboutToStop(ClusterState s, VmName vm)
    {
        var state = s.Vm(vm);
        var host = s.Host(state.Owner!.Host);
        if (host.IsClosed || state.Health?.Restart is not null) return true;
        if (state.IsMovingLive || s.OperationOf(vm) is { IsOverridden: false } && !host.Leaving) return false;
        return host.Leaving || state.MoveTo is not null;
    }
}
