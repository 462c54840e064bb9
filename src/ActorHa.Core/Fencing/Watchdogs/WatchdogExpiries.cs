namespace ActorHa.Core;

/// <summary>
/// How often a timer must expire before it resets its host. Intel's TCO timer only notes the first expiry: with 10 s it was seen to leave
/// a host alive for 17 s after its last feeding. The driver <c>wdat_wdt</c> drives whichever timer the firmware describes, which may be
/// that one, so only a drill shows how it counts.
/// </summary>
public static class WatchdogExpiries
{
    /// <summary>What the driver of the firmware's timer calls itself.</summary>
    public const string FirmwareIdentity = "wdat_wdt";

    /// <summary>The expiries that are allowed for.</summary>
    /// <param name="identity">The driver's name for the timer.</param>
    /// <param name="firmwareCountsTwice">See <see cref="WatchdogOrder.FirmwareCountsTwice"/>.</param>
    public static int Of(string identity, bool firmwareCountsTwice)
    {
        if (identity == FirmwareIdentity) return firmwareCountsTwice ? 2 : 1;
        return identity.StartsWith("iTCO", StringComparison.OrdinalIgnoreCase) ? 2 : 1;
    }

    /// <summary>The expiries that a drill has allowed for.</summary>
    internal static double Of(DrilledTimer timer) => timer.ResetsWithin / timer.Timeout;

    /// <summary>Whether a drill has passed with a reset at the first expiry.</summary>
    internal static bool HasCountedOnce(WatchdogDrillResult result) => result.ResetAfter < result.Timer.Timeout * 1.5;

    /// <summary>Whether a timer that has outlived its drill may only have waited for its second expiry.</summary>
    internal static bool MayCountTwice(DrilledTimer timer) => Of(timer.Identity, firmwareCountsTwice: true) > Of(timer);

    /// <summary>Whether the host's firmware timer is being drilled for two expiries, or has passed such a drill.</summary>
    internal static bool FirmwareCountsTwice(HostState host)
    {
        if (host.WatchdogDrill is { IsRepeated: true }) return true;
        if (host.WatchdogDrilled is not { ResetAfter: not null, Timer.Identity: FirmwareIdentity } passed) return false;
        // A reset at the first expiry has not shown that the allowance is needed, so the next drill begins without it.
        if (host.IsInWatchdogDrill && HasCountedOnce(passed)) return false;
        return Of(passed.Timer) > 1;
    }
}
