namespace ActorHa.Core;

/// <summary>
/// Holds back non-essential entries while etcd is nearly full. Once it is full, nothing can be recorded and no VM can fail over, so the
/// remaining space is reserved for keeping VMs running.
/// </summary>
internal static class LowSpacePolicy
{
    /// <summary>Why these events wait; null where there is room for them.</summary>
    public static string? WhyNot(View v, IEnumerable<Event> events)
    {
        if (v.NearlyFull.Length == 0 || !events.Any(CanWait)) return null;
        return $"{v.NearlyFull}: until there is room only fences, assignments, starts and stops are recorded";
    }

    /// <summary>
    /// Whether the record of an unmanaged guest waits. It does not if the guest runs on a managed VM's disk (rule 21), or if its last
    /// record says that it runs, because that record would keep disks and memory from the VMs.
    /// </summary>
    public static bool HoldsBack(ClusterState s, View v, HostGuest guest, HostInventory known)
    {
        if (v.NearlyFull.Length == 0) return false;
        if (known.Guests.GetValueOrDefault(guest.Key) is { IsRunning: true }) return false;
        return !guest.IsRunning || !s.Derived.Disks(v).HasManagedDisk(guest);
    }

    /// <summary>Only events that begin something can wait. Ending it is always allowed.</summary>
    private static bool CanWait(Event e) =>
        e is ConfigurationApplied or MaintenanceBegan or StandbyBegan or DrillBegan or WatchdogDrillBegan or VmMoveOrdered;
}
