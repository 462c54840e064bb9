namespace ActorHa.Core;

/// <summary>
/// What is not recorded while the journal's store is nearly full. When it is full nothing is, and no VM is recovered: what room is left is
/// for what keeps VMs running.
/// </summary>
internal static class LowSpacePolicy
{
    /// <summary>Why these events wait; null where there is room for them.</summary>
    public static string? WhyNot(View v, IEnumerable<Event> events)
    {
        if (v.NearlyFull.Length == 0 || !events.Any(CanWait)) return null;
        return $"{v.NearlyFull}: until there is room only fences, assignments, starts and stops are recorded";
    }

    /// <summary>What has begun may always end.</summary>
    private static bool CanWait(Event e) =>
        e is ConfigurationApplied or MaintenanceBegan or StandbyBegan or DrillBegan or WatchdogDrillBegan or VmMoveOrdered;
}
