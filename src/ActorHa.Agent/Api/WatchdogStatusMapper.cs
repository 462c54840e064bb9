using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Says what a host's watchdog adds to its protection.</summary>
public static class WatchdogStatusMapper
{
    /// <summary>Null for a host without one.</summary>
    /// <param name="s">The state.</param>
    /// <param name="host">A configured host.</param>
    /// <param name="when">When an entry was written, if that is known.</param>
    public static WatchdogDto? Of(ClusterState s, MemberName host, Func<long, DateTimeOffset?> when)
    {
        if (s.Config.Hosts[host] is not { Watchdog: { } watchdog } config) return null;
        return new(
            WatchdogProtection.IsAllOf(config),
            watchdog.Device,
            Math.Round(WatchdogProtection.FailoverTime(s, host).TotalSeconds, 1),
            WatchdogProtection.WhyNot(s, host),
            s.Host(host).WatchdogDrilled is { } drill ? Say(drill, when(drill.Index)) : null)
        {
            IsSuspended = WatchdogProtection.IsSuspended(s, host),
        };
    }

    /// <summary>The protection of a host that has no fence device. Only the host itself knows that an idle device has failed.</summary>
    public static ProtectionDto Alone(ClusterState s, View v, MemberName host, WatchdogDto watchdog)
    {
        var hasFailed = host == v.Self && v.Watchdog.Condition == WatchdogCondition.Failed;
        var why = hasFailed ? v.Watchdog.Detail : watchdog.WhyNot;
        var detail = why ?? $"by its hardware watchdog alone ({s.Host(host).WatchdogDrilled!.Timer.Identity})";
        return new(Ready: why is null, detail, AgeMs: null, Drill: watchdog.Drill) { Watchdog = watchdog };
    }

    private static string Say(WatchdogDrillResult drill, DateTimeOffset? at)
    {
        var result = drill.ResetAfter is { } after ? $"good, reset after {after.TotalSeconds:0.0} s" : "failed, not reset in time";
        return at is null ? result : $"{result}, {at.Value.UtcDateTime:yyyy-MM-dd HH:mm}Z";
    }
}
