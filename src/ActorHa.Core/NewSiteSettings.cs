namespace ActorHa.Core;

/// <summary>
/// The settings in which a new site differs from the built-in defaults. <c>actorha init</c> and the imports write them, and the simulator
/// and the benchmarks use them. The defaults themselves cannot change, because existing files and journals rely on them.
/// </summary>
public static class NewSiteSettings
{
    /// <summary>Outlasts a link that negotiates again, and a host that stalls under load.</summary>
    public static readonly TimeSpan SuspectAfter = TimeSpan.FromSeconds(10);

    /// <summary>A failover to a replica loses writes, so a site without shared storage gives a silent host this long.</summary>
    public static readonly TimeSpan SuspectAfterWithReplicas = TimeSpan.FromSeconds(30);

    /// <summary>The time that a replicated guest's fenced host gets to boot, and to come back with all writes.</summary>
    public static readonly TimeSpan WaitForHost = TimeSpan.FromMinutes(3);

    /// <summary>The time that <c>libvirt-guests</c> gives a domain to shut down, by its default <c>SHUTDOWN_TIMEOUT</c>.</summary>
    public static readonly TimeSpan LibvirtStopGrace = TimeSpan.FromMinutes(5);

    /// <summary>A host that ActorHa has powered off comes back without a person.</summary>
    public const PowerOnPolicy PowerOnAfterFence = PowerOnPolicy.Restore;

    /// <summary>With one link, a host survives 60 s without a majority, and the time that it takes to write again.</summary>
    public static readonly TimeSpan FeedForWithOneLink = TimeSpan.FromSeconds(65);

    /// <summary>
    /// A host's watchdog with the times that fit the site's network. A further link to a majority carries the host through a restart of
    /// the switch, so it keeps the short default. Its limit still allows the times of one link, which it needs when that link fails.
    /// </summary>
    public static WatchdogConfig Fit(ClusterConfig config, MemberName host, WatchdogConfig watchdog)
    {
        var slowest = WatchdogTiming.Wait(FeedForWithOneLink, watchdog.Timeout * 2);
        var fitting = watchdog with { TakeoverWithin = TimeSpan.FromSeconds(Math.Ceiling(slowest.TotalSeconds)) };
        return SecondLinks.Of(config, host).Any() ? fitting : fitting with { FeedFor = FeedForWithOneLink };
    }

    /// <summary>Whether its <c>takeover-within</c> would let the configuration have <see cref="FeedForWithOneLink"/>.</summary>
    public static bool AllowsOneLink(WatchdogConfig watchdog) =>
        WatchdogTiming.Wait(FeedForWithOneLink, watchdog.Timeout) <= watchdog.TakeoverWithin;

    /// <summary>Whether all guests that fail over have replicas, and there is one.</summary>
    public static bool HasOnlyReplicas(ClusterConfig config) =>
        config.Vms.Values.Any(vm => vm.MaxDataLoss is not null) && config.Vms.Values.All(vm => !vm.Failover || vm.MaxDataLoss is not null);

    /// <summary>The <c>suspect-after</c> of a new site with these guests.</summary>
    public static TimeSpan SuspectAfterOf(ClusterConfig config) => HasOnlyReplicas(config) ? SuspectAfterWithReplicas : SuspectAfter;

    /// <summary>A configuration with these settings.</summary>
    public static ClusterConfig ApplyTo(ClusterConfig config) => HasOnlyReplicas(config) ? ForReplicas(ForAny(config)) : ForAny(config);

    private static ClusterConfig ForReplicas(ClusterConfig config) => config with
    {
        Timers = config.Timers with { SuspectAfter = SuspectAfterWithReplicas, AgentGrace = SuspectAfterWithReplicas },
        Policies = config.Policies with { UnsentWrites = UnsentWritesPolicy.KeepIfRoom },
    };

    private static ClusterConfig ForAny(ClusterConfig config) => config with
    {
        Timers = config.Timers with { SuspectAfter = SuspectAfter },
        Policies = config.Policies with { PowerOnAfterFence = PowerOnAfterFence },
        Hosts = config.Hosts.SetItems(
            from host in config.Hosts
            where host.Value.Watchdog is not null
            select KeyValuePair.Create(host.Key, host.Value with { Watchdog = Fit(config, host.Key, host.Value.Watchdog!) })),
    };
}
