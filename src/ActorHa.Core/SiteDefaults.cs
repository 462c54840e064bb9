using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// The values that a file gets for keys that it leaves out, where they follow from the site or differ from those of the stored records.
/// The records' own defaults cannot change, because they give stored events their meaning. A derived value fits the written ones.
/// </summary>
public static class SiteDefaults
{
    /// <summary>Raise it when a value here changes. A running cluster then reads its stored text again.</summary>
    public const int Revision = 1;

    /// <summary>Outlasts a link that negotiates again, and a host that stalls under load.</summary>
    public static readonly TimeSpan SuspectAfter = TimeSpan.FromSeconds(10);

    /// <summary>With one link, a host survives 60 s without a majority, and the time that it takes to write again.</summary>
    public static readonly TimeSpan FeedForWithOneLink = TimeSpan.FromSeconds(65);

    /// <summary>The time that a replicated guest's fenced host gets to boot, and to come back with all writes.</summary>
    public static readonly TimeSpan WaitForHost = TimeSpan.FromMinutes(3);

    /// <summary>A failover waits for the stop of a preemptible guest.</summary>
    private static readonly TimeSpan PreemptibleStopGrace = TimeSpan.FromMinutes(1);

    /// <summary>A failover to a replica loses writes, so a site without shared storage gives a silent host this long.</summary>
    private static readonly TimeSpan SuspectAfterWithReplicas = TimeSpan.FromSeconds(30);

    /// <summary>The configuration with the default of each such key that its file does not set.</summary>
    /// <param name="config">The configuration, with any values for the keys that are not written.</param>
    /// <param name="isWritten">Whether the file sets a key below <c>cluster</c>, such as <c>timers.challenge</c>.</param>
    public static ClusterConfig Complete(ClusterConfig config, Func<string, bool> isWritten)
    {
        config = config with { Timers = TimersOf(config, isWritten), Policies = PoliciesOf(config.Policies, isWritten) };
        return config with
        {
            Hosts = config.Hosts.ToImmutableSortedDictionary(host => host.Key, host => HostOf(config, host.Key, isWritten)),
            Vms = config.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => VmOf(vm.Key, vm.Value, isWritten)),
        };
    }

    /// <summary>The default <c>suspect-after</c> of a site with these guests.</summary>
    public static TimeSpan SuspectAfterOf(ClusterConfig config)
    {
        var failingOver = config.Vms.Values.Where(vm => vm.Failover).ToList();
        var hasOnlyReplicas = failingOver.Count > 0 && failingOver.TrueForAll(vm => vm.MaxDataLoss is not null);
        return hasOnlyReplicas ? SuspectAfterWithReplicas : SuspectAfter;
    }

    /// <summary>Whether a restart of the switch cuts a host off from a majority.</summary>
    public static bool HasOneLink(ClusterConfig config, MemberName host) => !SecondLinks.Of(config, host).Any();

    /// <summary>Whether a watchdog's <c>takeover-within</c> allows <see cref="FeedForWithOneLink"/>.</summary>
    public static bool AllowsOneLink(WatchdogConfig watchdog) =>
        WatchdogTiming.Wait(FeedForWithOneLink, watchdog.Timeout) <= watchdog.TakeoverWithin;

    private static Timers TimersOf(ClusterConfig config, Func<string, bool> isWritten)
    {
        var timers = config.Timers;
        var hasGrace = isWritten("timers.agent-grace");
        if (!isWritten("timers.suspect-after"))
        {
            var wanted = SuspectAfterOf(config);
            var allowed = Longer(timers.AgentGrace, new Timers().SuspectAfter);
            timers = timers with { SuspectAfter = hasGrace && allowed < wanted ? allowed : wanted };
        }
        if (!hasGrace) timers = timers with { AgentGrace = Longer(new Timers().AgentGrace, timers.SuspectAfter) };
        return isWritten("timers.challenge") ? timers : timers with { Challenge = ChallengeOf(timers) };
    }

    /// <summary>Enough for the most distant witness, unless the site has chosen timers that leave no room for that.</summary>
    private static TimeSpan ChallengeOf(Timers timers)
    {
        var fitting = WitnessDistance.Fit(timers with { Challenge = TimeSpan.Zero }, WitnessDistance.Limit);
        var fitsSilence = fitting.SuspectAfter == timers.SuspectAfter && fitting.Challenge < timers.SuspectAfter - timers.LookAfter;
        var fitsTakeover = fitting.Challenge + timers.DevicePatience < timers.TakeoverAfter;
        return fitsSilence && fitsTakeover ? fitting.Challenge : new Timers().Challenge;
    }

    private static Policies PoliciesOf(Policies policies, Func<string, bool> isWritten)
    {
        if (!isWritten("policies.power-on-after-fence")) policies = policies with { PowerOnAfterFence = PowerOnPolicy.Restore };
        return isWritten("policies.witness-fences") ? policies : policies with { WitnessFences = false };
    }

    /// <summary>
    /// A further link to a majority carries a host through a restart of the switch, so it feeds only while it is quorate. Its limit still
    /// allows the times of one link, which it needs when that link fails, and a timer that must run out twice.
    /// </summary>
    private static HostConfig HostOf(ClusterConfig config, MemberName name, Func<string, bool> isWritten)
    {
        var host = config.Hosts[name];
        if (host.Watchdog is not { } watchdog) return host;
        var hasFeedFor = isWritten($"hosts.{name}.watchdog.feed-for");
        if (!hasFeedFor) watchdog = watchdog with { FeedFor = null };
        if (!isWritten($"hosts.{name}.watchdog.takeover-within"))
        {
            var slowest = WatchdogTiming.Wait(Longer(FeedForWithOneLink, watchdog.FeedTime(config.Timers)), watchdog.Timeout * 2);
            watchdog = watchdog with { TakeoverWithin = TimeSpan.FromSeconds(Math.Ceiling(slowest.TotalSeconds)) };
        }

        var needsLonger = config.Timers.QuorumTimeout < FeedForWithOneLink && HasOneLink(config, name);
        if (!hasFeedFor && needsLonger && AllowsOneLink(watchdog)) watchdog = watchdog with { FeedFor = FeedForWithOneLink };
        return host with { Watchdog = watchdog };
    }

    private static VmConfig VmOf(VmName name, VmConfig vm, Func<string, bool> isWritten)
    {
        if (!isWritten($"vms.{name}.wait-for-host")) vm = vm with { WaitForHost = vm.MaxDataLoss is null ? TimeSpan.Zero : WaitForHost };
        if (isWritten($"vms.{name}.stop-grace")) return vm;
        if (vm.Preemptible) return vm with { StopGrace = PreemptibleStopGrace };
        return vm with
        {
            StopGrace = vm.Capabilities.UsualShutdown,
            StopGraceIsTold = vm.HasOtherStarters,
        };
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
