namespace ActorHa.Ports.Api;

/// <summary>The status of a host's watchdog as a means of fencing.</summary>
/// <param name="IsOnlyFence">The host has no fence device, so its protection is that of the watchdog.</param>
/// <param name="Device">The configured device.</param>
/// <param name="FailoverSeconds">From the host's last heartbeat until its VMs may start elsewhere without a fence device.</param>
/// <param name="WhyNot">Why the watchdog does not count as protection; null = it does.</param>
/// <param name="Drill">The result of the watchdog's last drill, and when that was; null = none.</param>
public sealed record WatchdogDto(bool IsOnlyFence, string Device, double FailoverSeconds, string? WhyNot, string? Drill)
{
    /// <summary>It has passed its drill, and its host has disarmed it because no failover could follow a reset.</summary>
    public bool IsSuspended { get; init; }
}
