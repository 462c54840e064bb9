namespace ActorHa.Core;

/// <summary>Adds what a member sees and hears to <see cref="Presence"/>.</summary>
internal static class Copies
{
    /// <summary>
    /// Whether another host is known to run the VM. An owner whose agent is not heard may have lost its process without saying so.
    /// </summary>
    public static bool RunsElsewhere(ClusterState s, View v, VmName vm) => Presence.Hosts(s, vm).Any(host =>
        host != v.Self && (HasUnowned(s, vm, host) || (s.Owns(host, vm) && s.Vm(vm).Active && v.Peer(host).IsHeard)));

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
}
