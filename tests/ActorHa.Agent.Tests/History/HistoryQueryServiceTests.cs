using ActorHa.Agent.History;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.History;

/// <summary>History queries combine memory and the database without gaps or duplicates.</summary>
public sealed class HistoryQueryServiceTests : IDisposable
{
    private static readonly MemberName Host = CopyBench.Rainbowdash;
    private static readonly HistoryQuery Newest = new(5);
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>A hundred entries are copied; an agent that has just started holds the last ten of them.</summary>
    private async Task<(CopyBench Bench, HistoryQueryService Commands)> OpenAsync()
    {
        var bench = new CopyBench(new SqliteHistory(_folder.Path)).Start();
        await (await bench.WriteAsync(100, Happens)).CopiedAsync();
        foreach (var entry in await bench.EntriesAsync())
            if (entry.Index > 90) bench.ClusterReadModel.Keep(entry, CopyBench.At(0));
        return (bench, new HistoryQueryService(bench.ClusterReadModel, bench.Database));
    }

    private static Event Happens(long index) => (index % 10) switch
    {
        0 => new VmAssigned(new("mail"), Host, new(1), new(index)),
        1 => new VmFailed(new("mail"), new(index), "killed"),
        2 => new FenceRequested(new(index), Host, new(1), CopyBench.Applejack, null),
        3 => new HostReported(Host, new(1), [new(new("lists"), new(1), 7)]),
        4 => new HostFenced(new(index), Host, new(1), new(Proof.Device, [])) { Lost = [new("blogs")] },
        _ => new VmWanted(new("tickets"), true, "operator"),
    };

    public static TheoryData<string, long[]> Questions => new()
    {
        { "newest", [96, 97, 98, 99, 100] },
        { "vm mail", [71, 80, 81, 90, 91, 100] },
        { "vm mail, all", [1, 10, 11, 20, 21, 30] },
        { "vm lists", [43, 53, 63, 73, 83, 93] },
        { "host rainbowdash", [84, 90, 92, 93, 94, 100] },
        { "where it failed", [41, 51, 61, 71, 81, 91] },
        { "the fences of blogs", [44, 54, 64, 74, 84, 94] },
        { "since 95, until 98", [95, 96, 97] },
        { "since 5, until 8", [5, 6, 7] },
        { "behind 88", [89, 90, 91, 92, 93, 94] },
        { "behind 98", [99, 100] },
        { "after 42", [43, 44, 45, 46, 47, 48] },
        { "before 93", [88, 89, 90, 91, 92] },
        { "nobody", [] },
    };

    [Theory]
    [MemberData(nameof(Questions))]
    public async Task Each_question_finds_its_entries(string words, long[] found)
    {
        var (bench, gateway) = await OpenAsync();
        await using var _ = bench;
        var q = new HistoryQuery(found.Length > 5 ? 6 : 5);
        q = words switch
        {
            "newest" => q,
            "vm mail" => q with { Vm = "mail" },
            "vm mail, all" => q with { Vm = "mail", Behind = 0 },
            "vm lists" => q with { Vm = "lists" },
            "host rainbowdash" => q with { Host = "rainbowdash" },
            "where it failed" => q with { Host = "applejack", Kinds = ["VmFailed"] },
            "the fences of blogs" => q with { Vm = "blogs", Kinds = ["HostFenced"] },
            "since 95, until 98" => q with { Since = CopyBench.At(95), Until = CopyBench.At(98) },
            "since 5, until 8" => q with { Since = CopyBench.At(5), Until = CopyBench.At(8) },
            "behind 88" => q with { Behind = 88 },
            "behind 98" => q with { Behind = 98 },
            "before 93" => q with { Before = 93 },
            "after 42" => q with { After = 42 },
            _ => q with { Vm = "nobody" },
        };
        var answer = gateway.Find(q);
        Assert.Equal(found, answer.Entries.Select(e => e.Entry.Index));
        Assert.Null(answer.Missing);
        Assert.Equal(words is not ("since 95, until 98" or "since 5, until 8" or "behind 98" or "nobody"), answer.More);
    }

    [Fact]
    public async Task Entries_that_a_restore_removed_are_marked_as_lost()
    {
        var (bench, _) = await OpenAsync();
        await using var _ = bench;
        await bench.PutBackAsync(95);
        await bench.WriteAsync(1, _ => new JournalRestored("operator"));
        await (await bench.WriteAsync(2, Happens)).CopiedAsync();
        var found = new HistoryQueryService(new(), bench.Database).Find(new(9)).Entries;
        Assert.Equal([95L, 96, 97, 98, 99, 100, 96, 97, 98], found.Select(e => e.Entry.Index));
        Assert.Equal([96L, 97, 98, 99, 100], found.Where(e => e.IsLost).Select(e => e.Entry.Index));
        // A query by index sees only the current journal.
        var followed = new HistoryQueryService(new(), bench.Database).Find(new(9) { After = 95 }).Entries;
        Assert.Equal([(96, 2), (97, 2), (98, 2)], followed.Select(e => (e.Entry.Index, e.Entry.Lineage)));
    }

    [Fact]
    public async Task A_history_table_of_another_version_is_rebuilt_from_the_entries()
    {
        var (bench, _) = await OpenAsync();
        await bench.DisposeAsync();
        using (var connection = bench.Database.Open())
        {
            connection.Execute("update about set value = 'older' where name = 'history version'");
            connection.Execute("delete from history where entry < 50");
        }
        await using var next = new CopyBench(bench.Database);
        next.Goes(bench);
        await next.Start().CopiedAsync();
        var found = new HistoryQueryService(new(), next.Database).Find(Newest with { Vm = "mail", Behind = 0 }).Entries;
        Assert.Equal([1, 10], found.Take(2).Select(e => e.Entry.Index));
    }

    [Fact]
    public async Task An_answer_names_the_entries_that_are_not_archived_yet()
    {
        var (bench, gateway) = await OpenAsync();
        await bench.DisposeAsync();
        using (var connection = bench.Database.Open())
            connection.Execute("update about set value = '70' where name = 'history of journal-1'");
        Assert.Equal("entries 71 to 90 are not archived yet", gateway.Find(new(50)).Missing);
        Assert.Null(gateway.Find(Newest).Missing);
        var without = new HistoryQueryService(bench.ClusterReadModel, null).Find(new(50));
        Assert.Equal(10, without.Entries.Count);
        Assert.Equal("only the newest 10 entries are available: the others are not archived yet", without.Missing);
    }
}
