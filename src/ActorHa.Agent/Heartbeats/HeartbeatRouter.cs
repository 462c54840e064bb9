using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Core.Wire;
using Akka.Actor;

namespace ActorHa.Agent.Heartbeats;

/// <summary>Fills outgoing heartbeats from the decision loop's state, and routes incoming ones to the node watchers.</summary>
public sealed class HeartbeatRouter(
    MemberName self, Guid boot, Os.MonotonicClock clock, ClusterReadModel readModel) : IHeartbeatSource, IHeartbeatSink
{
    private readonly WireName _self = WireName.Of(self);
    private readonly ulong _boot = WireIds.PrefixOf(boot);
    private readonly SentBeats _sent = new();
    private volatile Route[] _routes = [];
    private uint _stallTimeoutMs = WireIds.Milliseconds(new Timers().MindTimeout);
    private long _lastRunTicks;

    /// <summary>Notes that the decision loop has just run.</summary>
    public void NoteLoopRan(Instant at) => Volatile.Write(ref _lastRunTicks, at.Ticks);

    /// <summary>The time since the decision loop last ran; the maximum value before its first run.</summary>
    public TimeSpan DecisionLoopAge =>
        Volatile.Read(ref _lastRunTicks) is var at and not 0 ? clock.Now - new Instant(at) : TimeSpan.MaxValue;

    /// <summary>Sets the age at which a peer's decision loop counts as stalled. Any thread may call it.</summary>
    public void UpdateTimers(Timers timers) => Volatile.Write(ref _stallTimeoutMs, WireIds.Milliseconds(timers.MindTimeout));

    /// <summary>Sets each peer's node watcher.</summary>
    public void Connect(IEnumerable<(MemberName Peer, IActorRef Watcher)> watchers) =>
        _routes = [.. watchers.Select(w => new Route(WireName.Of(w.Peer), w.Peer, w.Watcher))];

    /// <inheritdoc/>
    public void Fill(ref Beat beat)
    {
        _sent.Note(beat.Sequence, clock.Now);
        beat.DecisionLoopAgeMs = WireIds.Milliseconds(DecisionLoopAge);
        if (readModel.Now is { } now) beat.Say(now.State, now.View, now.Newest);
        else beat.SayNothingYet();
    }

    /// <inheritdoc/>
    public void Heard(in Beat beat, Instant receivedAt)
    {
        foreach (var route in _routes)
        {
            if (route.Name == beat.Sender) RouteHeartbeat(route, beat, receivedAt);
            else RouteSighting(route, beat, receivedAt);
        }
    }

    /// <inheritdoc/>
    public void Refused(BeatRefusal why)
    {
        // HeartbeatThread has counted the refusal, and the status shows its counters.
    }

    private void RouteHeartbeat(Route route, in Beat beat, Instant receivedAt)
    {
        route.Newest.Heard(beat, Volatile.Read(ref _stallTimeoutMs));
        route.Watcher.Tell(BeatHeard.Of(beat, receivedAt, _self, _boot, _sent));
    }

    /// <summary>A heartbeat also says when its sender last heard each other member. That is a sign of life of those members.</summary>
    private void RouteSighting(Route route, in Beat beat, Instant receivedAt)
    {
        if (!beat.TryFind(route.Name, out var sighting)) return;
        if (!route.Newest.IsNews(sighting)) return;
        var seenAt = receivedAt - TimeSpan.FromMilliseconds(sighting.AgeMs);
        route.Watcher.Tell(new PeerSighted(PeerOf(beat.Sender), sighting.BootPrefix, sighting.Sequence, seenAt));
    }

    private MemberName PeerOf(WireName name) => _routes.FirstOrDefault(r => r.Name == name)?.Peer ?? new MemberName("?");

    /// <summary>A peer's node watcher and its newest direct heartbeat. Only the receiving thread uses it.</summary>
    private sealed class Route(WireName name, MemberName peer, IActorRef watcher)
    {
        public WireName Name => name;
        public MemberName Peer => peer;
        public IActorRef Watcher => watcher;
        public DirectBeat Newest { get; } = new();
    }
}
