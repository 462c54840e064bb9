namespace ActorHa.Core;

/// <summary>libvirt saves a guest's memory on its own host, and a start on another would make that memory useless.</summary>
internal static class SavedMemory
{
    /// <summary>The one host on which a configured VM can continue from its saved memory; null = it may start anywhere.</summary>
    public static MemberName? HostOf(ClusterState s, VmName vm)
    {
        if (s.Vm(vm).SavedOn is not { } host || !s.MayRestore(vm, host)) return null;
        return s.Config.Vms.GetValueOrDefault(vm)?.Capabilities.DefinesOnOneHost == true ? host : null;
    }

    /// <summary>Why a VM waits if that host cannot take it; null if it has no such memory.</summary>
    public static string? WhyWait(ClusterState s, VmName vm) => HostOf(s, vm) is { } host
        ? $"waits for {host}, which alone has its saved memory ({DrbdCopies.WayOut(vm, "HOST")})"
        : null;

    /// <summary>Whether an operator chooses another host than the one with the memory, for a VM that has no host yet.</summary>
    public static bool IsGivenUpBy(ClusterState s, UseCopy c) =>
        HostOf(s, c.Vm) is { } host && host != c.Host && !s.IsOwned(c.Vm) && s.Config.Hosts.ContainsKey(c.Host);

    /// <summary>Only the memory is given up. If the disks are an obstacle too, the VM says so next.</summary>
    public static Decision GiveUp(ClusterState s, UseCopy c)
    {
        List<Event> events = [new VmMemoryOutdated(c.Vm)];
        if (s is { IsObserving: false, Maintenance: null }) events.Add(new VmWanted(c.Vm, true, c.Operator));
        return Decision.Record("use copy", $"{c.Operator} gives up the memory that {c.Vm} has saved on {HostOf(s, c.Vm)}", events);
    }
}
