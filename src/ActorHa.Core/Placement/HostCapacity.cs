using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Which hosts a VM may have, and how much memory they have left.</summary>
public static class HostCapacity
{
    /// <summary>Memory that VMs use on this host, MiB: those that it owns, also if they were removed, and those that it migrates.</summary>
    public static long MemoryUsed(ClusterState s, MemberName host) =>
        s.Vms.Where(v => (v.Value.Owner?.Host == host && s.IsOwned(v.Key)) || s.OperationOf(v.Key)?.Involves(s, host) == true)
            .Sum(v => s.Config.Vms.GetValueOrDefault(v.Key)?.MemoryMb ?? v.Value.MemoryMb);

    /// <summary>Whether a host has room for a VM beside those that it has.</summary>
    public static bool HasRoom(ClusterState s, MemberName host, VmConfig vm) =>
        s.Derived.FreeMemory[host] >= vm.MemoryMb;

    /// <summary>The hosts that a configured VM may run on and that have its data, best first.</summary>
    public static IEnumerable<MemberName> Allowed(ClusterState s, VmName vm) =>
        Listed(s, vm).Where(host => DiskAccess.HasData(s, vm, host));

    /// <summary>The hosts that a configured VM may run on, whichever of them has its data.</summary>
    private static ImmutableArray<MemberName> Listed(ClusterState s, VmName vm)
    {
        var (config, state) = (s.Config.Vms[vm], s.Vm(vm));
        // The host with the VM's local disk counts even if the VM's list does not name it.
        if (state.Pin is { } pin) return [pin.Host];
        var all = config.Hosts.IsEmpty ? [.. s.Config.Hosts.Keys] : config.Hosts;
        if (config.Failover) return all;
        // A VM without failover waits for its home: the first host of its list, or else the host that owned it last.
        return [config.Hosts.IsEmpty && state.LastHost is { } last ? last : all[0]];
    }
}
