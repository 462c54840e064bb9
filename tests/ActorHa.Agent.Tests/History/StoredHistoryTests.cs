using System.Text;
using ActorHa.Agent.History;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.History;

/// <summary>History databases that earlier releases have written. Each holds a journal of its release without the last entries.</summary>
public sealed class StoredHistoryTests : IDisposable
{
    private const string Cluster = "ponyville";
    private const int Unarchived = 5;

    private static readonly Dictionary<string, string> Journals = new()
    {
        ["0.2.0"] = "6682365/storage-late.jsonl",
        ["0.8.0"] = "d66aaedb/host-in-quarantine-is-not-waited-for.jsonl",
    };

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Releases => [.. Journals.Keys];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_file_of_an_earlier_release_is_read_whole_and_continued(string release)
    {
        File.Copy(Stored(release, SqliteHistory.FileName), Path.Combine(_folder.Path, SqliteHistory.FileName));
        await IsReadAndContinuedAsync(new SqliteHistory(_folder.Path), release);
    }

    [PostgresFact]
    public async Task A_schema_of_an_earlier_release_is_read_whole_and_continued()
    {
        foreach (var release in Journals.Keys)
        {
            using var server = new PostgresServer();
            server.Start();
            var database = new PostgresHistory(server.Connection, null, Cluster, CopyBench.Applejack);
            using (var connection = database.Open()) connection.Execute(await File.ReadAllTextAsync(Stored(release, "history.sql")));
            await IsReadAndContinuedAsync(database, release);
        }
    }

    private static async Task IsReadAndContinuedAsync(HistoryDatabase database, string release)
    {
        var lines = await File.ReadAllLinesAsync(Path.Combine(AppContext.BaseDirectory, "Journals", Journals[release]));
        var entries = Array.ConvertAll(lines, line => JournalCodec.Decode(Encoding.UTF8.GetBytes(line)));
        var archived = entries[..^Unarchived];
        var last = archived[^1];
        await using var bench = new CopyBench(database);

        var snapshot = new StateSnapshotLoader(database, bench.ClusterReadModel, NullLogger.Instance).Read();
        Assert.NotNull(snapshot);
        Assert.Equal((last.Index, last.StateAfter), (snapshot.Head.Index, JournalCodec.Hash(snapshot.State)));

        var history = new HistoryQueryService(bench.ClusterReadModel, database);
        Assert.Equal(archived.Select(Describe), Find(history, new(lines.Length)));
        var aboutMail = new HistoryQuery(lines.Length) { Vm = "mail" };
        var expected = archived.Where(aboutMail.Wants).Select(Describe);
        Assert.NotEmpty(expected);
        Assert.Equal(expected, Find(history, aboutMail));

        // A database that is set aside or begun anew gets the same entries again, but at another time.
        var began = TimeOfFirstRow(database);
        foreach (var line in lines) await bench.AppendAsync(Encoding.UTF8.GetBytes(line));
        bench.Start(Cluster).Show();
        await bench.CopiedAsync();
        Assert.Equal(began, TimeOfFirstRow(database));
        Assert.Equal(entries.Select(Describe), Find(history, new(lines.Length)));
    }

    private static IEnumerable<string> Find(HistoryQueryService history, HistoryQuery query) =>
        history.Find(query).Entries.Select(match => Describe(match.Entry));

    /// <summary>An answer leaves out the texts of configurations, so its entries cannot be compared byte by byte.</summary>
    private static string Describe(JournalEntry entry) => $"{entry.Index} {entry.Events.Length} {entry.StateAfter} {entry.Because}";

    private static long TimeOfFirstRow(HistoryDatabase database)
    {
        using var connection = database.Open();
        return connection.Scalar<long>("select created from journal where sequence_number = 1");
    }

    private static string Stored(string release, string name) => Path.Combine(AppContext.BaseDirectory, "StoredData", release, name);
}
