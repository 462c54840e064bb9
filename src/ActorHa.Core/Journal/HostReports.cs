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
    /// Whether the cluster waits for this host's report. A host that had not joined at the time of the backup may never come. It gets a
    /// fence request like a running one, so that an operator can confirm that it is off.
    /// </summary>
    public static bool IsAwaited(ClusterState s, HostState h) => h.Reported < s.Restored;

    /// <summary>
    /// A host that has not looked for a VM since it was configured; null = none. The VM may already be running if the journal was restored,
    /// or if others can start it.
    /// </summary>
    public static MemberName? Unlooked(ClusterState s, VmName vm)
    {
        if (s.Vm(vm).Added == 0) return null;
        foreach (var (host, h) in s.Derived.Configured)
            if (IsToLook(s, h, vm)) return host;
        return null;
    }

    /// <summary>
    /// A host that was proven off and now reports power on, but whose agent has not looked for the VM; null = none. An operator may have
    /// started the VM there before it was configured.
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
        // A VM that was found on another host is no longer new to a host that has been shut down.
        if (h.IsLiving) return !h.Leaving || s.Vm(vm).Epoch == Epoch.None;
        // No agent has ever run there, but its hypervisor may be running.
        return h.Joined == Incarnation.None && CountsFor(s, h, vm) && s.Config.Vms.GetValueOrDefault(vm)?.HasOtherStarters == true;
    }

    /// <summary>Any VM waits for this host to look for it.</summary>
    public static bool IsToLook(ClusterState s, HostState h)
    {
        foreach (var (vm, state) in s.Derived.Vms)
            if (h.Reported < state.Added && !s.IsOwned(vm) && IsToLook(s, h, vm)) return true;
        return false;
    }

    /// <summary>
    /// Whether a host has power although the journal shows no running boot of it. An operator may be running the VM there.
    /// </summary>
    public static bool IsUpWithoutAgent(ClusterState s, View v, MemberName host, VmName vm) =>
        !s.Host(host).IsLiving && v.Peer(host).Power == Power.On && CountsFor(s, s.Host(host), vm);

    /// <summary>
    /// A VM that the cluster has run can have reached a host that never joined only by leaving the cluster, which is recorded.
    /// </summary>
    private static bool CountsFor(ClusterState s, HostState h, VmName vm) => h.Counts || s.Vm(vm).Epoch == Epoch.None;
}
