using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary><see cref="NewSiteSettings"/> as keys below <c>cluster</c>.</summary>
public static class NewSiteKeys
{
    /// <summary>The accepted risk of a site that has chosen a shorter <c>suspect-after</c>.</summary>
    public const string ShortTimers = "short-timers";

    /// <summary>The accepted risk of a site whose fenced hosts are to stay off.</summary>
    public const string StayOff = "stay-off";

    /// <summary>The accepted risk of a site that has chosen its own <c>feed-for</c>.</summary>
    public const string WatchdogTimes = "watchdog-times";

    /// <summary>The accepted risk of a site whose guests get less time to shut down than their hypervisor would give them.</summary>
    public const string ShortStopGrace = "short-stop-grace";

    private static readonly NewSiteKey SuspectAfter = new(
        "timers.suspect-after",
        Units.Print(NewSiteSettings.SuspectAfter),
        "A host with power outlasts a short stall or loss of its link. One that reads off does not wait for this.",
        ShortTimers);

    private static readonly NewSiteKey PowerOn = new(
        "policies.power-on-after-fence",
        NewSiteSettings.PowerOnAfterFence.ToString().ToLowerInvariant(),
        "A running host that ActorHa has powered off is powered on again.",
        StayOff);

    private static readonly NewSiteKey SuspectAfterWithReplicas = SuspectAfter with
    {
        Value = Units.Print(NewSiteSettings.SuspectAfterWithReplicas),
        Effect = "A failover to a replica loses writes, so a host with power outlasts a longer stall or loss of its link.",
    };

    private static readonly NewSiteKey KeepIfRoom = new(
        "policies.unsent-writes",
        "keep-if-room",
        "After a failover, replication goes on even if the old host has no room for a copy of the lost writes.",
        Risk: "");

    /// <summary>What <c>init</c> and the imports write.</summary>
    public static IReadOnlyList<NewSiteKey> All => [SuspectAfter, PowerOn];

    /// <summary>What they write instead where Proxmox VE has ZFS, and no shared storage.</summary>
    public static IReadOnlyList<NewSiteKey> WithReplicas =>
        [SuspectAfterWithReplicas, AgentGraceFor(SuspectAfterWithReplicas), PowerOn, KeepIfRoom];

    /// <summary>The keys in which an existing site is less patient or does not fit its network, unless it has accepted that.</summary>
    public static IEnumerable<NewSiteKey> MissingIn(ClusterConfig config)
    {
        if (!config.AcceptedRisks.Contains(ShortTimers))
            foreach (var key in MissingPatience(config)) yield return key;
        if (config.Policies.PowerOnAfterFence == PowerOnPolicy.StayOff && !config.AcceptedRisks.Contains(StayOff)) yield return PowerOn;
        if (config.AcceptedRisks.Contains(WatchdogTimes)) yield break;
        foreach (var key in config.Hosts.Keys.SelectMany(host => OfWatchdog(config, host))) yield return key;
    }

    /// <summary>
    /// The <c>stop-grace</c> of each guest that has less than its hypervisor would give it. A preemptible guest is left out, because a
    /// failover waits for its stop.
    /// </summary>
    /// <param name="config">The configuration in force.</param>
    /// <param name="proxmoxFiles">The path of <c>/etc/pve</c>.</param>
    public static IEnumerable<NewSiteKey> MissingStopGraces(ClusterConfig config, string proxmoxFiles)
    {
        if (config.AcceptedRisks.Contains(ShortStopGrace)) yield break;
        foreach (var (name, vm) in config.Vms.Where(vm => !vm.Value.Preemptible))
        {
            if (ShutdownTimeOf(vm, proxmoxFiles) is not { } time || time <= vm.StopGrace) continue;
            var effect = $"It is killed after {Spans.Of(vm.StopGrace)} of its shutdown, where its hypervisor would wait {Spans.Of(time)}.";
            yield return new($"vms.{name}.stop-grace", Units.Print(time), effect, ShortStopGrace);
        }
    }

