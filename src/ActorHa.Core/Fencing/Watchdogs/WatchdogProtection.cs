using System.Globalization;

namespace ActorHa.Core;

/// <summary>Whether a host's watchdog counts as protection. The status, alarms, the forecast and <c>protect</c> all ask here.</summary>
public static class WatchdogProtection
{
    /// <summary>What softdog calls itself.</summary>
    public const string SoftwareIdentity = "Software Watchdog";

    /// <summary>The hosts that are heard, and whose watchdogs would reset them if they lost their quorum.</summary>
    public static IEnumerable<MemberName> ArmedAndRunning(ClusterState s, View v) =>
        from host in s.Config.Hosts.Keys
        where s.Host(host) is { Watchdog: not null, IsLiving: true }
        where host == v.Self || v.Peer(host).IsHeard
        select host;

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
        if (WhyNoProof(s, host) is { } unproven) return unproven;
        var h = s.Host(host);
        // An empty host arms it when it gets a VM.
        if (h.Watchdog is not null || !s.Vms.Keys.Any(vm => s.Owns(host, vm))) return null;
        return h.WhyWatchdogIsSuspended is { } why ? $"its watchdog is not armed: {why}" : "its watchdog is not armed";
    }

    /// <summary>Whether it would count, and its host has disarmed it because a reset would not help.</summary>
    public static bool IsSuspended(ClusterState s, MemberName host) =>
        s.Host(host).WhyWatchdogIsSuspended is not null && WhyNoProof(s, host) is null;

    /// <summary>
    /// Why the host does not count as off when its watchdog's time is over; null = it does. Only a drill shows that a timer resets this
    /// machine, and the timer of a sleeping host stands still.
    /// </summary>
    public static string? WhyNoProof(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        if (h.CanSleep.Length > 0) return $"it could resume from sleep with its VMs running: {h.CanSleep}";
        // An armed host that is cut off has not read that its watchdog was taken out of the configuration.
        var config = s.Config.Hosts.GetValueOrDefault(host)?.Watchdog;
        if (config is null && h.Watchdog is null) return "it has no watchdog";
        if (HasFailed(h)) return $"its watchdog did not reset it in time in the last drill ({DrillCommand(host)})";
        if (h.WatchdogDrilled is not { Timer: var timer }) return $"its watchdog counts only after a drill ({DrillCommand(host)})";
        if (timer.Identity == SoftwareIdentity && config is not { ForceSoftdog: true })
            return "its watchdog is softdog, which cannot reset a hung kernel";
        if (config is not null && !IsConfigured(s, host, timer))
            return $"its watchdog's device or timeout has changed since the drill ({DrillCommand(host)})";
        var isSameMachine = Machine.Of(h).IsSameAs(new(timer.Macs));
        return isSameMachine ? null : $"its machine has changed since the drill ({DrillCommand(host)})";
    }

    /// <summary>Whether its timer is known to be too slow. Another timeout does not clear that, because the chip is the same.</summary>
    public static bool HasFailed(HostState h) => h.WatchdogDrilled is { ResetAfter: null };

    /// <summary>From the host's last heartbeat until its watchdog counts as proof, perhaps with another <c>feed-for</c>.</summary>
    public static TimeSpan FailoverTime(ClusterState s, MemberName host, TimeSpan? feedFor = null) =>
        s.Config.Timers.SuspectAfter - s.Config.Timers.Challenge + ExpectedWait(s, host, feedFor);

    /// <summary>How long the others wait after a fence request: as armed, or as it would be armed. The host must have a watchdog.</summary>
    public static TimeSpan ExpectedWait(ClusterState s, MemberName host, TimeSpan? feedFor = null)
    {
        if (s.Host(host).Watchdog is { } armed) return (armed with { FeedFor = feedFor ?? armed.FeedFor }).Wait();
        var config = s.Config.Hosts[host].Watchdog!;
        return WatchdogTiming.Wait(feedFor ?? config.FeedTime(s.Config.Timers), DrilledTime(s, host) ?? config.Timeout);
    }

    /// <summary>
    /// The time from a feeding to the reset with which the host arms; null without a drill that has passed. A drill sets a chip that is
    /// expected to count twice to half. If it then counts only once, half would not outlast an agent's restart, so it gets the whole.
    /// </summary>
    internal static TimeSpan? DrilledTime(ClusterState s, MemberName host)
    {
        if (s.Host(host).WatchdogDrilled is not { ResetAfter: not null, Timer: var timer } passed) return null;
        if (!IsConfigured(s, host, timer)) return null;
        if (!WatchdogExpiries.HasCountedOnce(passed)) return timer.ResetsWithin;
        return s.Config.Hosts[host].Watchdog!.Timeout * WatchdogExpiries.Of(timer);
    }

    /// <summary>Whether this is the timer that the configuration names, set to the whole timeout or to its share of it.</summary>
    internal static bool IsConfigured(ClusterState s, MemberName host, DrilledTimer timer)
    {
        if (s.Config.Hosts.GetValueOrDefault(host)?.Watchdog is not { } config || config.Device != timer.Device) return false;
        var share = Math.Floor(config.Timeout.TotalSeconds / WatchdogExpiries.Of(timer));
        return timer.Timeout == config.Timeout || timer.Timeout.TotalSeconds == share;
    }
}
