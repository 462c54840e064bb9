using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The table of verdicts in docs/internals/architecture.md, row by row, and what may not deceive it.</summary>
public sealed class PeerFailureDetectorTests
{
    private static WatchBench Missing(double seconds = 3) => new WatchBench().Beat().Later(seconds);

    [Theory]
    [InlineData(Power.On)]
    [InlineData(Power.Off)]
    [InlineData(Power.Unknown)]
    public void Heartbeats_present_is_alive_whatever_the_power(Power power) =>
        Assert.Equal(Verdict.Alive, new WatchBench().Beat().Later(0.1).Power(power).Probe(false).Verdict);

    [Fact]
    public void Time_alone_changes_nothing_before_a_heartbeat_may_be_missing()
    {
        var watch = new WatchBench();
        Assert.Equal(new Timers().LookAfter, watch.UntilLook);
        Assert.Equal(Sec(0.05), watch.Beat().Later(0.1).UntilLook);
    }

    [Fact]
    public void A_host_is_probed_and_read_so_early_that_the_verdict_comes_with_look_after()
    {
        var watch = new WatchBench().Beat();
        Assert.Equal(DetectorQueries.None, watch.Later(0.149).Hear(new DetectorTick()).Ask);
        Assert.Equal(DetectorQueries.Power | DetectorQueries.Probe, watch.Later(0.001).Hear(new DetectorTick()).Ask);
        Assert.Equal(DetectorQueries.None, watch.Later(0.1).Hear(new DetectorTick()).Ask);
        Assert.Equal(Verdict.Alive, watch.Probe(false).Power(Power.Off).Verdict);
        Assert.Equal(Verdict.PoweredOff, watch.Later(0.1).Hear(new DetectorTick()).Verdict);
    }

    [Theory]
    [InlineData(Power.On, 0.001, 0.05)]
    [InlineData(Power.On, 0.1, 2)]
    [InlineData(Power.On, 3, 10)]
    [InlineData(Power.Unknown, 0.001, 10)]
    public void Late_heartbeats_cause_as_many_readings_as_the_device_tolerates(Power answer, double took, double pause)
    {
        var watch = new WatchBench().Beat().Later(0.15);
        List<int> readAt = [];
        // Each heartbeat comes after 0.3 s.
        for (var ms = 0; readAt.Count < 2; ms++, watch.Later(0.001))
        {
            if (ms % 300 == 150) watch.Beat();
            if (ms == (int)(took * 1000)) watch.Power(answer, askedAgo: took);
            if (watch.Hear(new DetectorTick()).Ask.HasFlag(DetectorQueries.Power)) readAt.Add(ms);
        }
        Assert.InRange(readAt[1] - readAt[0], pause * 1000, (pause * 1000) + 151);
    }

    /// <summary>Two watchers hear the same; one looks at each millisecond, the other when its logic asks for it: nobody can tell them apart.</summary>
    [Theory]
    [InlineData(true, false, true, false)]
    [InlineData(true, false, true, true)]
    [InlineData(true, true, true, false)]
    [InlineData(true, true, false, true)]
    [InlineData(false, true, true, false)]
    [InlineData(false, false, false, true)]
    public void Ticks_at_the_requested_times_miss_nothing(bool isHost, bool answers, bool beats, bool sighted)
    {
        var (always, rests) = (new WatchBench(isHost), new WatchBench(isHost));
        var (next, looks) = (rests.Hear(new DetectorTick()).UntilLook, 0);
        for (var ms = 1; ms <= 6000; ms++)
        {
            Both(w => w.Later(0.001));
            // It sends heartbeats for a second, and others hear it for two. Its fence is requested in the fourth, in which it answers.
            if (beats && ms <= 1000 && ms % 100 == 0) Both(w => w.Beat(sequence: ms));
            if (sighted && ms <= 2000 && ms % 100 == 50) Both(w => w.Sighted(ms));
            if (ms == 3210) Both(w => w.Hear(new BootKnown(isHost ? 1u : 0u, new Timers(), E(5))));
            next -= Sec(0.001);
            var asked = always.Hear(new DetectorTick()).Ask;
            if (next <= TimeSpan.Zero)
            {
                Assert.Equal(asked, rests.Hear(new DetectorTick()).Ask);
                (next, looks) = (rests.UntilLook, looks + 1);
                Assert.True(next > TimeSpan.Zero);
            }
            else Assert.Equal(DetectorQueries.None, asked);
            if (asked.HasFlag(DetectorQueries.Probe)) Both(w => w.Probe(answers && ms < 4000));
            if (asked.HasFlag(DetectorQueries.Power)) Both(w => w.Power(Power.On));
            Assert.Equal(always.View, rests.View);
        }
        Assert.InRange(looks, 10, 50);

        void Both(Func<WatchBench, WatchBench> hears)
        {
            hears(always);
            hears(rests);
        }
    }

