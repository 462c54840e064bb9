namespace ActorHa.Core;

/// <summary>
/// The terms on which this host arms its watchdog. They rest on what its agent has seen work, so that a fault which nobody has repaired
/// does not turn the next everyday event into a reset.
/// </summary>
internal static class WatchdogTerms
{
    /// <summary>The arming that this host would record now. Its timer must be open.</summary>
    public static WatchdogArmed Of(ClusterState s, View v, WatchdogConfig config)
    {
        var hasLongerTimes = NeedsLongerTimes(s, v, config) && SiteDefaults.AllowsOneLink(config);
        var feedFor = hasLongerTimes ? SiteDefaults.FeedForWithOneLink : config.FeedTime(s.Config.Timers);
        var joined = s.Derived.Others(v.Self).Where(other => other.State.Joined > Incarnation.None);
        return new(v.Self, s.Host(v.Self).Joined, v.Watchdog.Timeout, feedFor, v.Watchdog.Detail)
        {
            StaysOpen = v.Watchdog.StaysOpen,
            OtherHosts = [.. joined.Select(other => other.Host)],
        };
    }

    /// <summary>Why no terms fit the links that work; null = some do.</summary>
    public static string? WhyNoneFitTheLinks(ClusterState s, View v)
    {
        if (s.Config.Hosts.GetValueOrDefault(v.Self)?.Watchdog is not { } config) return null;
        if (!NeedsLongerTimes(s, v, config) || SiteDefaults.AllowsOneLink(config)) return null;
        return "its second link is not known to work, and takeover-within does not allow the times of one link";
    }

    /// <summary>
    /// Why a takeover might not be recorded, or the loss of another member would reset this host; null = it has evidence against both.
    /// </summary>
    public static string? WhyNoSpareVoter(ClusterState s, View v)
    {
        if (Voters.Spare(s, v, isLost: static _ => false) < 1) return "the other members would have no majority without it";
        if (v.NearlyFull.Length > 0) return "etcd is nearly full";

        // An isolated host reaches no witness. Its guests serve nobody, and its reset may be the only way to free them.
        var staysArmed = v.Links.HasLostGuestLink && s.Host(v.Self).Watchdog is not null;
        return staysArmed || HasEvidence(s, v) ? null : "it has not seen enough etcd members keep up with the journal";
    }

    /// <summary>What it costs if the links on which this host hears nothing stay down; null = nothing.</summary>
    public static string? CostOfSilentLinks(ClusterState s, View v)
    {
        if (DrilledWatchdog(s, v) is not { } config || !ReliesOnSecondLink(s, config)) return null;
        if (!SecondLinks.AreLostWithout(s.Config, v, static path => !path.IsHeard)) return null;
        if (!SiteDefaults.AllowsOneLink(config)) return CostOfDisarming(v);

        var failover = WatchdogProtection.FailoverTime(s, v.Self, SiteDefaults.FeedForWithOneLink);
        return $"without it, a failover by the watchdog of {v.Self} takes {failover.TotalSeconds:0} s";
    }

    /// <summary>What it costs if the voters stay as they are; null = nothing.</summary>
    public static string? CostOfVoters(ClusterState s, View v) =>
        DrilledWatchdog(s, v) is null || WhyNoSpareVoter(s, v) is null ? null : CostOfDisarming(v);

    private static bool HasEvidence(ClusterState s, View v) => Voters.Spare(s, v, voter => !v.EvidenceOf(voter).IsSufficient) >= 1;

    private static string CostOfDisarming(View v) =>
        $"without it, the watchdog of {v.Self} is not armed, and its VMs wait for an operator if it fails together with its fence device";

    private static WatchdogConfig? DrilledWatchdog(ClusterState s, View v) =>
        WatchdogProtection.WhyNoProof(s, v.Self) is null ? s.Config.Hosts.GetValueOrDefault(v.Self)?.Watchdog : null;

    /// <summary>Whether the configured <c>feed-for</c> would not outlast a restart of the switch.</summary>
    private static bool ReliesOnSecondLink(ClusterState s, WatchdogConfig config) =>
        config.FeedTime(s.Config.Timers) < SiteDefaults.FeedForWithOneLink;

    private static bool NeedsLongerTimes(ClusterState s, View v, WatchdogConfig config) =>
        ReliesOnSecondLink(s, config) && SecondLinks.AreLostWithout(s.Config, v, static path => !path.IsReliable);
}
