namespace ActorHa.Core;

/// <summary>Adds what a member sees and hears to <see cref="Presence"/>.</summary>
internal static class VmProcesses
{
    /// <summary>Whether another host is known to run the VM.</summary>
    public static bool RunsElsewhere(ClusterState s, View v, VmName vm) =>
        Presence.Hosts(s, vm).Any(host => host != v.Self && IsKnownToRun(s, v, vm, host));

    /// <summary>Whether the host has a process of the VM that no ownership covers.</summary>
    public static bool HasUnowned(ClusterState s, VmName vm, MemberName host) =>
        Presence.IsReported(s, vm, host) || Presence.Of(s, vm, host).Reason is PresenceReason.Stray or PresenceReason.Copy;

    /// <summary>Whether any VM is present on this member's host, or may have a process there that is not recorded yet.</summary>
    public static bool AnyHere(ClusterState s, View v)
    {
        foreach (var (vm, _) in s.Derived.Vms)
            if (v.Vms.GetValueOrDefault(vm)?.IsGone != true || Presence.Of(s, vm, v.Self).IsThere == true) return true;
        return false;
    }

    /// <summary>
    /// An owner whose agent is not heard may have lost its process without saying so. The same holds for any host in observe mode, where
    /// no VM has an owner, and for one from which people may have migrated the guest to this host.
    /// </summary>
    private static bool IsKnownToRun(ClusterState s, View v, VmName vm, MemberName host)
    {
        var hasUnowned = HasUnowned(s, vm, host);
        if (!v.Peer(host).IsHeard) return hasUnowned && !s.IsObserving && !IsRunByPeopleHere(s, v, vm);
        var isActiveOwner = s.Owns(host, vm) && s.Vm(vm).Active;
        return hasUnowned || isActiveOwner;
    }

    private static bool IsRunByPeopleHere(ClusterState s, View v, VmName vm) =>
        Presence.IsReported(s, vm, v.Self)
        && v.Vms.GetValueOrDefault(vm) is { Condition: VmCondition.Running, Activity.IsInert: not true };
}
