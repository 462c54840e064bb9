using ActorHa.Core;

namespace ActorHa.Cli.Setup;

/// <summary>Whether <c>init</c> gives the hosts watchdogs, and what it says about them.</summary>
internal static class InitWatchdogQuestion
{
    /// <summary>The kind of <c>--fence</c> for a watchdog alone.</summary>
    public const string Alone = "watchdog";

    public const string Price =
        "The price: a host with VMs that loses the quorum resets itself, and so does one whose agent stays down.";

    /// <summary>How long a failover takes with the usual timeout of a watchdog.</summary>
    private static string UsualTime(ClusterConfig config)
    {
        var (timers, timeout) = (config.Timers, TimeSpan.FromSeconds(10));
        string After(TimeSpan reset) =>
            $"{(timers.SuspectAfter - timers.Challenge + WatchdogTiming.Wait(timers.QuorumTimeout, reset)).TotalSeconds:0} s";
        return $"{After(timeout)} ({After(timeout * 2)} with Intel's timer)";
    }

    /// <summary>Proposes it beside a BMC. It is never added unasked, because each host must be prepared for it.</summary>
    /// <exception cref="BadRequestException">The options contradict each other.</exception>
    public static bool IsWanted(string kind, InitOptions options, InitAnswers answers)
    {
        var isBmc = kind is "redfish" or "ipmi";
        if (isBmc && options.Watchdog is null)
        {
            var time = UsualTime(NewSiteSettings.ApplyTo(ClusterConfig.None));
            answers.Explain("A BMC fences a hung host in seconds, but is silent after a pulled cord.");
            answers.Explain($"With each host's hardware watchdog as well, its VMs then fail over after {time}.");
            answers.Explain(Price);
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
        if (hosts.Exists(WatchdogProtection.IsAllOf))
            yield return $"With a watchdog alone, a failover takes {UsualTime(config)} by default. "
                + "It counts as reliable only after a drill.";
        if (hosts.Exists(host => host.Watchdog is not null)) yield return $"Watchdogs are used. {Price}";
        if (hosts.Exists(host => host.Watchdog is null && Bmcs.AreAllOf(config, host)))
            yield return "After a pulled cord a BMC is silent too, so the VMs wait for an operator. --watchdog yes would fail them over.";
    }

    /// <summary>The steps that are left for each host.</summary>
    public static IEnumerable<string> NextSteps(ClusterConfig config)
    {
        var hosts = config.Hosts.Where(host => host.Value.Watchdog is not null).Select(host => host.Key).ToList();
        if (hosts.Count == 0) yield break;
        yield return $"Before actorha protect, run actorha watchdog setup on {string.Join(", ", hosts)}.";
        yield return "After it, empty each host and test its watchdog: actorha fence drill HOST --watchdog";
    }
}
