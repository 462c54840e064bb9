namespace ActorHa.Core;

/// <summary>Under <see cref="ShutdownPolicy.Freeze"/>, VMs wait for the host that was shut down with them.</summary>
internal static class FreezePolicy
{
    /// <summary>Whether a VM without an owner waits for the host that was shut down with it, by policy alone.</summary>
    public static bool IsFrozen(ClusterState s, VmName vm) =>
        s.Vm(vm) is { LastHost: { } last, MoveTo: null }
        && s.Config.Vms[vm].Failover
        && IsFrozenFor(s, last)
        && HostCapacity.Allowed(s, vm).Contains(last);

    /// <summary>What such a VM waits for.</summary>
    public static string Reason(ClusterState s, VmState state)
    {
        var limit = s.Config.Policies.FreezeAtMost is { } most ? $", for {Spans.Of(most)} at most" : "";
        return $"waits for its host {state.LastHost}, which is being shut down or comes back "
            + $"(policy freeze{limit}; actorha vm start gives it to another)";
    }

    /// <summary>An orderly shutdown under the policy "freeze": its VMs wait until it is admitted again, or is proven lost.</summary>
    private static bool IsFrozenFor(ClusterState s, MemberName host)
    {
        if (s.Config.Policies.Shutdown != ShutdownPolicy.Freeze || s.Host(host) is not { IsLiving: true } h) return false;
        // An isolated host was reset so that its VMs leave it. If it got them back, it would be reset again and again.
        var isComingBack = h.Admitted < h.Joined && h.Isolation is null;
        return h.Leaving || isComingBack;
    }
}
