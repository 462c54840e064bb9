using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>
/// A journal that was restored to an older state agrees with all that a member has seen which was down since: what others
/// say that they have seen is what keeps it from deciding on it (docs/internals/decisions/0031).
/// </summary>
public sealed class BehindTests
{
    private static readonly WantVm Order = new(Mail, false, "operator");

    private static PeerVerdictReported Says(MemberName peer, Verdict verdict, long index) => new(peer, Hears(verdict, At(100)) with { JournalPosition = index });

    [Fact]
    public void Entries_that_another_member_has_seen_beyond_the_journals_end_are_waited_for()
    {
        var bench = EngineBench.AtRest();
        var end = bench.Mind.State.Index;
        Assert.Contains(bench.Hear(Says(B, Verdict.Alive, end + 1)).Effects, e => e is ReadTail);
        Assert.Null(bench.Hear(new CommandReceived(1, Order)).Sent);
        // It was only older: the tail brings what was missing.
        bench.Journal.Add(B, new MaintenanceEnded("operator"));
        Assert.NotNull(bench.Reads().Sent);
    }

    [Fact]
    public void After_a_failed_read_any_etcd_member_is_asked_once_for_what_another_member_has_seen()
    {
        var bench = EngineBench.AtRest();
        var end = bench.Mind.State.Index;
        bench.Hear(Says(B, Verdict.Alive, end + 1));

        var second = Assert.Single(bench.Hear(new TailFailed("no leader")).Effects.OfType<ReadTail>());
        Assert.Equal(new ReadTail(end) { FromAnyMember = true }, second);
        Assert.DoesNotContain(bench.Hear(new TailFailed("no newer entry")).Effects, e => e is ReadTail { FromAnyMember: true });

        // Only a majority can show that the journal has become shorter, so it is asked first each time.
        Assert.Contains(new ReadTail(end), bench.Hear(new JournalWoken()).Effects);
        Assert.Contains(second, bench.Hear(new TailFailed("no leader")).Effects);
    }

    [Fact]
    public void A_member_that_is_not_behind_reads_only_from_a_majority()
    {
        var bench = EngineBench.AtRest();
        bench.Hear(Says(B, Verdict.Alive, bench.Mind.State.Index)).Hear(new JournalWoken());
        Assert.DoesNotContain(bench.Hear(new TailFailed("no leader")).Effects, e => e is ReadTail { FromAnyMember: true });
    }

    [Theory]
    [InlineData(Verdict.Silent)]
    [InlineData(Verdict.PoweredOff)]
    [InlineData(Verdict.AgentSilent)]
    public void A_member_that_is_no_longer_heard_delays_nothing(Verdict verdict)
    {
        var bench = EngineBench.AtRest();
        bench.Hear(Says(B, verdict, bench.Mind.State.Index + 1));
        Assert.NotNull(bench.Hear(new CommandReceived(1, Order)).Sent);
    }

    [Fact]
    public void Being_behind_is_reported_when_it_lasts_and_commands_are_answered()
    {
        var bench = EngineBench.AtRest();
        var end = bench.Mind.State.Index;
        bench.Hear(Says(A, Verdict.Alive, end)).Hear(Says(B, Verdict.Alive, end + 3)).Hear(new CommandReceived(7, Order), 0.1).Quorate();
        for (var i = 0; i < 9; i++) bench.Hear(new DecisionTick(), 0.2).Quorate();
        Assert.DoesNotContain(bench.Refusals, r => r.Contains("has seen entry", StringComparison.Ordinal));
        bench.Hear(new DecisionTick(), 0.2);
        Assert.Contains(bench.Refusals, r => r == $"read-only: rainbowdash has seen entry {end + 3}, the journal as witness reads it ends at {end}: nothing is decided on it");
        Assert.True(Assert.Single(bench.Mind.Refusals).Alarm);
        var answer = Assert.Single(bench.Effects.OfType<AnswerCommand>());
        Assert.Equal((7, false), (answer.Ticket, answer.Accepted));
        // Reported once, and withdrawn when the member itself reports less: its agent was restarted on the old journal.
        bench.Hear(Says(B, Verdict.Alive, end));
        Assert.DoesNotContain(bench.Refusals, r => r.Contains("has seen entry", StringComparison.Ordinal));
    }

    private static readonly JournalHead Later = new(2, 1, "later");

