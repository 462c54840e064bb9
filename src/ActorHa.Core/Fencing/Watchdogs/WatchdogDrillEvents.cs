using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A watchdog drill in progress.</summary>
/// <param name="Incarnation">The boot that is to be reset.</param>
/// <param name="Observer">The member that measures the time.</param>
/// <param name="ObserverRun">Its agent process; another one would not know when the feeding stopped.</param>
/// <param name="HostRun">The host's agent process; its end would feed the timer once more.</param>
/// <param name="Index">The entry that began or repeated it.</param>
public sealed record WatchdogDrill(Incarnation Incarnation, MemberName Observer, AgentRun ObserverRun, AgentRun HostRun, long Index)
{
    /// <summary>The timer that is no longer fed; null while it still is.</summary>
    public DrilledTimer? Timer { get; init; }

    /// <summary>The entry with which the feeding stopped; 0 = not yet.</summary>
    public long Unfed { get; init; }

    /// <summary>From that entry to the host's last sign of life; null while it is not silent.</summary>
    public TimeSpan? SilentAfter { get; init; }

    /// <summary>The host has outlived one expiry of its timer, which is now drilled for two.</summary>
    [Since("0.8.0")]
    public bool IsRepeated { get; init; }
}

/// <summary>What a drill has tested. Its result says nothing about any other timer.</summary>
/// <param name="Device">Its path.</param>
/// <param name="Identity">Its driver's name for it.</param>
/// <param name="Timeout">The timeout that was set.</param>
/// <param name="ResetsWithin">What the fencing rule assumes: that timeout, or twice that if it must run out twice.</param>
/// <param name="Macs">The addresses of the machine that it is in.</param>
public sealed record DrilledTimer(string Device, string Identity, TimeSpan Timeout, TimeSpan ResetsWithin, ImmutableArray<string> Macs);

/// <summary>The last watchdog drill that had a result.</summary>
/// <param name="Timer">What it has tested.</param>
/// <param name="ResetAfter">From the last feeding to the reset; null = the host was not reset in time.</param>
/// <param name="Index">The entry that ended it.</param>
public sealed record WatchdogDrillResult(DrilledTimer Timer, TimeSpan? ResetAfter, long Index);

/// <summary>How a watchdog drill has ended.</summary>
public enum WatchdogDrillOutcome
{
    /// <summary>The host was reset in time, and has booted.</summary>
    Passed,

    /// <summary>The host outlived the time that the fencing rule assumes.</summary>
    Late,

    /// <summary>Something else interfered, so an earlier result stands.</summary>
    Aborted,
}

/// <summary>A watchdog drill begins. The host loses its admission, so that no VM comes to it.</summary>
[Since("0.3.0")]
public sealed record WatchdogDrillBegan(
    MemberName Host, Incarnation Incarnation, MemberName Observer, AgentRun ObserverRun, AgentRun HostRun, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).Joined != Incarnation) return s;
        var drill = new WatchdogDrill(Incarnation, Observer, ObserverRun, HostRun, index);
        return s.With(Host, h => h with { Admitted = Incarnation.None, WatchdogDrill = drill });
    }
}

/// <summary>The host stops feeding its timer for the drill.</summary>
[Since("0.3.0")]
public sealed record WatchdogLeftUnfed(MemberName Host, DrilledTimer Timer) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).WatchdogDrill is { Timer: null } drill
        ? s.With(Host, h => h with { WatchdogDrill = drill with { Timer = Timer, Unfed = index } })
        : s;
}

/// <summary>The host has fallen silent at the time of its timer. Only its next boot shows that this was a reset.</summary>
[Since("0.3.0")]
public sealed record WatchdogDrillTimed(MemberName Host, TimeSpan SilentAfter) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).WatchdogDrill is { Timer: not null } drill
        ? s.With(Host, h => h with { WatchdogDrill = drill with { SilentAfter = SilentAfter } })
        : s;
}

/// <summary>
/// The host has outlived its timer, which may count twice. The drill begins again with half the timeout, and the timer is no proof unless
/// it passes that.
/// </summary>
[Since("0.8.0")]
public sealed record WatchdogDrillRepeated(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).WatchdogDrill is not { Timer: not null } drill) return s;
        var repeated = drill with { Index = index, Timer = null, Unfed = 0, SilentAfter = null, IsRepeated = true };
        return s.With(Host, h => h with { WatchdogDrill = repeated, WatchdogDrilled = null });
    }
}

/// <summary>A watchdog drill is over.</summary>
[Since("0.3.0")]
public sealed record WatchdogDrillEnded(MemberName Host, WatchdogDrillOutcome Outcome) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).WatchdogDrill is not { } drill) return s;
        var resetAfter = Outcome == WatchdogDrillOutcome.Passed ? drill.SilentAfter : null;
        var result = Outcome != WatchdogDrillOutcome.Aborted && drill.Timer is { } timer
            ? new WatchdogDrillResult(timer, resetAfter, index)
            : s.Host(Host).WatchdogDrilled;
        // A boot that has outlived its drill goes on as if there had been none.
        var admitted = s.Host(Host).Joined == drill.Incarnation ? drill.Incarnation : s.Host(Host).Admitted;
        return s.With(Host, h => h with { WatchdogDrill = null, WatchdogDrilled = result, Admitted = admitted });
    }
}

/// <summary>Another driver or machine is behind the device that was drilled.</summary>
[Since("0.3.0")]
public sealed record WatchdogDrillVoided(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Host(Host).WatchdogDrilled is null ? s : s.With(Host, h => h with { WatchdogDrilled = null });
}
