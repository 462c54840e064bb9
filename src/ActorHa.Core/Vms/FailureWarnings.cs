namespace ActorHa.Core;

/// <summary>Warns of what past failures mean for the next failover, while there is time to fix them.</summary>
internal static class FailureWarnings
{
    /// <summary>Names VMs that no other host would take over, and hosts that several VMs failed on.</summary>
    public static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var warning in s.Derived.FailureWarnings) no.Add(warning);
        return null;
    }

    /// <summary>Derives the warnings from the state, the same on each member.</summary>
    internal static IEnumerable<Refusal> Work(ClusterState s)
    {
        var failed = s.Derived.Vms.Where(vm => !vm.Value.GaveUpOn.IsEmpty && s.Config.Vms.ContainsKey(vm.Key)).ToList();
        foreach (var (vm, state) in failed)
            if (NobodyLeft(s, vm, state) is { } owner)
                yield return new(
                    vm.Value,
                    $"{vm} runs on {owner}, and has no host left to fail over to: "
                    + $"it failed too often on {string.Join(", ", state.GaveUpOn)}",
                    AlarmKind.NoHostLeft);
        foreach (var (host, h) in s.Derived.Hosts)
        {
            var here = failed.Where(vm => vm.Value.GaveUpOn.Contains(host)).Select(vm => vm.Key).ToList();
            if (here.Count > 1 && h.IsLiving)
                yield return new(
                    host.Value,
                    $"{string.Join(", ", here)} failed one after the other on {host}: "
                    + "check what they share there, such as storage or a network",
                    AlarmKind.HostFailsVms);
        }
    }

    /// <summary>Its owner, if it has failed too often on all other allowed hosts.</summary>
    private static MemberName? NobodyLeft(ClusterState s, VmName vm, VmState state)
    {
        if (!s.Config.Vms[vm].Failover || !state.Active || state.Owner?.Host is not { } owner) return null;
        var others = HostCapacity.Allowed(s, vm).Where(h => h != owner).ToList();
        return others.Count > 0 && others.TrueForAll(state.GaveUpOn.Contains) ? owner : null;
    }
}
