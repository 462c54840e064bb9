namespace ActorHa.Core;

/// <summary>An input to the fencer of one host.</summary>
public closed record FenceMessage;

/// <summary>An input that <see cref="HostFencer"/> passes on to its <see cref="FenceExecutor"/>.</summary>
public closed record ExecutorMessage : FenceMessage;

/// <summary>The order that currently follows from the journal; null = none.</summary>
public sealed record FenceOrdered(FenceOrder? Order) : ExecutorMessage;

/// <summary>The host's newest boot according to the journal. Readings requested before it was learned prove nothing about it.</summary>
/// <param name="Incarnation">That boot.</param>
/// <param name="Levels">The number of configured fencing levels.</param>
/// <param name="Timers">The timers in force.</param>
/// <param name="AgentLost">
/// Whether a host that responds is powered off anyway once its agent has been down for <c>agent-grace</c>. This is not part of the order,
/// so that a changed policy does not execute the order again.
/// </param>
public sealed record FenceTarget(Incarnation Incarnation, int Levels, Timers Timers, bool AgentLost) : ExecutorMessage
{
    /// <summary>What the journal has of the host's power before its fence; null if no policy depends on that.</summary>
    public Power? Recorded { get; init; }

    /// <summary>Only one power-off has been authorised for the open request.</summary>
    public bool IsFirstAttempt { get; init; }

    /// <summary>The message for a host's fencer after the state has changed.</summary>
    public static FenceTarget Of(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        var levels = s.Config.Hosts.GetValueOrDefault(host)?.Fencing ?? [];
        var target = new FenceTarget(h.Joined, levels.Length, s.Config.Timers, s.Config.Policies.FenceWhenAgentLost);
        if (h.Request is not { } request || !PowerCutRules.IsToBeUndone(s, request.Reason)) return target;

        return target with { Recorded = h.OpenCut?.Found ?? Power.Unknown, IsFirstAttempt = request.Switches == 1 };
    }
}

/// <summary>A reading of all plugs of the level: off only when all are off.</summary>
public sealed record PowerRead(Instant Asked, PowerReading Reading, int Level = 0) : ExecutorMessage;

/// <summary>The outcome of a power command.</summary>
/// <param name="Answered">It cannot take effect later: it was acknowledged, refused, or never sent.</param>
/// <param name="Refused">The device refused it, or it was not sent.</param>
/// <param name="Detail">Text for the operator.</param>
public sealed record PowerCommandEnded(bool Answered, bool Refused, string Detail) : ExecutorMessage;

/// <summary>How long a reading took in the newest check of the host's fencing.</summary>
public sealed record DeviceMeasured(TimeSpan RoundTrip) : ExecutorMessage;

/// <summary>The failure detector's view of the host.</summary>
public sealed record TargetSeen(PeerView View) : ExecutorMessage;

/// <summary>Time has passed.</summary>
public sealed record FenceTick : ExecutorMessage;

/// <summary>An effect for the fencer's actor to execute.</summary>
public closed record FenceEffect;

/// <summary>Force the level's plugs off, with the timestamp of the <see cref="FenceSwitching"/> entry.</summary>
public sealed record SendPowerOff(int Level, long Switch) : FenceEffect;

/// <summary>Switch the level's plugs on.</summary>
public sealed record SendPowerOn(int Level) : FenceEffect;

/// <summary>Read the level's plugs.</summary>
public sealed record ReadPower(int Level) : FenceEffect;

/// <summary>Send a <see cref="FenceTick"/> after this time.</summary>
public sealed record WakeFencer(TimeSpan After) : FenceEffect;

/// <summary>Report to the decision loop.</summary>
public sealed record ReportFence(FencerReport Report) : FenceEffect;
