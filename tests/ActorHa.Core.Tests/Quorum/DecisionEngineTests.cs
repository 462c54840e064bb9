using System.Text;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The only door to the journal: what it sends, what it believes, and when it stops.</summary>
public sealed class DecisionEngineTests
{
    private static CommandReceived Wants(long ticket, bool running, VmName? vm = null) =>
        new(ticket, new WantVm(vm ?? Mail, running, "operator"));

    private static AnswerCommand? Answer(EngineBench bench) => bench.Effects.OfType<AnswerCommand>().SingleOrDefault();

    [Fact]
    public void An_acknowledged_append_is_folded_and_its_own()
    {
        var bench = EngineBench.AtRest();
        Assert.Equal(2, bench.Mind.State.Index);
        Assert.Equal(bench.Journal.Head, bench.Mind.Head);
        Assert.Equal([2L], bench.Mind.View.OwnEntries);
        Assert.Equal(RunOf(W), bench.Mind.State.Agents[W]);
        Assert.Null(bench.Sent);
    }

    [Fact]
    public void An_unknown_append_is_found_by_its_id_and_gives_no_permission()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        bench.Journal.Add(bench.Sent!.Bytes);
        bench.Unknown();
        Assert.Contains(bench.Effects, e => e is ReadTail { After: 2 });
        bench.Reads();
        Assert.Equal((true, 3L), (Answer(bench)!.Accepted, Answer(bench)!.Index));
        Assert.DoesNotContain(3, bench.Mind.View.OwnEntries);
        Assert.Null(bench.Sent);
    }

    /// <summary>A disk that syncs slower than an answer is waited for: the same was written again and again, to no effect.</summary>
    [Fact]
    public void A_permission_whose_answer_came_too_late_is_recognised_and_not_written_again()
    {
        var c = Case.TheSite();
        var bench = EngineBench.Loaded(W, Joins(A), Admits(A), Joins(B), Admits(B), new FencingArmed(A, c.State.Host(A).Armed, "")).Commits();
        bench.Hear(new CommandReceived(1, new PowerHost(A, On: false, Force: false, "operator")));
        var first = bench.Sent!;
        bench.Journal.Add(first.Bytes);
        for (var late = 1; late <= 3; late++)
        {
            bench.Unknown().Reads();
            Assert.Equal(first.Bytes.ToArray(), bench.Sent!.Bytes.ToArray());
            // The device's stamp is as old as the entry.
            Assert.Empty(bench.Sent.Stamps);
        }
        bench.Hear(new AppendSettled(AppendFate.Committed, ""));
        Assert.Contains(first.Next.Index, bench.Mind.View.OwnEntries);
        Assert.True(Answer(bench)!.Accepted);
        Assert.True(bench.Effects.OfType<OrdersChanged>().Last().Orders.Fences.ContainsKey(A));
    }

    [Fact]
    public void A_permission_that_nobody_ever_answers_for_keeps_nothing_else_waiting()
    {
        var c = Case.TheSite();
        var bench = EngineBench.Loaded(W, Joins(A), Admits(A), Joins(B), Admits(B), new FencingArmed(A, c.State.Host(A).Armed, "")).Commits();
        bench.Hear(new CommandReceived(1, new PowerHost(A, On: false, Force: false, "operator")));
        var first = bench.Sent!;
        bench.Journal.Add(first.Bytes);
        for (var late = 1; late <= 6; late++) bench.Unknown().Reads();
        Assert.DoesNotContain(first.Next.Index, bench.Mind.View.OwnEntries);
        Assert.NotEqual(first.Bytes.ToArray(), bench.Sent?.Bytes.ToArray());
    }

    [Fact]
    public void An_unknown_append_is_void_when_head_has_moved_on_and_its_command_is_decided_again()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        var first = EngineBench.Entry(bench.Sent!);
        bench.Journal.Add(B, Joins(B));
        bench.Unknown().Reads();
        Assert.Null(Answer(bench));
        var again = EngineBench.Entry(bench.Sent!);
        Assert.NotEqual(first.Id, again.Id);
        Assert.Equal(4, again.Index);
        Assert.True(Answer(bench.Commits())!.Accepted);
    }

    [Fact]
    public void An_unknown_append_is_sent_again_identically_while_head_has_not_moved()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        var first = bench.Sent!;
        bench.Unknown().Reads();
        Assert.Equal(first.Bytes.ToArray(), bench.Sent!.Bytes.ToArray());
        Assert.Equal((first.Expected, first.Next), (bench.Sent.Expected, bench.Sent.Next));
        Assert.True(Answer(bench.Commits())!.Accepted);
        Assert.Contains(3, bench.Mind.View.OwnEntries);
    }

    /// <summary>It refuses within a millisecond, and each try is a write for every disk.</summary>
    [Fact]
    public void An_entry_that_a_full_store_refuses_is_resent_no_more_often_than_a_quorum_probe()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        var first = bench.Sent!;
        bench.Hear(new AppendSettled(AppendFate.Unknown, "etcd is out of space") { Full = true }).Reads();
        Assert.Null(bench.Sent);
        bench.Hear(new DecisionTick(), 1.9).Reads();
        Assert.Null(bench.Sent);
        bench.Hear(new DecisionTick(), 0.2).Reads();
        Assert.Equal(first.Bytes.ToArray(), bench.Sent!.Bytes.ToArray());
        // There is room again.
        bench.Hear(new AppendSettled(AppendFate.Unknown, "etcd is out of space") { Full = true }).Quorate().Reads();
        Assert.True(Answer(bench.Commits())!.Accepted);
    }

    [Fact]
    public void Nothing_else_is_decided_before_an_unknown_outcome_is_settled()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false)).Unknown();
        Assert.Null(bench.Hear(Wants(2, false, Lists)).Sent);
        Assert.Null(bench.Hear(new DecisionTick(), 0.1).Sent);
        bench.Hear(new TailFailed("no answer"));
        Assert.Null(bench.Sent);
        Assert.Contains(bench.Effects, e => e is ReadTail);
    }

    [Fact]
    public void One_append_at_a_time()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        Assert.Null(bench.Hear(Wants(2, false, Lists)).Sent);
        Assert.Null(bench.Hear(new DecisionTick(), 0.1).Sent);
        Assert.True(Answer(bench.Hear(new TailFailed("no answer")).Reads()) is null);
    }

    [Fact]
    public void A_command_that_lost_the_race_is_decided_on_what_the_winner_left()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        bench.Journal.Add(B, new VmWanted(Mail, false, "another"));
        bench.Conflicts();
        Assert.Null(Answer(bench));
        bench.Reads();
        Assert.True(Answer(bench) is { Accepted: true, Index: 0 });
        Assert.Contains("stopped by an operator already", Answer(bench)!.Because, StringComparison.Ordinal);
    }

    [Fact]
    public void Commands_that_wait_are_bounded()
    {
        var bench = EngineBench.AtRest().Hear(Wants(0, false));
        for (var i = 1; i <= 64; i++) Assert.Null(Answer(bench.Hear(Wants(i, false))));
        Assert.Contains("too many commands", Answer(bench.Hear(Wants(65, false)))!.Because, StringComparison.Ordinal);
        Assert.False(Answer(bench)!.Accepted);
    }

    /// <summary>etcd would refuse it from any member, and the decision loop would resend it for ever.</summary>
    [Fact]
    public void An_entry_that_the_journal_cannot_take_is_refused_and_blocks_nothing_else()
    {
        var bench = EngineBench.AtRest();
        ApplyConfig Apply(int size) => new(new string('x', size), "sha", bench.Mind.State.Config, null, "operator");
        Assert.Null(bench.Hear(new CommandReceived(1, Apply(1 << 20))).Sent);
        Assert.Matches(@"^this makes an entry of \d+ bytes: the journal's limit is 1048576$", Answer(bench)!.Because);
        Assert.False(Answer(bench)!.Accepted);
        Assert.NotNull(bench.Hear(Wants(2, false)).Commits());
        Assert.NotNull(bench.Hear(new CommandReceived(3, Apply(900_000))).Sent);
    }

    [Fact]
    public void Not_quorate_after_quorum_timeout_counted_from_when_the_write_was_sent()
    {
        var bench = EngineBench.AtRest();
        var sent = bench.Now;
        bench.Hear(new DecisionTick(), 5).Hear(new QuorumProbeSettled(sent, true, ""));
        Assert.True(bench.Mind.View.Quorate);
        bench.Hear(new DecisionTick(), 1.1);
        Assert.False(bench.Mind.View.Quorate);
        Assert.Contains(bench.Refusals, r => r.StartsWith("not quorate", StringComparison.Ordinal));
        Assert.False(Answer(bench.Hear(Wants(1, false)))!.Accepted);
        Assert.True(bench.Quorate().Mind.View.Quorate);
    }

    /// <summary>An executor that woke carried out an order of a line that was lost: its write was taken before it could read.</summary>
    [Fact]
    public void A_write_beyond_the_entries_read_so_far_gives_quorum_when_it_is_read()
    {
        var bench = EngineBench.AtRest().Reads().Quorate().Passes(7);
        Assert.False(bench.Mind.View.Quorate);
        bench.Reads().Reads().Journal.Add(W, new AgentStarted(W, RunOf(W, 2), "1"));
        var sent = bench.Now;
        bench.Hear(new QuorumProbeSettled(sent, true, "", bench.Journal.Head), 0.1);
        Assert.Contains(bench.Effects, e => e is ReadTail);
        Assert.Equal((false, null), (bench.Mind.View.Quorate, bench.Mind.View.NotQuorateSince));
        Assert.Contains(bench.Refusals, r => r.Contains("a majority accepts its writes, but its reads of the journal are stale", StringComparison.Ordinal));
        Assert.True(bench.Reads().Mind.View.Quorate);
        Assert.True(bench.Passes(5.8).Mind.View.Quorate);
        Assert.False(bench.Passes(0.2).Mind.View.Quorate);
        // A new line is further on, whatever its index; what is behind us keeps nobody waiting.
        Assert.False(bench.Hear(new QuorumProbeSettled(bench.Now, true, "", new JournalHead(2, 1, ""))).Mind.View.Quorate);
        Assert.True(bench.Hear(new QuorumProbeSettled(bench.Now, true, "", bench.Mind.Head with { Index = 1 })).Mind.View.Quorate);
    }

    [Fact]
    public void An_append_makes_quorate_from_when_it_was_sent()
    {
        var bench = EngineBench.AtRest().Hear(new DecisionTick(), 3).Hear(Wants(1, false));
        var append = bench.Sent;
        bench.Hear(new DecisionTick(), 5.5).Commits(append);
        Assert.True(bench.Mind.View.Quorate);
        Assert.False(bench.Hear(new DecisionTick(), 0.6).Mind.View.Quorate);
    }

    /// <summary>The quorum probe was sent after the append, and its answer, which includes that entry, comes first.</summary>
    [Fact]
    public void An_answer_to_an_earlier_append_reverts_nothing()
    {
        var bench = EngineBench.AtRest().Reads().Quorate().Hear(Wants(1, false));
        var append = bench.Sent!;
        bench.Journal.Add(append.Bytes);
        bench.Hear(new QuorumProbeSettled(bench.Now + Sec(0.8), true, "", bench.Journal.Head), 0.9).Hear(new AppendSettled(AppendFate.Committed, ""));
        Assert.Equal((true, null), (bench.Passes(5.8).Mind.View.Quorate, bench.Mind.View.NotQuorateSince));
        bench.Passes(0.2);
        Assert.Equal((false, bench.Now), (bench.Mind.View.Quorate, bench.Mind.View.NotQuorateSince));
    }

    [Fact]
    public void A_refused_quorum_probe_makes_nobody_quorate() => Assert.False(
        new EngineBench(new JournalLine().Add(B, Configures())).Reads().Hear(new QuorumProbeSettled(At(100), false, "")).Mind.View.Quorate);

    [Fact]
    public void The_tail_is_read_again_every_few_seconds_though_the_watch_is_silent()
    {
        var bench = EngineBench.AtRest().Reads();
        Assert.Contains(bench.Hear(new DecisionTick(), 3.1).Effects, e => e is ReadTail);
    }

    // Read-only: what is read is not what it should be.

    private static void IsReadOnly(EngineBench bench, string because)
    {
        Assert.Contains(because, bench.Mind.ReadOnly, StringComparison.Ordinal);
        Assert.Null(bench.Sent);
        Assert.Contains("read-only", Answer(bench.Hear(Wants(9, false)))!.Because, StringComparison.Ordinal);
        Assert.Null(bench.Hear(new DecisionTick(), 1).Sent);
        Assert.Contains(bench.Mind.Refusals, r => r.Alarm && r.Because.StartsWith("read-only", StringComparison.Ordinal));
    }

    private static EngineBench ReadsInstead(Func<JournalEntry, JournalEntry> change)
    {
        var bench = EngineBench.AtRest();
        var bytes = JournalCodec.Encode(change(bench.Journal.Entry(B, Joins(B))));
        return bench.Hear(new TailRead(new JournalHead(1, 3, JournalCodec.Hash(bytes)), [new RawEntry(3, bytes)]));
    }

    [Fact]
    public void An_event_of_an_unknown_type_makes_a_member_read_only()
    {
        var bench = EngineBench.AtRest();
        var text = Encoding.UTF8.GetString(JournalCodec.Encode(bench.Journal.Entry(B, Joins(B)))).Replace("HostJoined", "HostSurprised", StringComparison.Ordinal);
        IsReadOnly(bench.Hear(new TailRead(new JournalHead(1, 3, "x"), [new RawEntry(3, Encoding.UTF8.GetBytes(text))])), "cannot read");
    }

    [Fact]
    public void A_field_that_is_not_known_makes_a_member_read_only()
    {
        var bench = EngineBench.AtRest();
        var text = Encoding.UTF8.GetString(JournalCodec.Encode(bench.Journal.Entry(B, Joins(B)))).Replace("\"canSleep\"", "\"dreams\":1,\"canSleep\"", StringComparison.Ordinal);
        IsReadOnly(bench.Hear(new TailRead(new JournalHead(1, 3, "x"), [new RawEntry(3, Encoding.UTF8.GetBytes(text))])), "cannot read");
    }

    [Fact]
    public void A_gap_makes_a_member_read_only()
    {
        var bench = EngineBench.AtRest();
        bench.Journal.Add(B, Joins(B)).Add(B, Admits(B));
        bench.Hear(new TailRead(bench.Journal.Head, [bench.Journal.Raws[3]]));
        IsReadOnly(bench.Hear(new CheckpointRead(null, default)), "entry 3 is missing, and no valid checkpoint");
    }

    [Fact]
    public void A_broken_chain_makes_a_member_read_only() =>
        IsReadOnly(ReadsInstead(e => e with { Previous = new string('0', 64) }), "entry 3 does not follow entry 2");

    [Fact]
    public void Another_state_than_its_author_had_makes_a_member_read_only() =>
        IsReadOnly(ReadsInstead(e => e with { StateAfter = new string('0', 64) }), "different versions of the rules");

    [Fact]
    public void An_entry_that_is_not_trusted_is_not_applied()
    {
        Assert.Equal(2, ReadsInstead(e => e with { Previous = new string('0', 64) }).Mind.State.Index);
        Assert.Equal(2, ReadsInstead(e => e with { StateAfter = new string('0', 64) }).Mind.State.Index);
        var bench = EngineBench.AtRest();
        var events = new Event[] { Joins(B) };
        var bytes = JournalCodec.Encode(bench.Journal.Entry(B, events) with { Index = 4, StateAfter = JournalCodec.Hash(bench.Journal.State.Evolve(events, 4)) });
        Assert.Equal(2, bench.Hear(new TailRead(new JournalHead(1, 4, JournalCodec.Hash(bytes)), [new RawEntry(4, bytes)])).Mind.State.Index);
    }

    [Fact]
    public void A_read_only_member_applies_no_more_entries()
    {
        var bench = EngineBench.AtRest();
        bench.Hear(new TailRead(bench.Journal.Head with { Hash = new string('0', 64) }, []));
        bench.Journal.Add(B, Joins(B));
        Assert.Equal(2, bench.Reads().Mind.State.Index);
    }

    [Fact]
    public void An_entry_that_breaks_an_invariant_makes_a_member_read_only()
    {
        var bench = EngineBench.AtRest();
        bench.Journal.Add(B, new VmAssigned(Mail, B, I(1), E(1)));
        IsReadOnly(bench.Reads(), "breaks an invariant: I2");
    }

    [Fact]
    public void A_journal_that_ends_before_what_was_seen_makes_a_member_read_only()
    {
        var line = new JournalLine().Add(B, Configures());
        IsReadOnly(new EngineBench(line, seen: new JournalHead(1, 2, "abc")).Quorate().Reads(), "this member has seen entry 2, the journal ends at 1");
    }

    [Fact]
    public void A_first_read_that_was_only_stale_is_recovered_from()
    {
        var line = new JournalLine().Add(B, Configures());
        var longer = new JournalLine().Add(B, Configures()).Add(B, Joins(B));
        var bench = new EngineBench(line, seen: longer.Head).Quorate().Reads();
        IsReadOnly(bench, "this member has seen entry 2, the journal ends at 1");
        bench.Journal.Add(longer.Raws[1].Bytes);
        bench.Reads();
        Assert.Null(bench.Mind.ReadOnly);
        Assert.NotNull(bench.Sent);
    }

    [Fact]
    public void A_conflict_with_its_own_entry_is_an_acceptance()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false));
        bench.Journal.Add(bench.Sent!.Bytes);
        bench.Conflicts();
        Assert.Null(Answer(bench));
        bench.Reads();
        Assert.Equal((true, 3L), (Answer(bench)!.Accepted, Answer(bench)!.Index));
        // Learned by reading, it gives no permission.
        Assert.DoesNotContain(3, bench.Mind.View.OwnEntries);
    }

    [Fact]
    public void The_loser_of_a_race_decides_only_on_the_winners_entry()
    {
        var bench = EngineBench.AtRest().Hear(Wants(1, false)).Conflicts();
        Assert.Contains(bench.Effects, e => e is ReadTail);
        Assert.Null(bench.Sent);
        Assert.Null(bench.Hear(new DecisionTick()).Sent);
        bench.Journal.Add(B, Joins(B));
        Assert.NotNull(bench.Reads().Sent);
    }

    [Fact]
    public void A_journal_with_another_entry_than_the_one_seen_makes_a_member_read_only()
    {
        var line = new JournalLine().Add(B, Configures()).Add(B, Joins(B));
        IsReadOnly(new EngineBench(line, seen: new JournalHead(1, 1, "abc")).Quorate().Reads(), "entry 1 differs from the one this member has seen");
    }

    [Fact]
    public void A_journal_that_extends_what_was_seen_is_trusted()
    {
        var line = new JournalLine().Add(B, Configures());
        var seen = line.Head;
        line.Add(B, Joins(B));
        Assert.NotNull(new EngineBench(line, seen: seen).Quorate().Reads().Sent);
    }

    [Fact]
    public void Another_journal_of_equal_length_that_is_restored_under_a_running_agent_makes_it_read_only()
    {
        var bench = EngineBench.AtRest();
        IsReadOnly(bench.Hear(new TailRead(bench.Journal.Head with { Hash = new string('0', 64) }, [])), "head at entry 2 differs");
    }

    [Fact]
    public void A_stale_read_is_harmless()
    {
        var bench = EngineBench.AtRest();
        bench.Hear(new TailRead(new JournalHead(1, 1, "older"), [bench.Journal.Raws[0]]));
        Assert.Null(bench.Mind.ReadOnly);
        Assert.Equal(2, bench.Mind.State.Index);
    }

    [Fact]
    public void A_read_that_is_older_than_what_was_seen_is_harmless_once_that_is_taken_in()
    {
        var line = new JournalLine().Add(B, Configures()).Add(B, Joins(B));
        var bench = new EngineBench(line, seen: line.Head).Quorate().Reads();
        bench.Hear(new TailRead(new JournalHead(1, 1, "older"), [line.Raws[0]]));
        Assert.Null(bench.Mind.ReadOnly);
    }

    [Fact]
    public void A_tail_that_came_in_part_does_not_end_before_what_was_seen()
    {
        var line = new JournalLine().Add(B, Configures()).Add(B, Joins(B));
        var bench = new EngineBench(line, seen: line.Head).Quorate().Hear(new TailRead(line.Head, [line.Raws[0]]));
        Assert.Null(bench.Mind.ReadOnly);
    }

    [Fact]
    public void An_empty_journal_is_a_beginning()
    {
        var bench = new EngineBench(new JournalLine()).Quorate().Hear(new TailRead(null, []));
        Assert.Null(bench.Mind.ReadOnly);
        Assert.NotNull(bench.Hear(new CommandReceived(1, new ApplyConfig("text", "sha", World.Site.Config(), 0, "operator"))).Sent);
    }

    [Fact]
    public void Nothing_is_decided_before_the_whole_journal_is_read()
    {
        var line = new JournalLine().Add(B, Configures()).Add(B, Joins(B));
        var bench = new EngineBench(line).Quorate();
        Assert.Null(bench.Sent);
        Assert.Null(bench.Hear(new TailRead(line.Head, [line.Raws[0]])).Sent);
        Assert.NotNull(bench.Reads().Sent);
    }

    [Fact]
    public void The_timestamps_of_a_power_off_entry_are_taken_with_its_append()
    {
        var c = Case.TheSite();
        var bench = EngineBench.Loaded();
        Assert.Empty(bench.Sent!.Stamps);
        bench = EngineBench.Loaded(W, Joins(A), Admits(A), Joins(B), Admits(B), new FencingArmed(A, c.State.Host(A).Armed, "")).Commits();
        bench.Hear(new CommandReceived(1, new PowerHost(A, On: false, Force: false, "operator")));
        Assert.Equal(A, Assert.Single(bench.Sent!.Stamps));
        bench.Commits();
        Assert.True(bench.Effects.OfType<OrdersChanged>().Last().Orders.Fences.ContainsKey(A));
    }
}
