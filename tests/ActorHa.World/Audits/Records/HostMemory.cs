using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The memory in use on a host, counted without the core's placement.</summary>
public static class HostMemory
{
    /// <summary>That of its running unmanaged guests.</summary>
    public static long Unmanaged(ClusterState s, MemberName host) =>
        HostInventory.Unmanaged(s, host).Sum(guest => guest.IsRunning ? guest.MemoryMb : 0);

    /// <summary>That of its VMs which must make room for one of this priority.</summary>
    public static long Preemptible(ClusterState s, MemberName host, int priority) => s.Config.Vms
        .Where(vm => vm.Value.Preemptible && vm.Value.Priority < priority && s.Owns(host, vm.Key))
        .Sum(vm => vm.Value.MemoryMb);

    /// <summary>That of all guests that it owns, or has reported as running.</summary>
    public static long Used(ClusterState s, MemberName host)
    {
        var sum = Unmanaged(s, host);
        foreach (var (vm, config) in s.Config.Vms)
            if (s.Vm(vm).Owner is { } owner && owner.Host == host && owner.Incarnation == s.Host(host).Joined) sum += config.MemoryMb;
        return sum;
    }
}
