namespace ActorHa.Core;

/// <summary>What the watchdog thread is to do.</summary>
public enum WatchdogMode
{
    /// <summary>Leave the device as it is. Feed it only if its timeout shows that an earlier agent has released it.</summary>
    Leave,

    /// <summary>Open and feed it unconditionally: nobody relies on it yet.</summary>
    Hold,

    /// <summary>Open and feed while the clock has not reached <see cref="WatchdogOrder.Until"/>.</summary>
    Feed,

    /// <summary>Never feed again.</summary>
    Starve,

    /// <summary>Stop the timer if the device allows that. Otherwise set its longest timeout and feed it unconditionally.</summary>
    Release,
}

/// <summary>The current order for the watchdog thread, which checks it before each action that restarts the timer.</summary>
/// <param name="Mode">What to do.</param>
/// <param name="Config">The device; null where none is configured any more.</param>
/// <param name="Timeout">
/// The longest time from a feeding to the reset. A chip that must run out twice is set to half of it.
/// </param>
/// <param name="Until">When the permission to feed ends, in mode <see cref="WatchdogMode.Feed"/>.</param>
/// <param name="Because">The reason, for the operator.</param>
public sealed record WatchdogOrder(WatchdogMode Mode, WatchdogConfig? Config, TimeSpan Timeout, Instant Until, string Because)
{
    /// <summary>Nothing is known yet.</summary>
    public static readonly WatchdogOrder Nothing = new(
        WatchdogMode.Leave, null, TimeSpan.Zero, default, "the journal has not been read yet");

    /// <summary>A timer of the driver <c>wdat_wdt</c> must run out twice, as a drill has shown or is to show.</summary>
    public bool FirmwareCountsTwice { get; init; }

    /// <summary>How often the timer has been released, including by this order. Reports echo it.</summary>
    public long Releases { get; init; }

    /// <summary>This order as the successor of <paramref name="before"/>.</summary>
    public WatchdogOrder After(WatchdogOrder before)
    {
        var releases = Mode == WatchdogMode.Release && before.Mode != WatchdogMode.Release;
        return this with { Releases = before.Releases + (releases ? 1 : 0) };
    }

    /// <summary>
    /// The report as it counts under this order. A timer that was live before its last release may since have been stopped or given its
    /// longest timeout, so such a report must not arm it.
    /// </summary>
    public WatchdogReport Believe(WatchdogReport report) =>
        report.Condition == WatchdogCondition.Live && report.Releases != Releases ? WatchdogReport.Closed : report;

    /// <summary>Whether the timer may be restarted at this moment: by opening the device, setting its timeout, or feeding it.</summary>
    public bool MayFeed(Instant now) => Mode switch
    {
        WatchdogMode.Hold => true,
        WatchdogMode.Feed => now < Until,
        _ => false,
    };
}

/// <summary>The watchdog thread's report on the device.</summary>
/// <param name="Condition">Its condition.</param>
/// <param name="Timeout">Time after which it resets the host, when open: as read back, or twice that where it must run out twice.</param>
/// <param name="Detail">Its identity, or what is wrong, for the operator.</param>
public sealed record WatchdogReport(WatchdogCondition Condition, TimeSpan Timeout, string Detail)
{
    /// <summary>The timeout that is set on the device.</summary>
    public TimeSpan Set { get; init; } = Timeout;

    /// <summary>The path of the device that is open, which a newer configuration does not change.</summary>
    public string Device { get; init; } = "";

    /// <summary>Its driver's name for it.</summary>
    public string Identity { get; init; } = "";

    /// <summary>The device stays open when this process ends, however that happens. See <see cref="WatchdogTiming.Wait"/>.</summary>
    public bool StaysOpen { get; init; }

    /// <summary>The kernel switches it off at a reboot.</summary>
    public bool StopsAtReboot { get; init; }

    /// <summary>For a live timer: <see cref="WatchdogOrder.Releases"/> of the order under which it was checked.</summary>
    public long Releases { get; init; }

    /// <summary>Not opened, or released.</summary>
    public static readonly WatchdogReport Closed = new(WatchdogCondition.Closed, TimeSpan.Zero, "not open");
}

/// <summary>Conditions of the timer's device.</summary>
public enum WatchdogCondition
{
    /// <summary>Not open, or released.</summary>
    Closed,

    /// <summary>Open and checked, and the last feeding succeeded.</summary>
    Live,

    /// <summary>Missing, refused, or feeding it fails.</summary>
    Failed,
}

/// <summary>
/// When this host may feed its timer (docs/watchdog.md): until <c>feed-for</c> after a moment at which no other host can have been counting
/// towards a proof, unless a request is open that it has not disputed.
/// </summary>
/// <remarks>
/// The <b>start</b> of a write is such a moment if the write was ordered no later than the last entry that this member has applied: its own
/// append, or a quorum probe that saw exactly that head. The others count from a request, or from the end of a dispute, and any such entry
/// comes after that head. A probe that saw a newer head counts only when the member has read that far, because an unread entry may be a
/// request against it. See <see cref="Echoed"/> for heartbeats.
/// </remarks>
public sealed record WatchdogFeed
{
    /// <summary>No write yet.</summary>
    public static readonly WatchdogFeed Empty = new();

