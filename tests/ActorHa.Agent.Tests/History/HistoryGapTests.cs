using ActorHa.Agent.History;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.History;

/// <summary>The history keeps what checkpoints delete from the journal, and says what it has missed.</summary>
public sealed class HistoryGapTests
{
    [Fact]
    public async Task A_history_in_a_file_continues_behind_deleted_entries()
    {
        using var folder = new TempFolder();
        await ContinuesAsync(new SqliteHistory(folder.Path));
    }

    /// <summary>Entries 1 to 20 are copied. The agent is then away while those before 40 are deleted.</summary>
    internal static async Task ContinuesAsync(HistoryDatabase database)
    {
        await using var next = new CopyBench(database);
        await using (var first = new CopyBench(database).Start())
        {
            await (await first.WriteAsync(20)).CopiedAsync();
            next.Goes(first);
        }

        await next.WriteAsync(40, index => index is 40 or 50 ? new CheckpointTaken() : new HostReleased(CopyBench.Applejack, "ann"));
        next.Journal.DeleteBefore(40);
        next.Start();
        await Eventually.True(() => next.Copy!.Status is { Fault: null, Index: 60 }, "the rest is copied");

        next.ClusterReadModel.Keep((await next.EntriesAsync())[^1], default);
        var answer = new HistoryQueryService(next.ClusterReadModel, database).Find(new(100));
        Assert.Equal([.. Enumerable.Range(1, 20), .. Enumerable.Range(40, 21)], answer.Entries.Select(found => (int)found.Entry.Index));
        Assert.Contains("lacks the entries 21 to 39,", answer.Missing);
    }
}
