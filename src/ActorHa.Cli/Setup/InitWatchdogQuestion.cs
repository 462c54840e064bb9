using ActorHa.Core;

namespace ActorHa.Cli.Setup;

/// <summary>Whether <c>init</c> gives the hosts watchdogs, and what it says about them.</summary>
internal static class InitWatchdogQuestion
{
    /// <summary>The kind of <c>--fence</c> for a watchdog alone.</summary>
    public const string Alone = "watchdog";

    /// <summary>
    /// A new host's watchdog before it is fitted to the network. Its limit allows for an Intel timer that cannot be set to half.
    /// </summary>
    public static readonly WatchdogConfig Usual = new("/dev/watchdog0", TimeSpan.FromSeconds(10), ForceSoftdog: false, NeedsNowayout: true)
    {
        TakeoverWithin = TimeSpan.FromSeconds(70),
    };

    private const string SmartPlugs =
        "A smart plug for each host would prove it off within seconds, without a watchdog, as long as the plug itself has power.";

    /// <summary>From a pulled cord to the start of the VMs, where systemd keeps the device open.</summary>
    private static string FailoverTime(Timers timers, WatchdogConfig watchdog) =>
        Seconds(timers.SuspectAfter - timers.Challenge + WatchdogTiming.Wait(watchdog.FeedTime(timers), watchdog.Timeout, staysOpen: true));

    private static string OnOlderSystems(WatchdogConfig watchdog) => $"({Seconds(watchdog.Timeout)} more before Debian 13)";

    private static string ResetTime(Timers timers, WatchdogConfig watchdog) => Seconds(watchdog.FeedTime(timers) + watchdog.Timeout);

    private static string Price(string resetTime) =>
        $"The price: a host with VMs resets itself after {resetTime} without a majority, or if its agent stays down.";

    private static string Seconds(TimeSpan time) => $"{Math.Ceiling(time.TotalSeconds):0} s";

    /// <summary>Proposes it beside a BMC. It is never added unasked, because each host must be prepared for it.</summary>
    /// <exception cref="BadRequestException">The options contradict each other.</exception>
    public static bool IsWanted(string kind, InitOptions options, InitAnswers answers)
    {
        var isBmc = kind is "redfish" or "ipmi";
        if (isBmc && options.Watchdog is null)
        {
            var timers = NewSiteSettings.ApplyTo(ClusterConfig.None).Timers;
            var oneLink = Usual with { FeedFor = NewSiteSettings.FeedForWithOneLink };
            var time = $"{FailoverTime(timers, oneLink)}, or {FailoverTime(timers, Usual)} with a second link {OnOlderSystems(Usual)}";
            answers.Explain("A BMC fences a hung host in seconds, but is silent after a pulled cord.");
            answers.Explain($"With each host's hardware watchdog as well, its VMs then fail over after {time}.");
            answers.Explain(Price($"{ResetTime(timers, oneLink)} ({ResetTime(timers, Usual)} with a second link)"));
        }

        var given = options.Watchdog ?? (isBmc ? null : Word(kind == Alone));
        var isWanted = answers.YesOrNo(given, "--watchdog", "Use the watchdogs too", usual: answers.Asks);
        return isWanted || kind != Alone ? isWanted : throw new BadRequestException($"--fence {Alone} cannot be used with --watchdog no");

        static string Word(bool yes) => yes ? "yes" : "no";
    }

    /// <summary>The consequences that a person should know before confirming the plan.</summary>
    public static IEnumerable<string> Consequences(ClusterConfig config)
    {
        var hosts = config.Hosts.Values.ToList();
        foreach (var line in config.Hosts.Keys.SelectMany(host => TimesOf(config, host)).Distinct()) yield return line;
        if (hosts.Exists(host => host.Watchdog is null && Bmcs.AreAllOf(config, host)))
            yield return "After a pulled cord a BMC is silent too, so the VMs wait for an operator. --watchdog yes would fail them over.";
        if (hosts.Exists(host => WatchdogProtection.IsAllOf(host) || Bmcs.AreAllOf(config, host))) yield return SmartPlugs;
    }

    private static IEnumerable<string> TimesOf(ClusterConfig config, MemberName host)
    {
        if (config.Hosts[host].Watchdog is not { } watchdog) yield break;
        var timers = config.Timers;
        yield return $"After a drill, a failover by watchdog takes {FailoverTime(timers, watchdog)} {OnOlderSystems(watchdog)}.";
        yield return Price(ResetTime(timers, watchdog));
        var shortest = watchdog with { FeedFor = null };
        var hasOneLink = NewSiteSettings.Fit(config, host, shortest).FeedFor is not null;
        if (hasOneLink)
            yield return "With a direct cable between the hosts, no outage of the switch would reset them, "
                + $"and that failover would take {FailoverTime(timers, shortest)} (docs/network.md).";
    }

    /// <summary>The steps that are left for each host.</summary>
    public static IEnumerable<string> NextSteps(ClusterConfig config)
    {
        var hosts = config.Hosts.Where(host => host.Value.Watchdog is not null).Select(host => host.Key).ToList();
        if (hosts.Count == 0) yield break;
        yield return $"Before actorha protect, run actorha watchdog setup on {string.Join(", ", hosts)}.";
        var cord = config.Hosts.Values.Any(WatchdogProtection.IsAllOf) ? " --pull-cord" : "";
        yield return "A watchdog counts only after a drill. After actorha protect, this drills those of all other members:";
        yield return $"  actorha selftest --storage STORAGE --move-guests{cord}";
        yield return "To drill one empty host instead: actorha fence drill HOST --watchdog";
    }
}