    [Fact]
    public void A_boot_has_one_key_in_the_journal_and_on_the_wire()
    {
        Assert.Equal(0x0102030405060708u, BootKeys.Of(new BootId("01020304-0506-0708-090a-0b0c0d0e0f10")));
        Assert.Equal(Core.Wire.WireIds.PrefixOf(new Guid("01020304-0506-0708-090a-0b0c0d0e0f10")), BootKeys.Of(new BootId("01020304-0506-0708-090a-0b0c0d0e0f10")));
        Assert.Equal(0u, BootKeys.Of(new BootId("")));
    }

    /// <summary>The decision loop need not run for each heartbeat, but each kind of news is reported.</summary>
    [Fact]
    public void Heartbeats_echoes_and_answers_are_each_reported()
    {
        Assert.Null(new WatchBench().Beat().Later(0.1).Beat().News);
        Assert.NotNull(new WatchBench().Beat().Later(0.3).Beat().News);
        Assert.NotNull(new WatchBench().Beat().Later(0.1).Beat(echo: true).News);
        Assert.NotNull(new WatchBench().Beat().Later(0.1).Probe(true).News);
    }

    [Fact]
    public void Heartbeats_of_an_unhealthy_host_give_the_verdict_degraded() =>
        Assert.Equal(Verdict.Degraded, new WatchBench().Beat(well: false).Verdict);

    [Theory]
    [InlineData(false, Power.Off, Verdict.PoweredOff)]
    [InlineData(false, Power.NoLoad, Verdict.Silent)]
    [InlineData(false, Power.On, Verdict.Silent)]
    [InlineData(false, Power.Unknown, Verdict.Silent)]
    [InlineData(false, Power.Standby, Verdict.Silent)]
    [InlineData(false, Power.Absent, Verdict.Silent)]
    [InlineData(true, Power.On, Verdict.AgentSilent)]
    [InlineData(true, Power.Unknown, Verdict.AgentSilent)]
    [InlineData(true, Power.Off, Verdict.Contradiction)]
    public void Heartbeats_missing(bool answers, Power power, Verdict verdict)
    {
        var watch = Missing().Power(power).Probe(answers);
        Assert.Equal(verdict, watch.Verdict);
        Assert.Equal(power, watch.View.Power);
    }

    [Fact]
    public void A_member_that_a_configuration_makes_a_host_has_its_power_read()
    {
        var watch = new WatchBench(isHost: false).Hear(new BootKnown(1, new Timers(), IsHost: true));
        Assert.Equal(DetectorQueries.Power | DetectorQueries.Probe, watch.Beat(boot: 1).Hear(new PowerChangeHinted()).Ask);
        Assert.Equal(1UL, watch.Hear(new BootKnown(1, new Timers())).View.Boot);
        Assert.Null(watch.Hear(new BootKnown(1, new Timers(), IsHost: false)).Beat(boot: 1).View.Boot);
    }

    [Fact]
    public void Power_loss_is_seen_long_before_suspicion() => Assert.Equal(Verdict.PoweredOff, Missing(0.4).Power(Power.Off).Probe(false).Verdict);

    [Fact]
    public void Silence_needs_its_time_and_an_unanswered_question()
    {
        Assert.Equal(Verdict.Looking, Missing(1.5).Power(Power.On).Probe(false).Verdict);
        Assert.Equal(Verdict.Silent, Missing(1.7).Power(Power.On).Probe(false).Verdict);
        Assert.Equal(Verdict.Looking, Missing(60).Power(Power.On).Verdict);
    }

