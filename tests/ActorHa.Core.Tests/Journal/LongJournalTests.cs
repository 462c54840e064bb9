using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorHa.World;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>
/// An agent that starts reads years at once: that takes no longer because the cluster is large, and trusts nobody the more for it.
/// </summary>
public sealed class LongJournalTests
{
    private static readonly JsonSerializerOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private const string Elsewhere = "0000000000000000000000000000000000000000000000000000000000000000";

    /// <summary>
    /// The hash of a state is about all of it: worked out for each entry it would take a member of a thousand VMs half a minute to begin.
    /// </summary>
    [Fact]
    public void Entries_that_are_read_together_are_applied_without_a_check_of_each_whole_state()
    {
        var few = Weight(vms: 4);
        var many = Weight(vms: 1000);
        Assert.True(many < few + 20_000, $"{many} bytes are allocated for an entry with 1000 VMs, {few} with 4");
    }

    private static long Weight(int vms)
    {
        const int entries = 200;
        var line = new JournalLine().Add(B, Configures(c =>
        {
            for (var i = c.Vms.Count; i < vms; i++) c.Vms[new($"vm{i}")] = Site.Builder.Vm(1, 1, []);
        }));
        for (var i = 0; i < entries; i++) line.Add(B, new VmWanted(Mail, i % 2 == 0, "operator"));
        // Once for what is made only once.
        new EngineBench(line).Reads();
        var bench = new EngineBench(line);
        var before = GC.GetAllocatedBytesForCurrentThread();
        bench.Reads();
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Equal((line.Head, null), (bench.Mind.Head, bench.Mind.ReadOnly));
        return allocated / entries;
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(9)]
    [InlineData(20)]
    public void A_member_that_computes_another_state_names_the_entry_and_stops_reading(int other)
    {
        var bench = EngineBench.AtRest();
        while (bench.Journal.Head.Index < 20)
        {
            var entry = bench.Journal.Entry(B, new VmWanted(Mail, bench.Journal.Head.Index % 2 == 0, "operator"));
            bench.Journal.Add(entry.Index < other ? entry : entry with { StateAfter = Elsewhere });
        }
        bench.Reads();
        Assert.Equal($"entry {other} leads to a different state here than on {B}: the members run different versions of the rules", bench.Mind.ReadOnly);
        Assert.Equal(other - 1, bench.Mind.State.Index);
    }

    [Fact]
    public void An_unreadable_entry_in_a_long_tail_ends_the_tail_there()
    {
        var bench = EngineBench.AtRest();
        for (var i = 0; i < 5; i++) bench.Journal.Add(B, new VmWanted(Mail, i % 2 == 0, "operator"));
        RawEntry[] tail = [.. bench.Journal.Raws.Skip(2).Select(r => r.Index == 5 ? r with { Bytes = "{}"u8.ToArray() } : r)];
        bench.Hear(new TailRead(bench.Journal.Head, tail));
        Assert.StartsWith("entry 5: ", bench.Mind.ReadOnly, StringComparison.Ordinal);
        Assert.Equal(4, bench.Mind.State.Index);
    }

    /// <summary>Room for a text escaped at once: no agent started any more where a few of a megabyte stood in the journal.</summary>
    [Fact]
    public void A_large_state_is_hashed_in_parts_to_the_same_as_at_once()
    {
        var random = new Random(20261220);
        foreach (var length in new[] { 0, 10, 4096, 4097, 50_000 })
        {
            var text = new string([.. Enumerable.Range(0, length).Select(_ => Letter(random))]);
            var state = ClusterState.Empty with { ConfigText = text };
            var plain = JsonSerializer.Serialize(text, Relaxed);
            var written = Encoding.UTF8.GetString(JournalCodec.Encode(state));
            Assert.Contains($"\"configText\":{plain},", written, StringComparison.Ordinal);
            Assert.Equal(JournalCodec.Hash(JournalCodec.Encode(state)), JournalCodec.Hash(state));
        }
        var large = ClusterState.Empty with { ConfigText = string.Concat(Enumerable.Repeat("\"a\nb\" ", 150_000)) };
        JournalCodec.Hash(large with { Index = 1 });
        var before = GC.GetAllocatedBytesForCurrentThread();
        JournalCodec.Hash(large with { Index = 2 });
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 200_000);
    }

    [Fact]
    public void Entries_learned_at_one_moment_share_one_timestamp()
    {
        var learned = LearnedAt.Nothing.Add(1, At(1)).Add(2, At(1)).Add(7, At(1)).Add(8, At(2));
        Assert.Equal(2, learned.Marks.Length);
        Assert.Equal(
            (At(1), At(1), At(2), At(9)),
            (learned.Of(1, At(9)), learned.Of(7, At(9)), learned.Of(8, At(9)), learned.Of(9, At(9))));
    }

    /// <summary>Mostly one of a common text; else any at all, half a pair too.</summary>
    private static char Letter(Random random) => (char)(random.Next(20) == 0 ? random.Next(0x10000) : random.Next(9, 127));
}
