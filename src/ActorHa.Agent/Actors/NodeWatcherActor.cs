using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Turns the heartbeats, probes and power readings of one peer into a verdict. It decides nothing.
/// <list type="bullet">
/// <item>Receives: <see cref="BeatHeard"/> and <see cref="PeerSighted"/> from the heartbeat router, <see cref="BootKnown"/> from the
/// decision loop, <see cref="PowerAnswered"/> from the peer's fencer, <see cref="ProbeAnswered"/>, a hint after a chassis trap, and a
/// timer.</item>
/// <item>Feeds: <see cref="PeerFailureDetector"/>.</item>
/// <item>Sends: <see cref="PeerVerdictReported"/> to the decision loop, <see cref="TargetSeen"/> and <see cref="PowerReadingRequested"/> to
/// the fencer, and probes to the peer's etcd.</item>
/// </list>
/// </summary>
public sealed class NodeWatcherActor(
    PeerFailureDetector detector, NodeWatcherDependencies parts, ILogger log) : StateMachineActor<DetectorMessage>
{
    // The system's timers count whole milliseconds, so a shorter delay could cause a busy loop.
    private static readonly TimeSpan MinTickDelay = TimeSpan.FromMilliseconds(1);

    // This time plus the 400 ms between two probes is the time for which an answer stays valid.
    private static readonly TimeSpan MaxProbeTime = TimeSpan.FromMilliseconds(800);

    private readonly DetectorTick _tick = new();
    private Verdict _reportedVerdict = Verdict.Unheard;

    /// <inheritdoc/>
    protected override void PreStart() => ScheduleTick();

    /// <inheritdoc/>
    protected override void OnMessage(DetectorMessage message)
    {
        var now = Now;
        var (requests, viewForFencer, viewForQuorum) = detector.Receive(message, now);
        if (message is DetectorTick) ScheduleTick();
        if (requests.HasFlag(DetectorQueries.Power)) AskForPower();
        if (requests.HasFlag(DetectorQueries.Probe)) BeginProbe(now);
        if (viewForFencer is not null) TellFencer(viewForFencer);
        if (viewForQuorum is not null) TellQuorum(viewForQuorum);
    }

    /// <summary>Heartbeats wake the actor ten times a second, so the timer is set only for when they could be missing.</summary>
    private void ScheduleTick()
    {
        var now = Now;
        var delay = detector.NextLook(now) - now;
        After(delay > MinTickDelay ? delay : MinTickDelay, _tick);
    }

    private void AskForPower()
    {
        if (parts.AsksPower) parts.Fencer()?.Tell(new PowerReadingRequested(Self));
    }

    /// <summary>
    /// A timer reports "no answer" early, because a failover waits for it. The probe goes on, and an overloaded host's late answer
    /// overrides that report.
    /// </summary>
    private void BeginProbe(Instant now)
    {
        var noAnswer = new ProbeAnswered(now, false);
        After(PeerFailureDetector.ProbeTimeout, noAnswer);
        Pipe(
            async cancel => new ProbeAnswered(now, await parts.Probe.AnswersAsync(detector.Peer, MaxProbeTime, cancel)),
            _ => noAnswer);
    }

    private void TellFencer(PeerView view)
    {
        parts.PublishView(view);
        parts.Fencer()?.Tell(new FenceExecutorInput(new TargetSeen(view)));
    }

    private void TellQuorum(PeerView view)
    {
        if (view.Verdict != _reportedVerdict) NodeWatcherLog.Verdict(log, detector.Peer, view.Verdict, view.Evidence);
        _reportedVerdict = view.Verdict;
        parts.Quorum.Tell(new PeerVerdictReported(detector.Peer, view));
    }
}

/// <summary>The dependencies of a <see cref="NodeWatcherActor"/>.</summary>
/// <param name="Quorum">The decision loop.</param>
/// <param name="Fencer">
/// Looks up the peer's fencer; null while the peer cannot be fenced. The fencer gets every sign of life, because each one invalidates
/// its readings and stops its first power-off command.
/// </param>
/// <param name="PublishView">Publishes each view, so that the fencer can read it without waiting for its mailbox.</param>
/// <param name="AsksPower">Whether to have the peer's power read when heartbeats are missing. Hosts do; the witness does not.</param>
/// <param name="Probe">Asks whether another process of the peer answers.</param>
public sealed record NodeWatcherDependencies(
    IActorRef Quorum, Func<IActorRef?> Fencer, Action<PeerView> PublishView, bool AsksPower, IPeerProbe Probe);

internal static partial class NodeWatcherLog
{
    [LoggerMessage(200, LogLevel.Information, "{Peer} is {Verdict} {Evidence}")]
    public static partial void Verdict(ILogger log, MemberName peer, Verdict verdict, string evidence);
}