    [Fact]
    public void Answers_to_questions_asked_before_the_gap_say_nothing()
    {
        Assert.Equal(Verdict.Looking, Missing().Power(Power.Off, askedAgo: 3.5).Probe(false, askedAgo: 3.5).Verdict);
        Assert.Equal(Verdict.Silent, Missing().Power(Power.Off, askedAgo: 3.5).Probe(false).Verdict);
    }

    /// <summary>While a host is out of reach its agent may live.</summary>
    [Fact]
    public void A_host_is_in_reach_again_when_it_answers_after_a_time_that_is_suspect()
    {
        var watch = new WatchBench().Beat().Later(1).Probe(false).Later(0.9).Probe(true).Later(1).Probe(false).Later(0.9).Probe(true);
        Assert.Null(watch.View.ReachedAt);
        // Nothing was asked meanwhile, or nothing since it answered.
        Assert.Null(watch.Later(3).Probe(true).Later(3).Probe(true).View.ReachedAt);
        // It slept since it asked.
        Assert.Null(watch.Later(1).Probe(false).Later(2).Probe(true).View.ReachedAt);
        // An old answer is none.
        Assert.Null(watch.Later(1).Probe(false).Later(1).Probe(true, askedAgo: 2.5).View.ReachedAt);
        var reached = watch.Probe(true).Now;
        Assert.Equal(reached, watch.Later(1).Probe(true).View.ReachedAt);
        // A host that is heard is also reachable; another boot starts from nothing.
        Assert.Equal(reached, watch.Later(1).Probe(false).Later(0.5).Beat().Later(1.5).Probe(true).View.ReachedAt);
        Assert.Null(watch.Hear(new BootKnown(2, new Timers())).View.ReachedAt);
        watch.Later(1).Probe(false).Later(1);
        Assert.Equal(watch.Now, watch.Probe(true).View.ReachedAt);
    }

    [Fact]
    public void A_gap_asks_at_once_and_not_too_often()
    {
        var watch = new WatchBench().Beat().Later(0.2).Hear(new DetectorTick());
        Assert.Equal(DetectorQueries.Power | DetectorQueries.Probe, watch.Ask);
        Assert.Equal(DetectorQueries.Power | DetectorQueries.Probe, watch.Power(Power.On).Later(0.2).Hear(new DetectorTick()).Ask);
        Assert.Equal(DetectorQueries.None, watch.Later(0.1).Hear(new DetectorTick()).Ask);
        Assert.Equal(DetectorQueries.Power | DetectorQueries.Probe, watch.Later(0.4).Hear(new DetectorTick()).Ask);
    }

    [Fact]
    public void A_heartbeat_that_is_only_late_costs_the_fence_device_one_reading_in_ten_seconds()
    {
        var (watch, readings) = (new WatchBench(), 0);
        for (var beat = 0; beat < 75; beat++)
            if (watch.Beat().Later(0.2).Hear(new DetectorTick()).Ask.HasFlag(DetectorQueries.Power)) readings++;
        Assert.Equal(2, readings);
    }

    [Fact]
    public void A_member_that_only_others_hear_has_just_booted_or_after_a_while_has_a_broken_link()
    {
        var watch = new WatchBench().Sighted(1);
        Assert.True(watch.View.Direct);
        Assert.False(watch.Later(3).Sighted(2).View.Direct);
        Assert.True(watch.Beat().View.Direct);
    }

    /// <summary>A slow "off" must not become a verdict about a boot that has joined meanwhile.</summary>
    [Fact]
    public void A_query_from_before_a_boot_was_known_says_nothing_about_it()
    {
        var watch = Missing();
        watch.Hear(new BootKnown(2, new Timers())).Later(0.4).Power(Power.Off, askedAgo: 0.5).Probe(false, askedAgo: 0.5);
        Assert.Equal(Verdict.Looking, watch.Verdict);
        Assert.Equal(Verdict.PoweredOff, watch.Power(Power.Off).Probe(false).Verdict);
    }

    [Fact]
    public void A_sighting_is_a_sign_of_life() => Assert.Equal(Verdict.Alive, Missing().Sighted(50).Verdict);

