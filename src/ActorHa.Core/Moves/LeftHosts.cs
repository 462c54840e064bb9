namespace ActorHa.Core;

/// <summary>Why a VM has left a host.</summary>
public enum LeaveCause
{
    /// <summary>Its guest failed there, and restarts did not help.</summary>
    GuestFailed,

    /// <summary>Its process could not be started there, or ended too often.</summary>
    StartFailed,
}

/// <summary>A host that a VM has left because it did not work there.</summary>
/// <param name="Cause">Why.</param>
/// <param name="Incarnation">The host's boot. A reboot may have cured it.</param>
public sealed record LeftHost(LeaveCause Cause, Incarnation Incarnation);

/// <summary>See <see cref="VmState.Left"/>. Null = the VM works on that host again.</summary>
[Since("0.4.0")]
public sealed record VmLeftHost(VmName Vm, MemberName Host, LeaveCause? Cause) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm) ? s : s.With(Vm, v => v with
    {
        Left = Cause is { } cause ? v.Left.SetItem(Host, new(cause, s.Host(Host).Joined)) : v.Left.Remove(Host),
    });
}

/// <summary>The rules that move VMs automatically share this record, so that none sends a VM back to where it has just failed.</summary>
internal static class LeftHosts
{
    /// <summary>Why the VM has left the present boot of this host; null = it has not, or has worked there since.</summary>
    public static LeaveCause? Why(ClusterState s, VmName vm, MemberName host) =>
        s.Vm(vm).Left.GetValueOrDefault(host) is { } left && left.Incarnation == s.Host(host).Joined ? left.Cause : null;

    /// <summary>What records that the VM leaves this host.</summary>
    public static Event[] Note(ClusterState s, VmName vm, MemberName host, LeaveCause cause) =>
        Why(s, vm, host) != cause && s.Config.Vms.ContainsKey(vm) ? [new VmLeftHost(vm, host, cause)] : [];
}