    /// <summary>An executor that can only read the past must not send a command by an entry of a lost generation.</summary>
    [Fact]
    public void A_write_accepted_before_a_later_generation_began_gives_no_quorum()
    {
        var bench = EngineBench.AtRest().Reads().Quorate();
        var before = bench.Now;
        Assert.False(bench.Hear(new QuorumProbeSettled(before + Sec(0.1), true, "", Later), 0.2).Mind.View.Quorate);
        Assert.Contains(bench.Refusals, r => r.Contains("a majority accepts its writes, but its reads of the journal are stale", StringComparison.Ordinal));
        // A late answer is from before, too. It was restored once more: the majority has our generation.
        Assert.False(bench.Hear(new QuorumProbeSettled(before, true, "", bench.Mind.Head)).Mind.View.Quorate);
        Assert.True(bench.Hear(new QuorumProbeSettled(bench.Now, true, "", bench.Mind.Head)).Mind.View.Quorate);
    }

    /// <summary>Generation 2 was lost as well: generation 1 was restored, and a member that has seen 2 keeps saying so.</summary>
    [Fact]
    public void A_generation_that_is_lost_itself_holds_nobody_up_for_long()
    {
        var bench = EngineBench.AtRest().Reads().Quorate().Hear(Says(B, Verdict.Alive, Later.Position), 0.1);
        Assert.True(bench.Hear(new QuorumProbeSettled(bench.Now + Sec(0.1), true, "", bench.Mind.Head), 0.2).Mind.View.Quorate);
        Assert.True(bench.Hear(Says(B, Verdict.Alive, Later.Position), 0.1).Hear(new DecisionTick()).Mind.View.Quorate);
        Assert.False(bench.Hear(Says(B, Verdict.Alive, (Later with { Lineage = 3 }).Position), 0.1).Mind.View.Quorate);
    }

    [Theory]
    [InlineData(Verdict.Alive, false)]
    [InlineData(Verdict.Degraded, false)]
    [InlineData(Verdict.Silent, true)]
    public void Any_heartbeat_shows_that_a_later_generation_has_begun(Verdict verdict, bool quorate)
    {
        var bench = EngineBench.AtRest().Reads().Quorate().Hear(Says(B, verdict, Later.Position), 0.1);
        Assert.Equal(quorate, bench.Mind.View.Quorate);
        // What is further on in our own line is only to be read.
        Assert.True(EngineBench.AtRest().Reads().Quorate().Hear(Says(B, verdict, 99), 0.1).Mind.View.Quorate);
    }

    [Fact]
    public void A_member_that_has_just_started_reads_the_current_generation()
    {
        var bench = new EngineBench(new JournalLine().Add(B, Configures()));
        bench.Journal.Add(bench.Journal.Entry(W, new JournalRestored("operator")) with { Lineage = 2 });
        var sent = bench.Now;
        bench.Hear(Says(B, Verdict.Alive, bench.Journal.Head.Position), 0.1).Hear(new QuorumProbeSettled(sent, true, "", bench.Journal.Head), 0.1);
        Assert.True(bench.Reads().Mind.View.Quorate);
    }

    /// <summary>The store gives 1,024 entries at once. An agent that starts refutes, starts and feeds nothing before it has read them all.</summary>
    [Fact]
    public void A_tail_that_comes_in_pieces_is_read_to_its_end_at_once()
    {
        var line = new JournalLine().Add(B, Configures());
        for (var i = 0; i < 5; i++) line.Add(B, new MaintenanceEnded("operator"));
        var bench = new EngineBench(line, listens: false).Hear(new DecisionTick());
        bench.Hear(new TailRead(line.Head, [.. line.Raws.Take(3)]));
        Assert.Equal(3, Assert.Single(bench.Effects.OfType<ReadTail>()).After);
        // What brings nothing is a reading from the past: not again at once.
        Assert.DoesNotContain(bench.Hear(new TailRead(line.Head, [])).Effects, e => e is ReadTail);
        Assert.DoesNotContain(bench.Reads().Effects, e => e is ReadTail);
    }

    [Fact]
    public void Without_quorum_nothing_can_be_appended_and_those_refusals_remain()
    {
        var bench = EngineBench.AtRest();
        bench.Hear(Says(B, Verdict.Alive, bench.Mind.State.Index + 1), 30);
        Assert.Contains(bench.Refusals, r => r.StartsWith("not quorate", StringComparison.Ordinal));
    }