    [Fact]
    public void A_sighting_counts_once()
    {
        var watch = Missing().Sighted(50, ago: 2.9);
        Assert.Equal(At(100.1), watch.View.HeardAt);
        watch.Later(1).Sighted(50);
        Assert.Equal(At(100.1), watch.View.HeardAt);
        watch.Beat(sequence: 50);
        Assert.Equal(At(100.1), watch.View.HeardAt);
        watch.Beat(sequence: 51);
        Assert.Equal(watch.Now, watch.View.HeardAt);
    }

    [Fact]
    public void An_old_sighting_of_a_higher_sequence_never_turns_time_back()
    {
        var watch = new WatchBench().Beat().Later(1).Beat();
        var heard = watch.View.HeardAt;
        Assert.Equal(heard, watch.Sighted(99, ago: 5).View.HeardAt);
    }

    [Fact]
    public void A_stalled_decision_loop_counts_as_missing()
    {
        var watch = new WatchBench().Beat();
        for (var i = 0; i < 30; i++) watch.Later(0.1).Beat(mindAge: 2.5);
        Assert.Equal(At(100), watch.View.HeardAt);
        Assert.Equal(Verdict.AgentSilent, watch.Power(Power.On).Probe(true).Verdict);
        Assert.Equal(Verdict.Alive, watch.Beat(mindAge: 1.9).Verdict);
    }

    [Fact]
    public void An_echo_from_a_stalled_agent_shows_that_the_host_has_power()
    {
        var watch = new WatchBench().Beat().Later(3).Beat(mindAge: 2.5, echo: true);
        Assert.Equal(watch.Now, watch.View.HearsUs);
    }

    [Fact]
    public void A_replayed_boot_is_no_boot()
    {
        var watch = Missing();
        watch.Hear(new BootKnown(2, new Timers())).Beat(boot: 2, sequence: 1).Later(3);
        var heard = watch.View.HeardAt;
        watch.Beat(boot: 1, sequence: 500).Sighted(501, boot: 1);
        Assert.Equal(heard, watch.View.HeardAt);
    }

    [Fact]
    public void A_new_boot_is_heard_only_by_its_own_heartbeats()
    {
        var watch = new WatchBench().Beat(echo: true).Hear(new BootKnown(2, new Timers()));
        Assert.Equal((false, null, null), (watch.View.EverHeard, watch.View.HeardAt, watch.View.HearsUs));
        Assert.True(watch.Beat(boot: 2, sequence: 1).View.EverHeard);
    }

    [Fact]
    public void Timers_run_from_the_last_sign_whatever_else_happens()
    {
        var watch = new WatchBench().Beat();
        for (var i = 0; i < 16; i++) watch.Later(0.1).Probe(i % 2 == 0).Power(i % 2 == 0 ? Power.On : Power.Unknown).Hear(new BootKnown(1, new Timers()));
        Assert.Equal(At(100), watch.View.HeardAt);
        Assert.Equal(Verdict.Silent, watch.Later(1.3).Power(Power.On).Probe(false).Verdict);
    }

    [Fact]
    public void A_peer_that_was_never_heard_is_unheard_and_then_judged_from_our_own_start()
    {
        var watch = new WatchBench();
        Assert.Equal(Verdict.Unheard, watch.Verdict);
        Assert.Equal(Verdict.Silent, watch.Later(3).Power(Power.On).Probe(false).Verdict);
        Assert.False(watch.View.EverHeard);
    }

    [Fact]
    public void Any_boot_of_the_witness_is_its_current_one()
    {
        var watch = new WatchBench(isHost: false).Beat(boot: 7, sequence: 10).Later(3).Beat(boot: 8, sequence: 1);
        Assert.Equal(Verdict.Alive, watch.Verdict);
        Assert.Equal(DetectorQueries.Probe, watch.Later(1).Hear(new DetectorTick()).Ask);
    }

