using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Which hosts a VM may have, and how much memory they have left.</summary>
public static class HostCapacity
{
    /// <summary>
    /// Memory that guests take on this host, MiB: the VMs that it owns, also if they were removed, those that it migrates, and its running
    /// unmanaged guests.
    /// </summary>
    public static long MemoryUsed(ClusterState s, MemberName host) =>
        VmsOn(s, host).Sum(vm => s.Config.Vms.GetValueOrDefault(vm)?.MemoryMb ?? s.Vm(vm).MemoryMb) + UnmanagedMemory(s, host);

    /// <summary>Whether a host has room for a configured VM beside the guests that it has.</summary>
    public static bool HasRoom(ClusterState s, MemberName host, VmName vm) => HasRoom(s, host, vm, s.Derived.FreeMemory[host], []);

    /// <summary>
    /// The same in the middle of a plan. A guest that returns to the host where it ran last has run there beside the containers and the
    /// unmanaged guests, so neither keeps it down. A preemptible guest has no such claim.
    /// </summary>
    /// <param name="s">The state.</param>
    /// <param name="host">The host.</param>
    /// <param name="vm">The VM.</param>
    /// <param name="free">The memory that the plan has left on that host, MiB.</param>
    /// <param name="planned">What the plan has decided so far.</param>
    internal static bool HasRoom(ClusterState s, MemberName host, VmName vm, long free, IEnumerable<Placed> planned)
    {
        var (config, state) = (s.Config.Vms[vm], s.Vm(vm));
        if (free >= config.MemoryMb) return true;
        if (config.Preemptible || (state.LastHost ?? state.Home) != host) return false;
        if (config.Capabilities.IsMemoryALimit) return true;
        var neighbours = VmsOn(s, host).Concat(planned.Where(other => other.Host == host).Select(other => other.Vm));
        var limits = neighbours.Select(s.Config.Vms.GetValueOrDefault)
            .Sum(other => other is { Capabilities.IsMemoryALimit: true } ? other.MemoryMb : 0);
        return free + limits + UnmanagedMemory(s, host) >= config.MemoryMb;
    }

    /// <summary>Memory that the running unmanaged guests of a host take, MiB.</summary>
    internal static long UnmanagedMemory(ClusterState s, MemberName host) =>
        HostInventory.Unmanaged(s, host).Where(guest => guest.IsRunning).Sum(guest => guest.MemoryMb);

    /// <summary>The hosts that a configured VM may run on and that have its data, best first.</summary>
    public static IEnumerable<MemberName> Allowed(ClusterState s, VmName vm) =>
        Listed(s, vm).Where(host => DiskAccess.HasData(s, vm, host));

    /// <summary>The hosts that a configured VM may run on, whichever of them has its data.</summary>
    internal static ImmutableArray<MemberName> Listed(ClusterState s, VmName vm)
    {
        var (config, state) = (s.Config.Vms[vm], s.Vm(vm));
        // The host with the VM's local disk counts even if the VM's list does not name it.
        if (state.Pin is { } pin) return [pin.Host];
        var all = config.Hosts.IsEmpty ? [.. s.Config.Hosts.Keys] : config.Hosts;
        if (config.Failover) return all;
        // A VM without failover waits for its home: the first host of its list, or else the host that owned it last.
        return [config.Hosts.IsEmpty && state.LastHost is { } last ? last : all[0]];
    }

    private static IEnumerable<VmName> VmsOn(ClusterState s, MemberName host) => s.Vms
        .Where(vm => (vm.Value.Owner?.Host == host && s.IsOwned(vm.Key)) || s.OperationOf(vm.Key)?.Involves(s, host) == true)
        .Select(vm => vm.Key);
}
