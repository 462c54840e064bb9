using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The effects of one run of the decision loop: each once, and none again while its answer is awaited.</summary>
public sealed class DecisionRunTests
{
    private static CommandReceived Wants(long ticket, bool running, VmName? vm = null) =>
        new(ticket, new WantVm(vm ?? Mail, running, "operator"));

    private static int Count<T>(EngineBench bench) where T : QuorumEffect => bench.Effects.OfType<T>().Count();

    [Fact]
    public void A_wake_up_call_reads_and_those_during_a_reading_read_once_more_after_it()
    {
        var bench = EngineBench.AtRest();
        Assert.Equal(1, Count<ReadTail>(bench.Hear(new JournalWoken())));
        Assert.Equal(0, Count<ReadTail>(bench.Hear(new JournalWoken()).Hear(new JournalWoken())));
        Assert.Equal(1, Count<ReadTail>(bench.Reads()));
        Assert.Equal(0, Count<ReadTail>(bench.Reads()));
    }

    [Fact]
    public void No_quorum_probe_follows_before_its_time_or_before_the_last_one_is_settled()
    {
        var bench = new EngineBench(new JournalLine().Add(B, Configures()), listens: false).Quorate().Reads();
        Assert.Equal(0, Count<SendQuorumProbe>(bench.Hear(new DecisionTick(), 3)));
        Assert.Equal(1, Count<SendQuorumProbe>(bench.Quorate()));
        Assert.Equal(0, Count<SendQuorumProbe>(bench.Quorate()));
    }

    [Fact]
    public void Ticks_are_more_frequent_while_a_host_has_a_fence_request_and_is_not_proven_off()
    {
        Assert.Null(new EngineBench(new JournalLine()).Mind.NextTurn);
        Assert.Equal(Sec(0.2), Rest(EngineBench.AtRest()));
        Event[] lives = [Joins(A), Admits(A), Joins(B), Admits(B)];
        Event[] asked = [.. lives, Asks(A, B)];
        Assert.Equal(Sec(0.2), Rest(EngineBench.Loaded(W, lives)));
        Assert.Equal(Sec(0.025), Rest(EngineBench.Loaded(W, asked)));
        Assert.Equal(Sec(0.2), Rest(EngineBench.Loaded(W, [.. asked, Fenced(A)])));

        static TimeSpan? Rest(EngineBench bench) => bench.Mind.NextTurn - bench.Now;
    }

    /// <summary>Beats bring such signs several times a second: nothing follows from them that the clock's turn would not find.</summary>
    [Fact]
    public void A_later_sign_of_life_is_kept_and_evaluated_at_the_next_tick()
    {
        var bench = EngineBench.AtRest();
        PeerVerdictReported Heard(double seconds) => new(A, bench.Mind.View.Peer(A) with { HeardAt = bench.Now + Sec(seconds) });
        bench.Hear(Heard(0));
        var turn = bench.Mind.NextTurn;
        bench.Hear(Heard(0.1), 0.1);
        Assert.Equal((turn, bench.Now), (bench.Mind.NextTurn, bench.Mind.View.Peer(A).HeardAt));
        bench.Hear(Heard(0.1), 0.1);
        Assert.Equal(bench.Now + Sec(0.2), bench.Mind.NextTurn);
        // What is news is thought about at once.
        bench.Hear(new PeerVerdictReported(A, bench.Mind.View.Peer(A) with { Verdict = Verdict.Degraded }), 0.05);
        Assert.Equal(bench.Now + Sec(0.2), bench.Mind.NextTurn);
    }