    [Fact]
    public void An_agent_that_has_just_started_listens_first()
    {
        var line = new JournalLine().Add(B, Configures());
        var bench = new EngineBench(line, listens: false).Quorate().Reads();
        Assert.Null(bench.Hear(new CommandReceived(1, Order)).Sent);
        // All are heard: nobody has seen more.
        bench.Hear(Says(A, Verdict.Alive, 1));
        Assert.NotNull(bench.Hear(Says(B, Verdict.Alive, 1)).Sent);
    }

    [Fact]
    public void A_starting_agent_listens_for_the_witness_too()
    {
        var bench = new EngineBench(new JournalLine().Add(A, Configures()), B, listens: false).Quorate().Reads().Hear(Says(A, Verdict.Alive, 1));
        Assert.Null(bench.Sent);
        Assert.NotNull(bench.Hear(Says(W, Verdict.Alive, 1)).Sent);
    }

    [Fact]
    public void A_starting_agent_listens_for_three_heartbeats_and_no_longer()
    {
        var bench = new EngineBench(new JournalLine().Add(B, Configures()), listens: false).Quorate().Reads();
        Assert.Null(bench.Hear(new CommandReceived(1, Order), 0.29).Sent);
        Assert.NotNull(bench.Hear(new DecisionTick(), 0.01).Sent);
    }

    /// <summary>`--seed 10062372`: three seconds without a leader after its start, and it decided on what it read before it could hear anybody.</summary>
    [Fact]
    public void A_starting_agent_listens_from_when_it_knows_its_peers()
    {
        var bench = new EngineBench(new JournalLine().Add(B, Configures()), listens: false);
        for (var i = 0; i < 30; i++) bench.Hear(new DecisionTick(), 0.1);
        Assert.Null(bench.Quorate().Reads().Hear(new CommandReceived(1, Order), 0.29).Sent);
        Assert.NotNull(bench.Hear(new DecisionTick(), 0.01).Sent);
    }

    /// <summary>The graces of a host that was never heard begin then, too, so one that boots last is not fenced.</summary>
    [Fact]
    public void A_host_that_was_never_heard_has_its_grace_since_then_and_no_entry_restarts_it()
    {
        var bench = new EngineBench(new JournalLine().Add(B, Configures()), listens: false);
        var known = bench.Hear(new DecisionTick(), 0.9).Quorate().Reads().Now;
        Assert.Equal(known, bench.Mind.View.Started);
        bench.Journal.Add(B, new MaintenanceEnded("operator"));
        Assert.Equal(known, bench.Hear(new DecisionTick(), 0.1).Reads().Mind.View.Started);
    }

    /// <summary>
    /// The journal is restored as a start is recorded: the append met a head that had gone back, was refused, and
    /// was waited for for ever when that head was there again.
    /// </summary>
    [Fact]
    public void A_lost_append_is_sent_again_where_the_head_stays_what_it_was()
    {
        var bench = EngineBench.AtRest();
        var sent = bench.Hear(new CommandReceived(1, Order)).Sent!;
        bench.Conflicts();
        Assert.Null(bench.Reads().Sent);
        Assert.Null(bench.Hear(new DecisionTick(), 2.9).Reads().Sent);
        var again = bench.Hear(new DecisionTick(), 0.1).Reads().Sent!;
        Assert.Equal((sent.Expected, sent.Next), (again.Expected, again.Next));
        Assert.Empty(again.Stamps);
        Assert.True(Assert.Single(bench.Commits(again).Effects.OfType<AnswerCommand>()).Accepted);
    }

    [Fact]
    public void A_heartbeat_carries_the_newest_journal_position_that_was_ever_seen()
    {
        var line = new JournalLine().Add(B, Configures());
        Assert.Equal(1, new EngineBench(line).Reads().Mind.Newest);
        Assert.Equal(9, new EngineBench(line, seen: new JournalHead(1, 9, "hash")).Reads().Mind.Newest);
    }

    [Fact]
    public void A_failure_detector_reports_the_contents_of_the_newest_heartbeat()
    {
        var bench = new WatchBench();
        bench.Hear(new BeatHeard(1, 1, TimeSpan.Zero, true, 1, bench.Now, null, JournalPosition: 7));
        Assert.Equal(7, bench.View.JournalPosition);
        Assert.Equal(5, bench.Later(0.1).Hear(new BeatHeard(1, 2, TimeSpan.Zero, true, 1, bench.Now, null, JournalPosition: 5)).News?.JournalPosition);
    }
}
