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

    /// <summary>Only events that begin something can wait. Ending it is always allowed.</summary>
    private static bool CanWait(Event e) =>
        e is ConfigurationApplied or MaintenanceBegan or StandbyBegan or DrillBegan or WatchdogDrillBegan or VmMoveOrdered;
}
