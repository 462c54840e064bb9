using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>
/// An agent that begins from its copy of the journal is in no way another than one that has read everything; and a wrong copy is worth
/// nothing.
/// </summary>
public sealed class StateCopiedTests
{
    private static readonly JournalLine Journal = Site();

    private static JournalLine Site()
    {
        var line = new JournalLine().Add(B, Configures()).Add(A, Joins(A)).Add(B, Joins(B)).Add(A, Admits(A)).Add(B, Admits(B));
        for (var i = 0; i < 20; i++) line.Add(B, new VmWanted(Mail, i % 2 == 1, "operator"), new VmWaiting(Lists, $"waits for {i}"));
        return line;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(17)]
    [InlineData(25)]
    public void A_member_that_starts_from_its_history_database_knows_and_decides_the_same(int at)
    {
        var whole = Answered(Begun().Hear(new DecisionTick()));
        var copied = Begun().Hear(CopyAt(at));
        Assert.Equal(at - 1, copied.Effects.OfType<ReadTail>().Single().After);
        Answered(copied);
        Assert.True(copied.Effects.OfType<SnapshotJudged>().Single().Believed);
        Assert.Equal((whole.Mind.Head, JournalCodec.Hash(whole.Mind.State)), (copied.Mind.Head, JournalCodec.Hash(copied.Mind.State)));
        var (one, other) = (Decided(whole), Decided(copied));
        Assert.Equal(JournalCodec.Encode(one), JournalCodec.Encode(other));
        Assert.Equal(whole.Refusals, copied.Refusals);
    }

    /// <summary>What it is good for: what stands before it is not read.</summary>
    [Fact]
    public void A_copy_that_comes_amid_the_reading_saves_the_rest()
    {
        var bench = Begun().Hear(new DecisionTick()).Hear(CopyAt(20));
        Assert.Empty(bench.Effects.OfType<ReadTail>());
        bench.Hear(new TailRead(Journal.Head, [.. Journal.Raws.Take(5)]));
        Assert.Equal(19, bench.Effects.OfType<ReadTail>().Single().After);
        Answered(bench);
        Assert.Equal(Journal.Head, bench.Mind.Head);
        Assert.Equal([21L, 22, 23, 24, 25], bench.Effects.OfType<EntryLearned>().Select(e => e.Entry.Index));
    }

    [Theory]
    [InlineData("another state", "leads to a different state")]
    [InlineData("another entry", "is different")]
    [InlineData("another line", "belongs to generation 1")]
    [InlineData("after the end", "does not hold entry 30")]
    [InlineData("after what was seen", "this member has seen 25")]
    public void A_wrong_history_database_is_never_trusted(string wrong, string because)
    {
        var right = CopyAt(20);
        var copy = wrong switch
        {
            "another state" => right with { State = right.State.With(Mail, v => v with { Owner = new Owner(B, I(1)) }) },
            "another entry" => right with { Head = right.Head with { Hash = Journal.Head.Hash } },
            "another line" => right with { Head = right.Head with { Lineage = 0 } },
            _ => right with { Head = right.Head with { Index = 30 }, State = right.State with { Index = 30 } },
        };
        var bench = Begun(wrong == "after the end" ? Journal.Head with { Index = 30 } : Journal.Head).Hear(copy);
        if (wrong != "after what was seen") Answered(bench);
        var judged = bench.Effects.OfType<SnapshotJudged>().Single();
        Assert.False(judged.Believed);
        Assert.Contains(because, judged.Because, StringComparison.Ordinal);
        Assert.Equal(0, bench.Mind.State.Index);
        // It reads all of it, as if there had been no copy.
        Assert.Equal(0, bench.Effects.OfType<ReadTail>().Single().After);
        Answered(bench);
        Assert.Equal(JournalCodec.Hash(Journal.State), JournalCodec.Hash(bench.Mind.State));
    }

    [Fact]
    public void A_member_that_has_read_to_the_end_needs_no_history_database()
    {
        var bench = Answered(Begun().Hear(new DecisionTick()));
        var known = bench.Mind.State;
        Assert.False(bench.Hear(CopyAt(25)).Effects.OfType<SnapshotJudged>().Single().Believed);
        Assert.DoesNotContain(bench.Effects, e => e is ReadTail);
        Assert.Same(known, bench.Mind.State);
    }

    /// <summary>The restored journal has the database's entry, but lacks others that were seen.</summary>
    [Fact]
    public void A_copy_does_not_make_up_for_entries_that_were_seen()
    {
        var bench = Begun(Journal.Head with { Index = 40 }).Hear(CopyAt(20));
        Answered(bench);
        Assert.Equal(25, bench.Mind.State.Index);
        Assert.Contains("this member has seen entry 40", bench.Mind.ReadOnly, StringComparison.Ordinal);
        Assert.Null(bench.Quorate().Sent);
    }

    private static SnapshotOffered CopyAt(int index)
    {
        var entries = Journal.Raws.Take(index).ToList();
        var state = entries.Aggregate(ClusterState.Empty, (s, raw) => s.Evolve(JournalCodec.Decode(raw.Bytes.Span)));
        var head = new JournalHead(1, index, JournalCodec.Hash(entries[^1].Bytes.Span));
        return new(head, JournalCodec.DecodeState(JournalCodec.Encode(state)));
    }

    private static EngineBench Begun(JournalHead? seen = null) => new(Journal, seen: seen ?? Journal.Head, listens: false);

    /// <summary>The journal answers the request.</summary>
    private static EngineBench Answered(EngineBench bench)
    {
        var after = bench.Effects.OfType<ReadTail>().Last().After;
        return bench.Hear(new TailRead(Journal.Head, [.. Journal.Raws.Where(r => r.Index > after)]));
    }

    /// <summary>What it writes first.</summary>
    private static JournalEntry Decided(EngineBench bench)
    {
        bench.Quorate();
        while (bench.Sent is null && bench.Now < At(130)) bench.Hear(new DecisionTick(), 0.2);
        return EngineBench.Entry(bench.Sent!);
    }
}
