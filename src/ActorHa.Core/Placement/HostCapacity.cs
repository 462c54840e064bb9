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

    /// <summary>Hosts a VM may run on, best first.</summary>
    public static IEnumerable<MemberName> Allowed(ClusterState s, VmConfig vm, VmState state)
    {
        if (state.Pin is { } pin) return [pin.Host];
        var all = vm.Hosts.IsEmpty ? [.. s.Config.Hosts.Keys] : vm.Hosts;
        // Not marked for failover: it waits for its home, the first host of its list, or the host that owned it last.
        if (!vm.Failover) all = [vm.Hosts.IsEmpty && state.LastHost is { } last ? last : all[0]];
        if (state.Replication is { } r) return all.Where(host => ReplicaHosts.WhyNot(s, vm, r, host) is null);
        return Replicas.OnlyHost(s, state) is { } newest ? all.Where(host => host == newest) : all;
    }
}