    /// <summary>The keys below <c>cluster</c> that <see cref="WitnessDistance.Fit"/> changes, with their new values.</summary>
    public static IEnumerable<(string Key, string Value)> ForDistance(Timers timers, TimeSpan roundTrip)
    {
        var fitting = WitnessDistance.Fit(timers, roundTrip);
        if (fitting.Challenge != timers.Challenge) yield return ("timers.challenge", Units.Print(fitting.Challenge));
        if (fitting.SuspectAfter != timers.SuspectAfter) yield return ("timers.suspect-after", Units.Print(fitting.SuspectAfter));
    }

    private static TimeSpan? ShutdownTimeOf(VmConfig vm, string proxmoxFiles)
    {
        if (ProxmoxGuestKind.Of(vm.Driver) is { } kind) return ProxmoxShutdownTime.Read(proxmoxFiles, kind, vm.Definition);
        return vm.Driver == "libvirt" ? NewSiteSettings.LibvirtStopGrace : null;
    }

    private static IEnumerable<NewSiteKey> MissingPatience(ClusterConfig config)
    {
        var wanted = NewSiteSettings.SuspectAfterOf(config);
        var suspectAfter = NewSiteSettings.HasOnlyReplicas(config) ? SuspectAfterWithReplicas : SuspectAfter;
        if (config.Timers.SuspectAfter < wanted)
        {
            yield return suspectAfter;
            if (config.Timers.AgentGrace < wanted) yield return AgentGraceFor(suspectAfter);
        }

        const string Effect = "Its fenced host first gets the time to boot, and to come back with all writes.";
        foreach (var (vm, _) in config.Vms.Where(vm => vm.Value is { MaxDataLoss: not null, WaitForHost.Ticks: 0 }))
            yield return new($"vms.{vm}.wait-for-host", Units.Print(NewSiteSettings.WaitForHost), Effect, ShortTimers);
    }

    private static NewSiteKey AgentGraceFor(NewSiteKey suspectAfter) =>
        suspectAfter with { Key = "timers.agent-grace", Effect = "It may not be shorter than suspect-after." };

    private static IEnumerable<NewSiteKey> OfWatchdog(ClusterConfig config, MemberName host)
    {
        if (config.Hosts[host].Watchdog is not { } present) yield break;
        var fitting = NewSiteSettings.Fit(config, host, present with { FeedFor = null });
        var longerBy = fitting.FeedTime(config.Timers) - present.FeedTime(config.Timers);
        var difference = $"{longerBy.Duration().TotalSeconds:0} s";
        if (fitting.FeedFor is not { } feedFor)
        {
            var gain = $"The second link outlasts a restart of the switch, so a failover by watchdog can be {difference} sooner.";
            var outlastsAStalledAgent = WatchdogReader.OutlastsAStalledAgent(fitting, config.Timers);
            if (longerBy < TimeSpan.Zero && outlastsAStalledAgent) yield return Key("feed-for", Section.None, gain);
            const string IfTheLinkFails = "If the second link fails, the watchdog stays armed, with the longer times of one link.";
            if (!NewSiteSettings.AllowsOneLink(present))
                yield return Key("takeover-within", Units.Print(fitting.TakeoverWithin), IfTheLinkFails);
            yield break;
        }

        if (longerBy <= TimeSpan.Zero) yield break;
        var effect = $"A minute without the switch does not reset the host. A failover by watchdog takes {difference} longer.";
        yield return Key("feed-for", Units.Print(feedFor), effect);
        if (present.TakeoverWithin < fitting.TakeoverWithin)
            yield return Key("takeover-within", Units.Print(fitting.TakeoverWithin), "It must allow for feed-for.");

        NewSiteKey Key(string name, string value, string text) => new($"hosts.{host}.watchdog.{name}", value, text, WatchdogTimes);
    }
}

/// <summary>One setting of a new site.</summary>
/// <param name="Key">Below <c>cluster</c>.</param>
/// <param name="Value">As in the file.</param>
/// <param name="Effect">What it does, in sentences.</param>
/// <param name="Risk">The entry of <c>accepted-risks</c> with which a site declines it.</param>
public sealed record NewSiteKey(string Key, string Value, string Effect, string Risk);
