namespace ActorHa.Core;

/// <summary>Lets a host without VMs be reset by its own watchdog, and measures how long that takes.</summary>
public sealed record DrillWatchdog(MemberName Host, string Operator) : Command(Operator)
{
    /// <summary>Unmanaged guests that run on the host lose their power with it.</summary>
    public bool Force { get; init; }
}

/// <summary>
/// The watchdog drill: the host stops feeding its timer, another member measures when it falls silent, and its next boot shows that it was
/// reset. No fence request is made, so no device powers it off, and no VM is freed on the strength of an untested timer.
/// </summary>
internal static class WatchdogDrillRules
{
    /// <summary>How much too long the measured time may be: the two members learn of the entry at slightly different times.</summary>
    private static readonly TimeSpan LaterBy = TimeSpan.FromSeconds(1);

    /// <summary>How much too short it may be: the last feeding and the last heartbeat are earlier, and chips round their timeout.</summary>
    private static readonly TimeSpan EarlierBy = TimeSpan.FromSeconds(2);

    /// <summary>Long enough for several probes, and shorter than any boot.</summary>
    private static readonly TimeSpan ShortestSilence = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan StartsWithin = TimeSpan.FromMinutes(1);

    /// <summary>An operator orders the drill. This member will measure it.</summary>
    public static Decision Begin(ClusterState s, View v, DrillWatchdog c)
    {
        if (!s.Config.Hosts.TryGetValue(c.Host, out var config)) return Decision.Refused($"there is no host {c.Host}");
        if (config.Watchdog is null) return Decision.Refused($"{c.Host} has no watchdog: set cluster.hosts.{c.Host}.watchdog first");
        if (s.Maintenance is { } m) return Decision.Refused(m.Refusal);
        if (c.Host == v.Self)
            return Decision.NotHere($"{c.Host} cannot time its own reset: run the command on another member");
        if (DrillRules.WhyNotNow(s, v, c.Host, c.Force) is { } notNow) return Decision.Refused(notNow);
        if (s.Host(c.Host).Leaving) return Decision.Refused($"{c.Host} is being shut down");
        if (WhyNeeded(s, v, c.Host) is { } needed) return Decision.Refused(needed);
        return Decision.Record(
            "watchdog-drill",
            $"{c.Operator} drills the watchdog of {c.Host}: it takes no VMs until that is over",
            new WatchdogDrillBegan(c.Host, s.Host(c.Host).Joined, v.Self, v.Run, s.Agents.GetValueOrDefault(c.Host), c.Operator));
    }

