using System.Data.Common;
using ActorHa.Core;
using Akka.Actor;

namespace ActorHa.Agent.History;

/// <summary>An asynchronous client of an <see cref="JournalArchiveWriter"/>. Each request completes or throws.</summary>
internal sealed class JournalArchiveWriterClient : IAsyncDisposable
{
    /// <summary>This timeout is longer than the persistence plugin's own database timeout.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan EndWithin = TimeSpan.FromSeconds(5);
    private readonly IActorRef _writer;

    private JournalArchiveWriterClient(long generation, IActorRef writer, long index, string hash) =>
        (Generation, _writer, Index, Hash) = (generation, writer, index, hash);

    /// <summary>The journal generation.</summary>
    public long Generation { get; }

    /// <summary>The index of the newest archived entry; 0 = none.</summary>
    public long Index { get; private set; }

    /// <summary>The hash of the newest archived entry; empty if there is none.</summary>
    public string Hash { get; private set; }

    /// <summary>Starts a writer that continues after the last archived entry of a generation.</summary>
    public static async Task<JournalArchiveWriterClient> OpenAsync(
        ActorSystem actors, DbConnection connection, long generation, CancellationToken cancel)
    {
        var begun = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var props = Props.Create(() => new JournalArchiveWriter(generation, begun));
        var writer = actors.ActorOf(Props.Create(() => new JournalArchiveSupervisor(props)));
        try
        {
            var index = await begun.Task.WaitAsync(TimeLimit, cancel);
            return new JournalArchiveWriterClient(
                generation, writer, index, index == 0 ? "" : JournalCodec.Hash(HistorySchema.Entry(connection, generation, index)));
        }
        catch
        {
            actors.Stop(writer);
            throw;
        }
    }

    /// <summary>Archives the next entries atomically.</summary>
    public async Task KeepAsync(IReadOnlyList<byte[]> entries, CancellationToken cancel)
    {
        await AskAsync(new ArchiveJournalEntries(entries), cancel);
        (Index, Hash) = (Index + entries.Count, JournalCodec.Hash(entries[^1]));
    }

    /// <summary>Archives the state at this head.</summary>
    public Task KeepAsync(JournalHead head, ClusterState state, CancellationToken cancel) =>
        AskAsync(new ArchiveStateSnapshot(ArchivedClusterState.Write(head, state)), cancel);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _writer.GracefulStop(EndWithin);
        }
        catch (TaskCanceledException)
        {
            // The writer is blocked on the database, and stops when that answers.
        }
    }

    private async Task AskAsync(object order, CancellationToken cancel)
    {
        var answer = await _writer.Ask<Status>(order, TimeLimit, cancel);
        if (answer is Status.Failure failure) throw failure.Cause;
    }
}
