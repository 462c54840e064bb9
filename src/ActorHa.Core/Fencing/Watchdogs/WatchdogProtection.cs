using System.Globalization;

namespace ActorHa.Core;

/// <summary>Whether a host's watchdog counts as protection. The status, alarms, the forecast and <c>protect</c> all ask here.</summary>
public static class WatchdogProtection
{
    /// <summary>What softdog calls itself.</summary>
    public const string SoftwareIdentity = "Software Watchdog";

    /// <summary>Whether a timer only raises an alarm, as that of Intel AMT does.</summary>
    /// <param name="identity">Its driver's name for it.</param>
    /// <param name="options">Its flags as sysfs shows them from Linux 6.5 on, such as <c>0x8480</c>; else empty.</param>
    public static bool IsAlarmOnly(string identity, string options)
    {
        const uint alarmOnly = 0x0400;
        return identity == "iamt_wdt"
            || (options is ['0', 'x', .. var digits] && uint.TryParse(digits, NumberStyles.HexNumber, null, out var flags)
                && (flags & alarmOnly) != 0);
    }

    /// <summary>Whether the host has a watchdog and no fence device.</summary>
    public static bool IsAllOf(HostConfig host) => host is { Fencing.IsEmpty: true, Watchdog: not null };

    /// <summary>The command that drills it.</summary>
    public static string DrillCommand(MemberName host) => $"actorha fence drill {host} --watchdog";

    /// <summary>Why the host's watchdog does not protect it now; null = it does.</summary>
    public static string? WhyNot(ClusterState s, MemberName host)
    {
        if (WhyNotProven(s, host) is { } unproven) return unproven;
        var h = s.Host(host);
        if (h.Watchdog is { } armed)
            return armed.Timeout == h.WatchdogDrilled!.Timer.ResetsWithin ? null : "its watchdog is still armed with an earlier timeout";
        // It is armed before a VM starts there.
        return s.Vms.Keys.Any(vm => s.Owns(host, vm)) ? "its watchdog is not armed" : null;
    }

    /// <summary>Why no drill has validated the host's watchdog; null = one has.</summary>
    public static string? WhyNotProven(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        if (WhyNoProof(s, host) is { } never) return never;
        if (h.WatchdogDrilled is not { } drill) return $"its watchdog counts only after a drill ({DrillCommand(host)})";
        if (drill.Timer.Identity == SoftwareIdentity) return "its watchdog is softdog, which cannot reset a hung kernel";
        if (!IsConfigured(s, host, drill.Timer))
            return $"its watchdog's device or timeout has changed since the drill ({DrillCommand(host)})";
        return h.Macs.ToHashSet().SetEquals(drill.Timer.Macs) ? null : $"its machine has changed since the drill ({DrillCommand(host)})";
    }

    /// <summary>
    /// Why the host does not count as off when its watchdog's time is over; null = it does. A suspended host's timer stands still.
    /// </summary>
    public static string? WhyNoProof(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        if (h.CanSleep.Length > 0) return $"it could resume from sleep with its VMs running: {h.CanSleep}";
        return HasFailed(h) ? $"its watchdog did not reset it in time in the last drill ({DrillCommand(host)})" : null;
    }

    /// <summary>Whether its timer is known to be too slow. Another timeout does not clear that, because the chip is the same.</summary>
    public static bool HasFailed(HostState h) => h.WatchdogDrilled is { ResetAfter: null };

    /// <summary>From the host's last heartbeat until its watchdog counts as proof.</summary>
    public static TimeSpan FailoverTime(ClusterState s, MemberName host) =>
        s.Config.Timers.SuspectAfter - s.Config.Timers.Challenge + ExpectedWait(s, host);

    /// <summary>How long the others wait after a fence request: as armed, or as it would be armed. The host must have a watchdog.</summary>
    public static TimeSpan ExpectedWait(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        if (h.Watchdog is { } armed) return WatchdogTiming.Wait(armed.FeedFor, armed.Timeout);
        var timeout = s.Config.Hosts[host].Watchdog!.Timeout;
        var runs = h.WatchdogDrilled is { Timer: var timer } ? timer.ResetsWithin / timer.Timeout : 1;
        return WatchdogTiming.Wait(s.Config.Timers.QuorumTimeout, timeout * runs);
    }

    /// <summary>Whether this is the timer that the configuration names.</summary>
    internal static bool IsConfigured(ClusterState s, MemberName host, DrilledTimer timer) =>
        s.Config.Hosts.GetValueOrDefault(host)?.Watchdog is { } config && config.Device == timer.Device && config.Timeout == timer.Timeout;
}