    [Fact]
    public void A_trap_asks_at_once_and_has_the_power_loss_known_when_the_gap_has_lasted()
    {
        var watch = new WatchBench().Beat().Later(0.05).Hear(new PowerChangeHinted());
        Assert.Equal((DetectorQueries.Power | DetectorQueries.Probe, Verdict.Alive), (watch.Ask, watch.View.Verdict));
        // Off, and nobody answers: the verdict still waits for the gap, and is there without another round of questions.
        Assert.Equal(Verdict.Alive, watch.Later(0.2).Power(Power.Off, askedAgo: 0.2).Probe(false, askedAgo: 0.2).Verdict);
        Assert.Equal(Verdict.PoweredOff, watch.Later(0.1).Verdict);

        var without = new WatchBench().Beat().Later(0.35);
        Assert.Equal(Verdict.Looking, without.Verdict);
    }

    [Fact]
    public void Forged_traps_change_no_verdict_and_cost_a_bounded_number_of_questions()
    {
        var watch = new WatchBench().Beat();
        var asked = 0;
        for (var i = 0; i < 1000; i++)
        {
            if (i % 10 == 0) watch.Beat();
            watch.Later(0.01).Hear(new PowerChangeHinted());
            if (watch.Ask != DetectorQueries.None) asked++;
            Assert.Equal(Verdict.Alive, watch.View.Verdict);
        }
        Assert.InRange(asked, 9, 10);
    }

    [Fact]
    public void A_forged_trap_does_not_postpone_the_queries_after_a_silence()
    {
        var watch = new WatchBench().Beat().Later(0.3).Hear(new PowerChangeHinted());
        watch.Power(Power.On).Probe(false);
        Assert.Equal(DetectorQueries.Power | DetectorQueries.Probe, watch.Later(0.1).Hear(new DetectorTick()).Ask);
    }

    [Fact]
    public void A_reading_after_a_trap_is_void_after_the_next_heartbeat()
    {
        var watch = new WatchBench().Beat().Later(0.05).Hear(new PowerChangeHinted()).Power(Power.Off).Probe(false).Later(0.05).Beat();
        Assert.Equal(Verdict.Looking, watch.Later(0.36).Verdict);
    }

    [Fact]
    public void Of_a_member_without_power_of_its_own_a_trap_asks_only_its_processes() =>
        Assert.Equal(DetectorQueries.Probe, new WatchBench(isHost: false).Beat(boot: 7).Hear(new PowerChangeHinted()).Ask);

    [Fact]
    public void A_member_that_is_known_only_from_sightings_does_not_count_as_unhealthy() =>
        Assert.Equal(Verdict.Alive, new WatchBench().Sighted(1).Verdict);

    [Fact]
    public void An_old_heartbeat_or_one_of_another_boot_says_nothing_about_how_it_is()
    {
        Assert.Equal(Verdict.Alive, new WatchBench().Beat().Beat(boot: 2, well: false).Verdict);
        Assert.Equal(Verdict.Alive, new WatchBench().Beat(sequence: 5).Beat(sequence: 5, well: false).Verdict);
    }

    [Fact]
    public void An_echo_never_goes_back_and_a_newer_one_counts()
    {
        var watch = new WatchBench().Beat(echo: true);
        var first = watch.Now;
        Assert.Equal(first, watch.View.HearsUs);
        Assert.Equal(first + Sec(0.5), watch.Later(0.5).Beat(echo: true).View.HearsUs);
        watch.Hear(new BeatHeard(1, 99, TimeSpan.Zero, true, 1, watch.Now, first));
        Assert.Equal(first + Sec(0.5), watch.View.HearsUs);
    }

    [Fact]
    public void A_witness_joins_nothing_so_that_the_echo_of_its_first_heartbeat_counts()
    {
        var witness = new WatchBench(isHost: false).Beat(boot: 5, echo: true).Later(1);
        Assert.Equal(witness.Now, witness.Beat(boot: 6, sequence: 1, echo: true).View.HearsUs);
    }

    [Fact]
    public void The_fencer_is_told_of_each_change_and_of_nothing_else()
    {
        var watch = new WatchBench();
        Assert.NotNull(watch.Beat().Seen);
        Assert.NotNull(watch.Later(0.01).Beat().Seen);
        Assert.Null(watch.Later(0.01).Hear(new DetectorTick()).Seen);
    }
}