    /// <summary>The next step of a drill.</summary>
    public static Decision? Step(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.WatchdogDrill is not { } drill) continue;
            if (WhySpoiled(s, host, h, drill) is { } spoiled) return Abort(host, spoiled);
            if (h.Joined > drill.Incarnation) return AfterBoot(s, v, host, h, drill, no);
            if (host == v.Self && OnTheHost(s, v, drill) is { } own) return own;
            if (drill.Observer == v.Self && Measure(s, v, host, drill) is { } measured) return measured;
            if (drill.Timer is null && v.SinceLearned(drill.Index) > StartsWithin)
                return Abort(host, "it has not opened its watchdog within a minute");
            if (v.SinceLearned(drill.Index) > DrillRules.Patience) return Abort(host, DrillRules.DidNotJoin);
            no.Say(host.Value, $"{host} is in a watchdog drill: waiting for it to be reset, and to boot");
        }
        return null;
    }

    /// <summary>Comes before the arming, so that no VM starts under a timer that only seems to be drilled.</summary>
    public static Decision? InvalidateDrill(ClusterState s, View v, Refusals no)
    {
        if (s.Host(v.Self).WatchdogDrilled is not { Timer: var timer } || v.Watchdog.Condition != WatchdogCondition.Live) return null;
        if (v.Watchdog.Identity == timer.Identity) return null;
        return Decision.Record(
            "watchdog-drill-void",
            $"the watchdog of {v.Self} is now {v.Watchdog.Identity}, so the drill of {timer.Identity} no longer counts",
            new WatchdogDrillVoided(v.Self));
    }

    /// <summary>Without this host the others might lose the quorum, and their own watchdogs would then reset them.</summary>
    private static string? WhyNeeded(ClusterState s, View v, MemberName host)
    {
        foreach (var member in s.Config.Hosts.Keys.Concat(s.Config.Witnesses))
            if (member != host && member != v.Self && !v.Peer(member).IsHeard)
                return $"{member} sends no heartbeats, and the quorum could be lost while {host} reboots";
        return FenceBrake.WhyNot(s, host);
    }

    /// <summary>What the journal shows to have interfered; null = nothing.</summary>
    private static string? WhySpoiled(ClusterState s, MemberName host, HostState h, WatchdogDrill drill)
    {
        if (s.Config.Hosts.GetValueOrDefault(host)?.Watchdog is null) return "its watchdog was taken out of the configuration";
        if (h.IsClosed || h.Over >= drill.Incarnation) return "it is being fenced, which would hide a watchdog that does not reset it";
        if (h.Joined > drill.Incarnation) return null;
        if (s.Agents.GetValueOrDefault(host) != drill.HostRun) return "its agent has restarted";
        if (h.Leaving) return "it is being shut down";
        if (drill.SilentAfter is not null) return null;
        if (s.Maintenance is not null) return "maintenance has begun";
        return s.Agents.GetValueOrDefault(drill.Observer) == drill.ObserverRun ? null : $"the agent of {drill.Observer} has restarted";
    }

    private static Decision? OnTheHost(ClusterState s, View v, WatchdogDrill drill)
    {
        if (v.Stopping) return Abort(v.Self, "its agent stops");
        if (v.Watchdog.Condition == WatchdogCondition.Failed) return Abort(v.Self, v.Watchdog.Detail);
        if (VmProcesses.AnyHere(s, v)) return Abort(v.Self, "a VM may be running on it");
        if (WhyNeeded(s, v, v.Self) is { } needed) return Abort(v.Self, needed);
        if (drill.Timer is { } unfed) return v.SinceLearned(drill.Unfed) > Limit(unfed) ? Late(v.Self, unfed) : null;
        if (v.Watchdog.Condition != WatchdogCondition.Live) return null;
        // A report from before the repetition names the whole timeout. A reset after twice the half would then pass for one expiry.
        if (!IsSetAsOrdered(s, v)) return null;
        var timer = new DrilledTimer(v.Watchdog.Device, v.Watchdog.Identity, v.Watchdog.Set, v.Watchdog.Timeout, s.Host(v.Self).Macs);
        if (!WatchdogProtection.IsConfigured(s, v.Self, timer))
            return Abort(v.Self, $"its watchdog still runs with earlier settings ({v.Watchdog.Detail}): repeat the drill, or reboot it");
        return Decision.Record(
            "watchdog-unfed",
            $"{v.Self} stops feeding {timer.Device} ({timer.Identity}), which must reset it within {timer.ResetsWithin.TotalSeconds:0} s",
            new WatchdogLeftUnfed(v.Self, timer));
    }

    private static bool IsSetAsOrdered(ClusterState s, View v)
    {
        var expiries = WatchdogExpiries.Of(v.Watchdog.Identity, WatchdogExpiries.FirmwareCountsTwice(s.Host(v.Self)));
        return v.Watchdog.Timeout == v.Watchdog.Set * expiries;
    }

    private static Decision? Measure(ClusterState s, View v, MemberName host, WatchdogDrill drill)
    {
        if (drill.Timer is not { } timer) return null;
        var (peer, unfed) = (v.Peer(host), v.Learned.Of(drill.Unfed, v.Now));
        // Also after a silence, which was then only the network's.
        if (peer.HeardAt - unfed > Limit(timer)) return Late(host, timer);
        if (drill.SilentAfter is not null || !HasFallenSilent(v, peer, unfed + Limit(timer))) return null;
        // An entry that was learned late, or heartbeats that were missed, would make the time seem shorter.
        if (v.LateAt > v.Learned.Of(drill.Index, v.Now) || !(v.HearsSince <= unfed))
            return Abort(host, $"{v.Self} was stalled or cut off, and could not measure the time");
        var after = (peer.LivedAt ?? unfed) - unfed;
        // Its etcd member has outlived its agent, whose end feeds the timer once more.
        if (after > Limit(timer)) return Abort(host, "its agent fell silent before the reset");
        if (after < (timer.Timeout * (1 - WatchdogTiming.Drift)) - EarlierBy)
            return Abort(host, $"it fell silent after {after.TotalSeconds:0.0} s, too early for its watchdog");
        return Decision.Record(
            "watchdog-timed", $"{host} fell silent {after.TotalSeconds:0.0} s after its last feeding", new WatchdogDrillTimed(host, after));
    }

    /// <summary>A host may boot within <c>suspect-after</c>, so a shorter silence counts once its reset is due.</summary>
    private static bool HasFallenSilent(View v, PeerView peer, Instant resetDue) => peer.Verdict switch
    {
        Verdict.Silent or Verdict.PoweredOff => true,
        Verdict.Looking => v.Now > resetDue && v.Now - peer.LivedAt >= ShortestSilence,
        _ => false,
    };

    private static Decision? AfterBoot(ClusterState s, View v, MemberName host, HostState h, WatchdogDrill drill, Refusals no)
    {
        if (drill is not { Timer: { } timer, SilentAfter: { } after }) return Abort(host, "it has rebooted, but the time was not measured");
        // So that the other host can be drilled as soon as the command has returned.
        if (!h.IsFit && v.SinceLearned(drill.Index) <= DrillRules.Patience)
            return no.Say(host.Value, $"{host} is in a watchdog drill: it is starting up");
        var ended = new WatchdogDrillEnded(host, WatchdogDrillOutcome.Passed);
        var worth = WatchdogProtection.WhyNoProof(s.Evolve([ended], s.Index + 1), host) is { } why
            ? $"but its watchdog cannot fence it reliably: {why}"
            : $"so a failover by its watchdog takes at most {WatchdogProtection.FailoverTime(s, host).TotalSeconds:0} s";
        var times = $"reset after {after.TotalSeconds:0.0} s of at most {Limit(timer).TotalSeconds:0.0} s";
        return Decision.Record("watchdog-drill-ended", $"watchdog drill of {host}: good: {times}, {worth}", ended);
    }

    private static TimeSpan Limit(DrilledTimer timer) => (timer.ResetsWithin * (1 + WatchdogTiming.Drift)) + LaterBy;

    /// <summary>The host has outlived its timer. That fails the drill, unless the timer may count twice.</summary>
    private static Decision Late(MemberName host, DrilledTimer timer)
    {
        var late = $"was still running {Limit(timer).TotalSeconds:0.0} s after its last feeding";
        if (WatchdogExpiries.MayCountTwice(timer))
            return Decision.Record(
                "watchdog-drill-repeated",
                $"{host} {late}: its timer may count twice, so the drill begins again with half the timeout",
                new WatchdogDrillRepeated(host));
        return Decision.Record(
            "watchdog-drill-ended",
            $"watchdog drill of {host}: failed: it {late}; its watchdog is no proof until it passes a drill (actorha alarm watchdog)",
            new WatchdogDrillEnded(host, WatchdogDrillOutcome.Late));
    }

    private static Decision Abort(MemberName host, string why) => Decision.Record(
        "watchdog-drill-ended",
        $"watchdog drill of {host}: failed without a result: {why}",
        new WatchdogDrillEnded(host, WatchdogDrillOutcome.Aborted));
}
