namespace ActorHa.Core;

/// <summary>Where a VM that has a host can be moved to. The VMs that must run with it move along.</summary>
public static class MoveTargets
{
    /// <summary>
    /// The best other host that could take the VM and its group now, under all rules; null = none. It is what <c>vm move</c> without a
    /// target chooses, except that it skips hosts that this member does not hear, and those on which the VM has failed too often.
    /// </summary>
    public static MemberName? Best(ClusterState s, View v, VmName vm, Func<MemberName, bool>? accepts = null)
    {
        if (!s.Config.Vms.ContainsKey(vm) || !s.IsOwned(vm) || !s.MayMove(vm) || !s.Vm(vm).Wanted) return null;
        var usable = Eligibility.UsableHosts(s, v);
        return Best(s, vm, host => usable.Contains(host) && !s.Vm(vm).GaveUpOn.Contains(host) && accepts?.Invoke(host) != false);
    }

    /// <summary>The best of the hosts that the caller accepts.</summary>
    internal static MemberName? Best(ClusterState s, VmName vm, Func<MemberName, bool> accepts)
    {
        var affinity = new Affinity(s);
        var hosts = affinity.Rank(vm, Others(s, vm).Where(accepts), host => Eligibility.IsOpen(s, host), host => Free(s, host));
        var along = Along(s, vm);
        return hosts.Cast<MemberName?>().FirstOrDefault(host => WhyNot(s, vm, along, host!.Value) is null);
    }

    /// <summary>The best other host on which a failed guest could be restarted now.</summary>
    internal static MemberName? ForRestart(ClusterState s, View v, VmName vm, Func<MemberName, bool> isSuitable)
    {
        // The healthy VMs of its group are not moved for it.
        if (!s.MayMove(vm) || Along(s, vm).Count > 0) return null;
        var usable = Eligibility.UsableHosts(s, v);
        return Best(s, vm, host => usable.Contains(host) && isSuitable(host));
    }

    /// <summary>What a placement rule has against the first other host; null if no rule is in the way.</summary>
    internal static string? WhyNone(ClusterState s, VmName vm) => s.Derived.Relations.HasPlacementRules(vm)
        ? Others(s, vm).Select(host => WhyNot(s, vm, Along(s, vm), host)).FirstOrDefault(why => why is not null)
        : null;

    /// <summary>
    /// The VMs that leave the VM's host with it. On a host that is being shut down there are none: each follows the first by itself.
    /// </summary>
    internal static List<VmName> Along(ClusterState s, VmName vm)
    {
        var (affinity, host) = (new Affinity(s), s.Vm(vm).Owner!.Host);
        return [.. s.Derived.Relations.With(vm).Where(other => s.Owns(host, other) && affinity.Destination(other) == host)];
    }

    /// <summary>The VMs that have to move so that the whole group is on the target, wherever they are.</summary>
    internal static List<VmName> AlongTo(ClusterState s, VmName vm, MemberName target)
    {
        var affinity = new Affinity(s);
        return [.. s.Derived.Relations.With(vm).Where(other => affinity.Destination(other) is { } host && host != target)];
    }

    /// <summary>Why the VM cannot go to this host with these others; null if it can.</summary>
    internal static string? WhyNot(ClusterState s, VmName vm, List<VmName> along, MemberName target)
    {
        var affinity = new Affinity(s);
        if ((affinity.WhyNotWith(vm, target, along) ?? affinity.WhyNotApart(vm, target)) is { } rule) return $"{vm} {rule}";
        foreach (var other in along)
        {
            if (Eligibility.Of(Purpose.MoveAlong, s, null, other, target) is { } tie) return $"{vm} must run with {other}, and {tie.Text}";
            if (affinity.WhyNotApart(other, target) is { } why) return $"{vm} must run with {other}, and {other} {why}";
        }
        var (needed, free) = (affinity.Memory([vm, .. along]), Free(s, target));
        if (needed <= free) return null;
        var who = along.Count == 0 ? $"{vm} needs" : $"{vm} must run with {string.Join(", ", along)}: together they need";
        return $"{who} {needed} MiB, {target} has {Math.Max(0, free)}";
    }

    private static IEnumerable<MemberName> Others(ClusterState s, VmName vm)
    {
        var (config, state) = (s.Config.Vms[vm], s.Vm(vm));
        return Spreading.Rank(s, config, HostCapacity.Allowed(s, vm))
            .Where(host => host != state.Owner?.Host && Eligibility.IsOpen(s, host));
    }

    private static long Free(ClusterState s, MemberName host) => s.Derived.FreeMemory[host];
}
