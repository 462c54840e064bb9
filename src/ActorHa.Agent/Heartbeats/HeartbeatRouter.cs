using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Core.Wire;
using Akka.Actor;

namespace ActorHa.Agent.Heartbeats;

/// <summary>Between the beat's threads and the actors: what we say of ourselves, and to whom what is heard goes.</summary>
public sealed class HeartbeatRouter(
    MemberName self, Guid boot, Os.MonotonicClock clock, ClusterReadModel readModel) : IHeartbeatSource, IHeartbeatSink
{
    private readonly WireName _self = WireName.Of(self);
    private readonly ulong _boot = WireIds.PrefixOf(boot);
    private volatile Route[] _routes = [];
    private uint _stuckMs = WireIds.Milliseconds(new Timers().MindTimeout);
    private long _turned;

    /// <summary>Quorum has turned.</summary>
    public void Turned(Instant at) => Volatile.Write(ref _turned, at.Ticks);

    /// <summary>Age of Quorum's last turn.</summary>
    public TimeSpan MindAge => Volatile.Read(ref _turned) is var at and not 0 ? clock.Now - new Instant(at) : TimeSpan.MaxValue;

    /// <summary>From when on a peer's mind is stuck. Any thread.</summary>
    public void Know(Timers timers) => Volatile.Write(ref _stuckMs, WireIds.Milliseconds(timers.MindTimeout));

    /// <summary>Whom to tell what is heard of a peer.</summary>
    public void Connect(IEnumerable<(MemberName Peer, IActorRef Watcher)> watchers) =>
        _routes = [.. watchers.Select(w => new Route(WireName.Of(w.Peer), w.Peer, w.Watcher))];

    /// <inheritdoc/>
    public void Fill(ref Beat beat)
    {
        beat.MindAgeMs = WireIds.Milliseconds(MindAge);
        if (readModel.Now is { } now) beat.Say(now.State, now.View, now.Newest);
        else beat.SayNothingYet();
    }

    /// <inheritdoc/>
    public void Heard(in Beat beat, Instant receivedAt)
    {
        foreach (var route in _routes)
        {
            if (route.Name == beat.Sender)
            {
                route.Newest.Heard(beat, Volatile.Read(ref _stuckMs));
                route.Watcher.Tell(BeatHeard.Of(beat, receivedAt, _self, _boot));
            }
            else if (beat.TryFind(route.Name, out var seen) && route.Newest.IsNews(seen)) route.Watcher.Tell(new PeerSighted(PeerOf(beat.Sender), seen.BootPrefix, seen.Sequence, receivedAt - TimeSpan.FromMilliseconds(seen.AgeMs)));
        }
    }

    /// <inheritdoc/>
    public void Refused(BeatRefusal why)
    {
        // Counted by the thread; the status page shows the counters.
    }

    private MemberName PeerOf(WireName name) => _routes.FirstOrDefault(r => r.Name == name)?.Peer ?? new MemberName("?");

    /// <summary>A peer, its watcher, and what was heard of it. Receiving thread only.</summary>
    private sealed class Route(WireName name, MemberName peer, IActorRef watcher)
    {
        public WireName Name => name;
        public MemberName Peer => peer;
        public IActorRef Watcher => watcher;
        public DirectBeat Newest { get; } = new();
    }
}
