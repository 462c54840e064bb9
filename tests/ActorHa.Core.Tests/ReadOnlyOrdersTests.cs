using System.Text;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What a member still does once it cannot read the journal any further.</summary>
public sealed class ReadOnlyOrdersTests
{
    private static readonly Event[] Lives = [Joins(A), Admits(A), Joins(B), Admits(B)];

    /// <summary>The tail that stands in the journal by now, and behind it an entry of a newer version.</summary>
    private static EngineBench ReadsUpToANewerVersion(EngineBench bench)
    {
        var (journal, known) = (bench.Journal, bench.Mind.State.Index);
        var newer = Encoding.UTF8.GetString(JournalCodec.Encode(journal.Entry(W, new VmWanted(Mail, false, "operator")))).Replace("VmWanted", "VmDreamt", StringComparison.Ordinal);
        var index = journal.Head.Index + 1;
        bench.Hear(new TailRead(new JournalHead(1, index, "x"), [.. journal.Raws.Where(r => r.Index > known), new RawEntry(index, Encoding.UTF8.GetBytes(newer))]));
        Assert.Contains("cannot read", bench.Mind.ReadOnly, StringComparison.Ordinal);
        return bench;
    }

    private static Orders? Ordered(EngineBench bench) => bench.Effects.OfType<OrdersChanged>().LastOrDefault()?.Orders;

    /// <summary>An executor must stop when another may have taken its order over in an entry that it cannot read.</summary>
    [Fact]
    public void A_member_that_cannot_read_on_ends_what_it_permitted_itself()
    {
        var armed = new FencingArmed(A, Arming.Fingerprint(Case.TheSite().State, A), "its own MAC is in its slot");
        var bench = EngineBench.Loaded(B, [.. Lives, armed, Asks(A, B, person: "operator")]);
        for (var i = 0; i < 10 && Ordered(bench)?.Fences.ContainsKey(A) != true; i++) _ = bench.Sent is not null ? bench.Commits() : bench.Hear(new DecisionTick(), 0.1);
        Assert.True(Ordered(bench)?.Fences.ContainsKey(A));
        Assert.Empty(Ordered(ReadsUpToANewerVersion(bench))!.Fences);
        Assert.True(bench.Mind.View.Quorate);
        // Nor does it come back.
        Assert.Empty(bench.Quorate().Passes(5).Effects.OfType<OrdersChanged>());
    }

    [Fact]
    public void A_host_whose_boot_is_declared_ended_stops_its_vms_also_if_it_cannot_read_on()
    {
        var bench = EngineBench.Loaded(A, Lives);
        while (bench.Sent is not null) bench.Commits();
        bench.Journal.Add(B, Asks(A, B)).Add(B, Fenced(A));
        Assert.True(Ordered(ReadsUpToANewerVersion(bench))!.KillAll);
    }
}
