using System.Text;
using ActorHa.Core.Tests.Wire;

namespace ActorHa.Core.Tests;

/// <summary>
/// What earlier versions have written keeps its meaning: an upgrade turns no member read-only. The journals and heartbeats are
/// theirs, written by the members of a scenario: Journals/4426986.jsonl, those of 0.1.0 in Journals/ec627ae, of 0.2.0 in
/// Journals/6682365, of 0.3.0 in Journals/23b8adf4, of 0.4.0 in Journals/0f0a007f, of 0.5.0 in Journals/cbf05cf4, of 0.6.0 in
/// Journals/7b69df9b, of 0.7.0 in Journals/082765e1 and of 0.8.0 in Journals/d66aaedb. There any-order holds every new kind of event
/// several times, on states that rules would never reach.
/// </summary>
public sealed class OlderJournalTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Journals");

    private static readonly string[] Files = [.. Directory.GetFiles(Folder, "*.jsonl", SearchOption.AllDirectories)
        .Select(f => Path.GetRelativePath(Folder, f)).Order(StringComparer.Ordinal)];

    public static TheoryData<string> Journals => [.. Files];

    private static IReadOnlyList<byte[]> Lines(string journal) =>
        [.. File.ReadLines(Path.Combine(Folder, journal)).Select(Encoding.UTF8.GetBytes)];

    [Theory]
    [MemberData(nameof(Journals))]
    public void Entries_of_an_earlier_version_lead_to_the_states_that_it_recorded(string journal)
    {
        var (state, rules) = (ClusterState.Empty, !journal.EndsWith("any-order.jsonl", StringComparison.Ordinal));
        foreach (var line in Lines(journal))
        {
            var entry = JournalCodec.Decode(line);
            var next = state.Evolve(entry);
            Assert.Equal((entry.Index, entry.StateAfter), (next.Index, JournalCodec.Hash(next)));
            Assert.Equal(Encoding.UTF8.GetString(line), Encoding.UTF8.GetString(JournalCodec.Encode(entry)));
            if (rules) Assert.Null(Invariants.Breach(state, entry, next));
            state = next;
        }
        var needs = Path.GetDirectoryName(journal) switch
        {
            "6682365" => "0.2.0",
            "23b8adf4" => "0.3.0",
            "0f0a007f" => "0.4.0",
            "cbf05cf4" => "0.5.0",
            "7b69df9b" => "0.6.0",
            "082765e1" => "0.7.0",
            "d66aaedb" => "0.8.0",
            _ => null,
        };
        Assert.Equal(needs, state.Needs?.ToString());
    }

    [Theory]
    [MemberData(nameof(Journals))]
    public void A_checkpoint_of_an_earlier_journal_gives_the_same_state_without_its_entries(string journal)
    {
        var line = Lines(journal).Aggregate(new JournalLine(), (so, entry) => so.Add(entry)).Add(Cast.A, new CheckpointTaken());
        var store = new TrimmedJournal(line) { First = line.Head.Index };
        store.Store();
        Assert.Equal(JournalCodec.Hash(line.State), JournalCodec.Hash(store.Start().State));
    }

    [Fact]
    public void The_older_journals_hold_every_kind_of_event_that_there_was()
    {
        var kinds = Files.SelectMany(Lines).SelectMany(l => JournalCodec.Decode(l).Events).Select(e => e.GetType()).Distinct();
        var were = JournalCodec.EventTypes.Values.Where(t => SchemaAdditionsTests.VersionOf(t) != Readers.Today);
        Assert.Equal(were.OrderBy(t => t.Name), kinds.OrderBy(t => t.Name));
    }

    /// <summary>Line by line: without sightings, with two, with eight.</summary>
    [Fact]
    public void The_heartbeat_keeps_its_bytes()
    {
        var lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Wire", "beats.txt"));
        Assert.Equal(lines, new[] { 0, 2, 8 }.Select(sightings => Convert.ToHexStringLower(Beats.Bytes(Beats.Of("applejack", sightings)))));
        Assert.All(lines, l => Assert.True(Beats.Codec.TryDecode(Convert.FromHexString(l), out _, out _)));
    }
}
