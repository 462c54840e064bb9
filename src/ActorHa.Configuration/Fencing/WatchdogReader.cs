using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The watchdog of one host, and the inequalities that its times must keep.</summary>
internal static partial class WatchdogReader
{
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinFeedFor = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxFeedFor = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan MaxTakeover = TimeSpan.FromHours(1);

    /// <summary>The watchdog's object in a host's; null if it has none.</summary>
    public static Section? SectionOf(Section host) => host.Optional("watchdog", ReferenceConfig.Template("watchdog"));

    /// <summary>A time without a value is left for <see cref="SiteDefaults"/>.</summary>
    public static WatchdogConfig Read(Section section)
    {
        // /dev/watchdog is another name of one of these; only by its number is the device found in /sys/class/watchdog.
        var device = section.Parsed("device", "/dev/watchdog and a number, as /dev/watchdog0", t => DevicePath().IsMatch(t) ? t : null);
        var timeout = section.Duration("timeout", MinTimeout, WatchdogTiming.MaxTimeout);
        return new(device ?? "", timeout, section.Boolean("force-softdog"), section.Boolean("nowayout"))
        {
            TakeoverWithin = section.OptionalDuration("takeover-within", MinTimeout, MaxTakeover) ?? default,
            FeedFor = section.OptionalDuration("feed-for", MinFeedFor, MaxFeedFor),
        };
    }

    /// <summary>Checks the times in force.</summary>
    public static void Check(Section section, WatchdogConfig config, Timers timers)
    {
        if (section.IsBad("timeout") || section.IsBad("feed-for")) return;
        var (timeout, takeover) = (config.Timeout, config.TakeoverWithin);
        var feedTime = config.FeedTime(timers);
        var feedKey = config.FeedFor is null ? "quorum-timeout" : "feed-for";
        var foundFeed = $"{feedKey} = {Units.Print(feedTime)}";
        if (feedTime < timers.QuorumTimeout)
            section.Violate("feed-for", foundFeed, $"at least quorum-timeout = {Units.Print(timers.QuorumTimeout)}",
                "a host that is still quorate must not stop feeding its watchdog");
        var found = $"timeout = {Units.Print(timeout)}";
        if (timeout.Ticks % TimeSpan.TicksPerSecond != 0)
            section.Violate("timeout", found, "whole seconds", "the kernel counts a watchdog's timeout in seconds");
        if (timeout <= WatchdogTiming.AgentRestart)
            section.Violate("timeout", found, $"more than {Units.Print(WatchdogTiming.AgentRestart)}",
                "a restarted agent must resume feeding before the watchdog resets its host");
        if (!OutlastsAStalledAgent(config, timers))
            section.Violate("timeout", $"{found}, {foundFeed}",
                $"{feedKey} + timeout > {Units.Print(WatchdogTiming.StuckMind + WatchdogTiming.AgentRestart)}",
                "an agent whose decision loop stalls exits, and must have restarted before the watchdog resets its host");
        var wait = WatchdogTiming.Wait(feedTime, timeout);
        if (!section.IsBad("takeover-within") && wait > takeover)
            section.Violate("takeover-within",
                $"takeover-within = {Units.Print(takeover)}, {found}, {foundFeed}",
                $"takeover-within >= ({feedKey} + 3 × timeout) + 1 % = {Math.Ceiling(wait.TotalSeconds):0}s",
                "this host's VMs may fail over only after its watchdog is certain to have reset it");
    }

    /// <summary>Whether an agent whose decision loop stalls has exited and restarted before the reset.</summary>
    private static bool OutlastsAStalledAgent(WatchdogConfig config, Timers timers) =>
        config.FeedTime(timers) + config.Timeout > WatchdogTiming.StuckMind + WatchdogTiming.AgentRestart;

    [GeneratedRegex("^/dev/watchdog[0-9]{1,3}$")]
    private static partial Regex DevicePath();
}
