namespace ActorHa.Core;

/// <summary>Whose report a start waits for: after a restore of the journal, and for a VM that is new (rule 16).</summary>
internal static class HostReports
{
    /// <summary>A host whose report is waited for; null = none. Rule 16: nothing starts before all reported.</summary>
    public static MemberName? Awaited(ClusterState s)
    {
        if (s.Restored == 0) return null;
        foreach (var (host, h) in s.Derived.Configured)
            if (IsAwaited(s, h)) return host;
        return null;
    }

    /// <summary>
    /// Whether the cluster waits for this host. One that had not joined yet where the journal was put back to may never come: it is asked
    /// for like one that has a life, so that a person can say that it is off (found by the simulation).
    /// </summary>
    public static bool IsAwaited(ClusterState s, HostState h) => h.Reported < s.Restored;

    /// <summary>
    /// A host that has not looked for a VM since the configuration brought it, where it may run already: into a journal that had been put
    /// back, or because others start it, too; null = none.
    /// </summary>
    public static MemberName? Unlooked(ClusterState s, VmName vm)
    {
        if (s.Vm(vm).Added == 0) return null;
        foreach (var (host, h) in s.Derived.Configured)
            if (IsToLook(s, h, vm)) return host;
        return null;
    }

    /// <summary>
    /// A host whose life is over and that has power again, as its device reads now, without an agent that has looked: since then people may
    /// have started there what a configuration brought later (found by the simulation). Null = none.
    /// </summary>
    public static MemberName? UpAndUnlooked(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm).Added == 0) return null;
        foreach (var (host, h) in s.Derived.Configured)
            if (host != v.Self && h.Reported < s.Vm(vm).Added && IsUpWithoutAgent(s, v, host, vm)) return host;
        return null;
    }

    /// <summary>The VM waits for this host to look for it, or to be proven off.</summary>
    public static bool IsToLook(ClusterState s, HostState h, VmName vm)
    {
        if (h.Reported >= s.Vm(vm).Added) return false;
        if (h.IsLiving) return true;
        // No agent has ever run there; its hypervisor may.
        return h.Joined == Incarnation.None && CountsFor(s, h, vm) && s.Config.Vms.GetValueOrDefault(vm)?.HasOtherStarters == true;
    }

    /// <summary>Any VM waits for this host to look for it.</summary>
    public static bool IsToLook(ClusterState s, HostState h)
    {
        foreach (var (vm, state) in s.Derived.Vms)
            if (h.Reported < state.Added && !s.IsOwned(vm) && IsToLook(s, h, vm)) return true;
        return false;
    }

    /// <summary>Whether a host has power although no boot of it is known to live: people may be running the VM there.</summary>
    public static bool IsUpWithoutAgent(ClusterState s, View v, MemberName host, VmName vm) =>
        !s.Host(host).IsLiving && v.Peer(host).Power == Power.On && CountsFor(s, s.Host(host), vm);

    /// <summary>
    /// A VM that the cluster has run can have reached a host that never joined only by leaving the cluster, which is recorded.
    /// </summary>
    private static bool CountsFor(ClusterState s, HostState h, VmName vm) => h.Counts || s.Vm(vm).Epoch == Epoch.None;
}
