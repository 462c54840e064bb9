using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;

namespace ActorHa.Agent.Tests.Heartbeats;

/// <summary>A heartbeat goes to its sender's watcher, and a new sighting to the watcher of the sighted member.</summary>
public sealed class HeartbeatRouterTests : IDisposable
{
    private static readonly MemberName A = new("applejack"), W = new("witness");
    private static readonly Guid Boot = Guid.NewGuid(), Later = Guid.NewGuid();
    private readonly ActorTestBed _stage = new(TimeProvider.System);
    private readonly TestProbe _ofA, _ofW;
    private readonly ClusterReadModel _readModel = new();
    private readonly HeartbeatRouter _hub;

    public HeartbeatRouterTests()
    {
        (_ofA, _ofW) = (_stage.CreateTestProbe("watcher-applejack"), _stage.CreateTestProbe("watcher-witness"));
        _hub = new HeartbeatRouter(new MemberName("rainbowdash"), Guid.NewGuid(), MonotonicClock.System, _readModel);
        _hub.Connect([(A, _ofA), (W, _ofW)]);
    }

    [Fact]
    public async Task A_heartbeat_that_was_missed_is_routed_as_another_members_sighting()
    {
        Hear(W, 5, sees: (Boot, 7));
        Assert.Equal(7, (await _ofA.NextAsync<PeerSighted>()).Sequence);
        Hear(A, 7);
        Assert.Equal(7, (await _ofA.NextAsync<BeatHeard>()).Sequence);
        // One that we lost, and one of another boot.
        Hear(W, 6, sees: (Boot, 8));
        Assert.Equal(8, (await _ofA.NextAsync<PeerSighted>()).Sequence);
        Hear(W, 7, sees: (Later, 1));
        Assert.Equal(WireIds.PrefixOf(Later), (await _ofA.NextAsync<PeerSighted>()).Boot);
        Assert.Equal(3, _ofW.Told().Count);
    }

    [Fact]
    public async Task A_sighting_of_a_heartbeat_that_arrived_directly_is_not_routed()
    {
        Hear(A, 7);
        await _ofA.NextAsync<BeatHeard>();
        Hear(W, 5, sees: (Boot, 6));
        Hear(W, 6, sees: (Boot, 7));
        Assert.Empty(_ofA.Told());
    }

    [Fact]
    public async Task A_heartbeat_of_a_stalled_decision_loop_does_not_hide_a_sighting()
    {
        Hear(A, 7, mindAgeMs: 60_000);
        await _ofA.NextAsync<BeatHeard>();
        Hear(W, 5, sees: (Boot, 6));
        Assert.Equal(6, (await _ofA.NextAsync<PeerSighted>()).Sequence);
    }

    [Fact]
    public async Task The_stall_timeout_comes_from_the_configuration()
    {
        _hub.UpdateTimers(new Timers { MindTimeout = TimeSpan.FromSeconds(61) });
        Hear(A, 7, mindAgeMs: 60_000);
        await _ofA.NextAsync<BeatHeard>();
        Hear(W, 5, sees: (Boot, 6));
        Assert.Empty(_ofA.Told());
    }

    /// <summary>This holds even if the current journal is shorter, which is how a returning member learns of a restore.</summary>
    [Fact]
    public async Task A_heartbeat_carries_the_newest_entry_ever_seen_to_the_watcher()
    {
        _readModel.Publish(new DecisionSnapshot(ClusterState.Empty, new JournalHead(1, 7, "hash"), 9,
            new View { Self = new MemberName("rainbowdash"), Run = new AgentRun("run") }, [], null));
        var beat = new Beat();
        _hub.Fill(ref beat);
        Assert.Equal(9, beat.JournalPosition);
        (beat.Sender, beat.Boot, beat.Sequence) = (WireName.Of(A), Boot, 1);
        _hub.Heard(beat, MonotonicClock.System.Now);
        Assert.Equal(9, (await _ofA.NextAsync<BeatHeard>()).JournalPosition);
    }

    public void Dispose() => _stage.Dispose();

    private void Hear(MemberName from, long sequence, (Guid Boot, long Sequence)? sees = null, uint mindAgeMs = 0)
    {
        var beat = new Beat { Sender = WireName.Of(from), Boot = Boot, Sequence = sequence, DecisionLoopAgeMs = mindAgeMs };
        if (sees is { } s)
            Assert.True(beat.TryAddSighting(new Sighting(WireName.Of(A), WireIds.PrefixOf(s.Boot), Incarnation.None, s.Sequence, 10)));
        _hub.Heard(beat, MonotonicClock.System.Now);
    }
}