    private static readonly WatchdogOrder NoneConfigured =
        new(WatchdogMode.Release, null, TimeSpan.Zero, default, "no watchdog is configured");

    /// <summary>Start of the last write that counts, or of the last heartbeat that does.</summary>
    public Instant? LastWrite { get; init; }

    /// <summary>See <see cref="View.InheritedFeedUntil"/>.</summary>
    public Instant? Inherited { get; init; }

    private (Instant Sent, JournalHead Head)? Ahead { get; init; }

    /// <summary>
    /// This member's append is committed. It counts from the <b>first</b> attempt, which may be the one that committed, before a fence
    /// request.
    /// </summary>
    public WatchdogFeed Appended(Instant firstSent) => Wrote(firstSent);

    /// <summary>A quorum probe sent at that time was accepted, and saw the head <paramref name="on"/>.</summary>
    public WatchdogFeed Pulsed(Instant sent, JournalHead? on, JournalHead folded) => on is null ? this
        : on == folded ? Wrote(sent)
        : on.Index > folded.Index ? this with { Ahead = (sent, on) } : this;

    /// <summary>The member has applied the journal up to this head.</summary>
    public WatchdogFeed Folded(JournalHead head) => Ahead is { } a && a.Head == head ? (this with { Ahead = null }).Wrote(a.Sent) : this;

    /// <summary>
    /// A heartbeat counts like a write once every host that may give the proof has echoed it with this member's own journal position.
    /// Each of them had then read no further, and counts only from when it has published a later position.
    /// </summary>
    public WatchdogFeed Echoed(ClusterState s, View v, JournalHead head)
    {
        // Until its start is recorded, this agent may not have read its predecessor's last arming.
        if (s.Agents.GetValueOrDefault(v.Self) != v.Run) return this;
        if (s.Host(v.Self).Watchdog is not { OtherHosts: [_, ..] hosts }) return this;

        var oldest = v.Now;
        foreach (var host in hosts)
        {
            if (v.Peer(host) is not { HearsUs: { } sent } peer || peer.EchoPosition != head.Position) return this;
            if (sent < oldest) oldest = sent;
        }
        return Wrote(oldest);
    }

    /// <summary>What the thread is to do.</summary>
    /// <param name="s">The committed state.</param>
    /// <param name="v">This member's view.</param>
    /// <param name="arming">The arming in an append whose outcome is not known yet. It is binding from the moment it is sent.</param>
    public WatchdogOrder Order(ClusterState s, View v, WatchdogArmed? arming) =>
        Choose(s, v, arming) with { FirmwareCountsTwice = WatchdogExpiries.FirmwareCountsTwice(s.Host(v.Self)) };

    private WatchdogOrder Choose(ClusterState s, View v, WatchdogArmed? arming)
    {
        var config = s.Config.Hosts.GetValueOrDefault(v.Self)?.Watchdog;
        var me = s.Host(v.Self);
        var promise = me.Boot == v.Boot ? me.Watchdog : null;
        // Only the agent that recorded it: the next one must keep the host alive until it has aborted the drill.
        if (me.WatchdogDrill is { Timer: { } drilled } drill && drill.HostRun == v.Run)
            return new(WatchdogMode.Starve, config, drilled.ResetsWithin, default, "a watchdog drill");
        if (promise is null && arming is null)
        {
            if (config is null) return NoneConfigured;
            // A timer that is running belongs to another program.
            if (s.Observation is { WasProtected: false }) return new(WatchdogMode.Leave, config, config.Timeout, default, "observe mode");
            // The previous agent's WatchdogArmed may still be in flight, and would be binding. After our own entry it can no longer commit.
            if (s.Agents.GetValueOrDefault(v.Self) != v.Run)
                return new(WatchdogMode.Leave, config, config.Timeout, default, "the start of this agent is not recorded yet");
            if (!WatchdogArming.Needed(s, v)) return new(WatchdogMode.Release, config, config.Timeout, default, "it is not needed");
            var drilledTime = me.IsInWatchdogDrill ? null : WatchdogProtection.DrilledTime(s, v.Self);
            return new(WatchdogMode.Hold, config, drilledTime ?? config.Timeout, default, "to be armed");
        }
        var timeout = promise?.Timeout ?? arming!.Timeout;
        if (!me.IsLiving) return new(WatchdogMode.Starve, config, timeout, default, "this boot is recorded as fenced");
        if (me.Request is { } r && !FeedsInDispute(me, r))
            return new(WatchdogMode.Starve, config, timeout, default, $"request {r.Number} is open against this host");

        var own = LastWrite + (promise?.FeedFor ?? arming!.FeedFor);
        if (Inherited is { } inherited && !(own > inherited))
            return new(WatchdogMode.Feed, config, timeout, inherited, "the previous agent's permission");
        return own is { } until
            ? new(WatchdogMode.Feed, config, timeout, until, "a committed write, or the other hosts' echoes")
            : new(WatchdogMode.Feed, config, timeout, default, "no write of this agent is committed yet");
    }

    private static bool FeedsInDispute(HostState me, FenceRequest request) =>
        request.Phase(me) == FencePhase.Disputed && me.Watchdog?.IsHeldByDispute(me) == true;

    private WatchdogFeed Wrote(Instant start) => start <= LastWrite ? this : this with { LastWrite = start };
}
