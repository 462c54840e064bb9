using System.Diagnostics;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Limits the reports of one guest's resets. Firmware resets twice for one reboot, and a broken guest many times a second.
/// </summary>
internal sealed class GuestResetThrottle
{
    private static readonly TimeSpan SameReset = TimeSpan.FromSeconds(2);
    private long? _reported;

    /// <summary>Whether a reset at this moment is reported.</summary>
    internal bool ShouldReport()
    {
        if (_reported is { } last && Stopwatch.GetElapsedTime(last) < SameReset) return false;
        _reported = Stopwatch.GetTimestamp();
        return true;
    }
}
