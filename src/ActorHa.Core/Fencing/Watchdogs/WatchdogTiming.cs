namespace ActorHa.Core;

/// <summary>A host's watchdog timer: fencing that needs no device outside the host (docs/watchdog.md).</summary>
/// <param name="Device">Its device: <c>/dev/watchdog0</c>.</param>
/// <param name="Timeout">Time without a feeding after which it resets the host; whole seconds, as the kernel counts.</param>
/// <param name="ForceSoftdog">
/// Whether the kernel's software timer is accepted, although it hangs with the kernel that it should reset.
/// </param>
/// <param name="NeedsNowayout">Whether a timer that can be switched off by its user is refused.</param>
public sealed record WatchdogConfig(string Device, TimeSpan Timeout, bool ForceSoftdog, bool NeedsNowayout)
{
    /// <summary>The longest acceptable wait before a failover. The timer may take longer to reset the host than its timeout.</summary>
    [Since("0.2.0")]
    public TimeSpan TakeoverWithin { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How long after its last committed write the host still feeds; null = <see cref="Timers.QuorumTimeout"/>.</summary>
    [Since("0.6.0")]
    public TimeSpan? FeedFor { get; init; }

    /// <summary>That time under these timers.</summary>
    public TimeSpan FeedTime(Timers timers) => FeedFor ?? timers.QuorumTimeout;
}

/// <summary>The durations of fencing by watchdog.</summary>
public static class WatchdogTiming
{
    /// <summary>The fraction by which the clocks of two hosts and a timer chip may differ in speed.</summary>
    public const double Drift = 0.01;

    /// <summary>The longest timeout that can be configured, and so the longest that is set on an armed device.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Pause before the init system starts a new agent: RestartSec of ops/systemd/actorha-agent.service.</summary>
    public static readonly TimeSpan RestartPause = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The time until a new agent first feeds: start the runtime, read the journal, commit one write. A busy host takes longer.
    /// </summary>
    public static readonly TimeSpan AgentStart = TimeSpan.FromSeconds(5);

    /// <summary>The agent exits if its decision loop is stalled for this long (<c>AgentHost.StuckAfter</c>).</summary>
    public static readonly TimeSpan StuckMind = TimeSpan.FromSeconds(10);

    /// <summary>Time from the end of an agent to the first feeding by the next one.</summary>
    public static TimeSpan AgentRestart => RestartPause + AgentStart;

    /// <summary>
    /// The time after which a host with an armed watchdog and an open request counts as reset, from when the waiting member learned of the
    /// request. The host may decide to feed until <paramref name="feedFor"/> after the start of its last write. It may then be paused for
    /// almost one <paramref name="timeout"/> before it feeds. Up to one timeout later, the kernel feeds once more if the process dies
    /// (watchdog_release in drivers/watchdog/watchdog_dev.c). The timer then runs for one timeout.
    /// </summary>
    /// <param name="feedFor">How long after the start of a committed write the host feeds.</param>
    /// <param name="timeout">Its timer's timeout, as read back.</param>
    /// <param name="staysOpen">The device is not closed when the agent dies, so the kernel does not feed it.</param>
    public static TimeSpan Wait(TimeSpan feedFor, TimeSpan timeout, bool staysOpen = false) =>
        (feedFor + ((staysOpen ? 2 : 3) * timeout)) * (1 + Drift);
}
