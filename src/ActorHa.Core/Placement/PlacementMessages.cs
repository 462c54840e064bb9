namespace ActorHa.Core;

/// <summary>Says why placement has found no host for a VM.</summary>
internal static class PlacementMessages
{
    public static string WhyNoHost(ClusterState s, VmName name, List<MemberName> allowed)
    {
        var (vm, state) = (s.Config.Vms[name], s.Vm(name));
        if (SavedMemory.WhyWait(s, name) is { } memory) return memory;
        if (WhyNoCopy(s, name) is { } copies) return copies;
        if (state.Replication is { } r && vm.Failover) return ZfsReplicaHosts.WhyWait(s, name, r);
        if (state.Pin is { } pin) return $"waits for its host {pin.Host}, which alone has one of its disks";
        if (vm.Failover) return "waits for a host that may run it";
        if (allowed.Count > 0) return $"waits for its host {allowed[0]}: not marked for failover";
        return $"waits for its host {state.LastHost}, which the configuration does not name any more: not marked for failover";
    }

    /// <summary>Null if the hosts' copies are not why the VM waits.</summary>
    private static string? WhyNoCopy(ClusterState s, VmName vm)
    {
        var hosts = s.Config.Hosts.Keys.Where(s.Config.Vms[vm].MayRunOn).OrderByDescending(host => s.Host(host).IsLiving);
        var reason = hosts.Select(host => NewestData.OfCopies(s, vm, host)).FirstOrDefault(data => !data.IsYes).Reason;
        if (reason is null) return null;
        var what = NewestData.OnlyHost(s, vm) is { } only ? $"{only}, which alone is known to have its newest data" : "its newest data";
        return $"waits for {what}: {reason} ({DrbdCopies.WayOut(vm, "HOST")})";
    }

    public static string WhyNoRoom(
        ClusterState s, VmName name, Dictionary<MemberName, long> free, List<MemberName> willing, IEnumerable<MemberName> gaveUp)
    {
        var (vm, state) = (s.Config.Vms[name], s.Vm(name));
        var room = string.Join(", ", willing.Select(h => $"{h} has {Math.Max(0, free[h])}{Unmanaged(h)}"));
        var failed = string.Join(", ", gaveUp);
        var reason = $"waits for memory: needs {vm.MemoryMb} MiB, {room}";
        if (state.Storage is { IsAccepted: true } || state.Replication?.Chosen is not null)
            reason += $"; an operator has chosen that host's copy (actorha vm start {name} --use-copy-on HOST chooses another)";
        return failed.Length == 0 ? reason : $"{reason}; it failed too often on {failed} (actorha vm start tries again)";

        string Unmanaged(MemberName host) => HostCapacity.UnmanagedMemory(s, host) is > 0 and var taken
            ? $" (its unmanaged guests take {taken})"
            : "";
    }
}