    [Fact]
    public void An_append_is_not_sent_again_while_nothing_is_known_of_its_fate()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        Assert.NotNull(bench.Sent);
        Assert.Null(bench.Reads().Sent);
        Assert.NotNull(bench.Unknown().Reads().Sent);
        Assert.Null(bench.Reads().Sent);
        Assert.Null(bench.Hear(new DecisionTick(), 4).Reads().Sent);
    }

    /// <summary>An append of unknown outcome is found by it: another run of the agent must have others.</summary>
    [Fact]
    public void The_name_of_an_entry_holds_member_run_and_a_number_of_its_own()
    {
        var bench = EngineBench.Loaded();
        Assert.Equal($"witness/{RunOf(W)}/1", EngineBench.Entry(bench.Sent!).Id);
        Assert.Equal($"witness/{RunOf(W)}/2", EngineBench.Entry(bench.Commits().Hear(Wants(1, false)).Sent!).Id);
    }

    [Fact]
    public void An_entry_is_reported_with_whether_it_is_this_members_own()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false)).Commits();
        Assert.True(Assert.Single(bench.Effects.OfType<EntryLearned>()).Own);
        bench.Journal.Add(B, Joins(B));
        Assert.False(Assert.Single(bench.Reads().Effects.OfType<EntryLearned>()).Own);
    }

    [Fact]
    public void Each_entry_is_followed_by_the_state_that_it_leads_to()
    {
        var bench = EngineBench.AtRest();
        bench.Journal.Add(B, new VmWanted(Mail, false, "operator"));
        var told = Assert.Single(bench.Reads().Effects.OfType<StateChanged>());
        Assert.Equal((bench.Journal.State.Index, bench.Journal.Head), (told.State.Index, told.Head));
    }

    [Fact]
    public void Orders_are_sent_when_any_of_them_changes()
    {
        var bench = EngineBench.Loaded(A, Joins(A), Admits(A), new VmAssigned(Mail, A, I(1), E(1)));
        while (bench.Sent is not null) bench.Commits();
        // Nothing of it is there: it permits itself a start.
        bench.Hear(new VmStatusReported(Mail, new VmObservation(VmCondition.Absent, null, 0, 0, "", bench.Now)));
        Assert.Contains(Mail, Assert.Single(bench.Commits().Effects.OfType<OrdersChanged>()).Orders.Vms.Where(o => o.Value.Mode == VmMode.Start).Select(o => o.Key));
        Assert.Empty(bench.Hear(new DecisionTick(), 0.1).Effects.OfType<OrdersChanged>());
    }

    [Fact]
    public void Refusals_are_reported_when_they_change()
    {
        var bench = new EngineBench(new JournalLine().Add(B, Configures()), listens: false);
        var unread = Assert.Single(Assert.Single(bench.Hear(new DecisionTick()).Effects.OfType<RefusalsChanged>()).Refusals);
        Assert.Equal((false, "the journal has not been read yet"), (unread.Alarm, unread.Because));
        Assert.Equal(0, Count<RefusalsChanged>(bench.Hear(new DecisionTick(), 0.1)));
    }

    [Fact]
    public void A_command_that_is_decided_again_comes_before_those_that_waited_behind_it()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false)).Hear(Wants(2, false, Lists)).Hear(Wants(3, false, Tickets));
        bench.Journal.Add(B, Joins(B));
        bench.Unknown().Reads();
        var answered = new List<(long, bool)>();
        while (bench.Sent is not null) answered.AddRange(bench.Commits().Effects.OfType<AnswerCommand>().Select(a => (a.Ticket, a.Accepted)));
        Assert.Equal([(1, true), (2, true), (3, true)], answered);
    }

    [Fact]
    public void The_older_half_of_very_many_own_entries_is_forgotten_and_no_newer_one()
    {
        Assert.Equal([2L, 3L], EngineBench.AtRest().Hear(Wants(1, false)).Commits().Mind.View.OwnEntries);
        var own = new EngineBench(new JournalLine().Add(B, Configures()), own: Enumerable.Range(-2047, 2048).Select(i => (long)i)).Quorate().Reads().Commits().Mind.View.OwnEntries;
        Assert.Equal((1025, -1023L, 2L), (own.Count, own.Min, own.Max));
    }

    [Fact]
    public void The_last_successful_check_of_a_fence_device_is_remembered()
    {
        var bench = EngineBench.AtRest().Hear(new ProtectionReported(A, new Protection(true, false, "mac", "", At(50)))).Hear(new ProtectionReported(B, new Protection(false, false, "", "no answer", At(51))));
        bench.Hear(new ProtectionReported(A, new Protection(false, false, "", "no answer", At(60))));
        Assert.Equal((At(60), At(50)), (bench.Mind.View.Protections[A].At, bench.Mind.View.Protections[A].ReadyAt));
        Assert.Null(bench.Mind.View.Protections[B].ReadyAt);
    }

    [Fact]
    public void An_agent_that_begins_to_stop_sees_itself_stopping() => Assert.True(EngineBench.AtRest().Hear(new StopBegun()).Mind.View.Stopping);
}
