using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Cli.Setup;

/// <summary>Whether <c>init</c> gives the hosts watchdogs, and what it says about them.</summary>
internal static class InitWatchdogQuestion
{
    /// <summary>The kind of <c>--fence</c> for a watchdog alone.</summary>
    public const string Alone = "watchdog";

    /// <summary>A new host's watchdog. Its other times follow from the site.</summary>
    public static readonly WatchdogConfig Usual = new("/dev/watchdog0", TimeSpan.FromSeconds(10), ForceSoftdog: false, NeedsNowayout: true);

    private const string SmartPlugs =
        "A smart plug for each host would prove it off within seconds, without a watchdog, as long as the plug itself has power.";

    /// <summary>From this release on, systemd keeps the device open for the agent, which saves one timeout.</summary>
    private const int DebianThatKeepsItOpen = 13;

    /// <summary>Proposes it beside a BMC. It is never added unasked, because it changes how each host boots.</summary>
    /// <exception cref="BadRequestException">The options contradict each other.</exception>
    public static bool IsWanted(string kind, InitOptions options, InitAnswers answers)
    {
        var isBmc = kind is "redfish" or "ipmi";
        var given = options.Watchdog ?? (isBmc ? null : Word(kind == Alone));
        var isWanted = answers.YesOrNo(given, "--watchdog", "Use the watchdogs too", usual: answers.Asks);
        return isWanted || kind != Alone ? isWanted : throw new BadRequestException($"--fence {Alone} cannot be used with --watchdog no");

        static string Word(bool yes) => yes ? "yes" : "no";
    }

    /// <summary>The consequences that a person should know before confirming the plan.</summary>
    public static IEnumerable<string> Consequences(LocalMachine machine, ClusterConfig config)
    {
        var hosts = config.Hosts.Values.ToList();
        if (hosts.Exists(host => WatchdogStep.IsFor(host.Watchdog))) yield return Changes(new ProxmoxWatchdog(machine));
        foreach (var line in config.Hosts.Keys.SelectMany(host => TimesOf(machine, config, host)).Distinct()) yield return line;
        if (!hosts.Exists(host => host.Watchdog is null && Bmcs.AreAllOf(config, host))) yield break;
        yield return "After a pulled cord a BMC is silent too, so the VMs wait for an operator. --watchdog yes would fail them over.";
        yield return SmartPlugs;
    }

    /// <summary>The step that is left when observe mode has ended; null without watchdogs.</summary>
    public static string? NextStep(ClusterConfig config)
    {
        if (config.Hosts.Values.All(host => host.Watchdog is null)) return null;
        var cord = config.Hosts.Values.Any(WatchdogProtection.IsAllOf) ? " --pull-cord" : "";
        return $"The watchdogs count once this has drilled them: actorha selftest --storage STORAGE --move-guests{cord}";
    }

    private static string Changes(ProxmoxWatchdog proxmox)
    {
        const string changes = "Each host's watchdog driver gets nowayout";
        if (proxmox.WhyNeeded() is not null) return "Proxmox VE's HA keeps the watchdogs until you run actorha watchdog setup.";
        return proxmox.IsInstalled
            ? $"{changes}, its boot files change, and Proxmox VE's HA services are masked."
            : $"{changes}, and its boot files change.";
    }

    private static IEnumerable<string> TimesOf(LocalMachine machine, ClusterConfig config, MemberName host)
    {
        if (config.Hosts[host].Watchdog is not { } watchdog) yield break;
        var timers = config.Timers;
        var staysOpen = DebianRelease(machine) >= DebianThatKeepsItOpen;
        var reset = Seconds(watchdog.FeedTime(timers) + watchdog.Timeout);
        yield return $"A failover by watchdog takes {FailoverTime(timers, watchdog, staysOpen)}.";
        yield return $"The price: a host with VMs resets itself after {reset} without a majority, or if its agent stays down.";
        var shortest = watchdog with { FeedFor = null };
        if (SiteDefaults.HasOneLink(config, host))
            yield return "With a direct cable between the hosts, no outage of the switch would reset them, "
                + $"and that failover would take {FailoverTime(timers, shortest, staysOpen)} (docs/network.md).";
    }

    /// <summary>From a pulled cord to the start of the VMs.</summary>
    private static string FailoverTime(Timers timers, WatchdogConfig watchdog, bool staysOpen) =>
        Seconds(timers.SuspectAfter - timers.Challenge + WatchdogTiming.Wait(watchdog.FeedTime(timers), watchdog.Timeout, staysOpen));

    /// <summary>Null on another system, for which the plan then gives the longer time.</summary>
    private static int? DebianRelease(LocalMachine machine)
    {
        var file = machine.At("/etc/debian_version");
        return File.Exists(file) && Version.TryParse(File.ReadAllText(file), out var version) ? version.Major : null;
    }

    private static string Seconds(TimeSpan time) => $"{Math.Ceiling(time.TotalSeconds):0} s";
}
