using ActorHa.Core.Wire;
using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What follows from the state for failure detectors, fencers and heartbeats: the same for the agent and the simulator.</summary>
public sealed class WhatActorsAreToldTests
{
    [Fact]
    public void A_failure_detector_learns_of_the_newest_boot_and_of_a_fence_request()
    {
        var c = TheSite();
        var timers = c.State.Config.Timers;
        Assert.Equal(new BootKnown(BootKeys.Of(BootOf(A)), timers, null, IsHost: true), BootKnown.Of(c.State, A));
        Assert.Equal(new BootKnown(0, timers, null, IsHost: false), BootKnown.Of(c.State, W));
        Assert.Equal(E(5), BootKnown.Of(c.And(Asks(A, B)).State, A).Request);
    }

    [Fact]
    public void A_fencer_learns_of_the_newest_boot_and_of_its_levels()
    {
        var s = TheSite().And(Joins(A, life: 2)).State;
        var newest = new FenceTarget(I(2), s.Config.Hosts[A].Fencing.Length, s.Config.Timers, s.Config.Policies.FenceWhenAgentLost);
        Assert.Equal(newest, FenceTarget.Of(s, A));
        Assert.Equal(0, FenceTarget.Of(s, new("gone")).Levels);
    }

    [Fact]
    public void A_heartbeat_carries_the_agents_state_and_the_hosts_health()
    {
        var c = TheSite().As(A);
        var beat = default(Beat);
        beat.SayNothingYet();
        Assert.Equal((true, Incarnation.None), (beat.IsWell, beat.Incarnation));
        beat.Say(c.State, c.View, newest: 77);
        Assert.Equal((true, I(1), 1, 77), (beat.IsWell, beat.Incarnation, beat.ConfigNumber, beat.JournalPosition));
        // A boot that has not joined has no number yet.
        beat.Say(c.State, c.View with { Boot = BootOf(A, 2), Well = false }, newest: 77);
        Assert.Equal((false, Incarnation.None), (beat.IsWell, beat.Incarnation));
    }

    [Fact]
    public void An_echo_counts_from_when_this_agent_sent_the_heartbeat()
    {
        var beat = new Beat { Boot = WireIds.Of(BootOf(A)), Sequence = 9, DecisionLoopAgeMs = 30, ConfigNumber = 2, JournalPosition = 77 };
        beat.TryAddSighting(new Sighting(WireName.Of(B), 5, I(1), 3, 20));
        var sent = new SentBeats();
        Assert.Null(BeatHeard.Of(beat, At(10), WireName.Of(B), boot: 5, sent).HeardUsAt);
        sent.Note(3, At(4));
        var heard = BeatHeard.Of(beat, At(10), WireName.Of(B), boot: 5, sent);
        Assert.Equal(new BeatHeard(BootKeys.Of(BootOf(A)), 9, Sec(0.03), false, 2, At(10), At(4), 77), heard);
        Assert.Null(BeatHeard.Of(beat, At(10), WireName.Of(B), boot: 6, sent).HeardUsAt);
        Assert.Null(BeatHeard.Of(beat, At(10), WireName.Of(W), boot: 5, sent).HeardUsAt);

        foreach (var sequence in Enumerable.Range(4, 1000)) sent.Note(sequence, At(9));
        Assert.Null(BeatHeard.Of(beat, At(10), WireName.Of(B), boot: 5, sent).HeardUsAt);
    }
}
