using System.Data.Common;
using ActorHa.Core;
using Akka.Actor;

namespace ActorHa.Agent.History;

/// <summary>The hand on a <see cref="ArchiveWriter"/>: each order is answered, or fails.</summary>
internal sealed class ArchiveStream : IAsyncDisposable
{
    /// <summary>Longer than the plugin's own patience with its database.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan EndWithin = TimeSpan.FromSeconds(5);
    private readonly IActorRef _writer;

    private ArchiveStream(long line, IActorRef writer, long index, string hash) =>
        (Line, _writer, Index, Hash) = (line, writer, index, hash);

    /// <summary>The journal's line.</summary>
    public long Line { get; }

    /// <summary>Index of the newest entry that is kept; 0 = none.</summary>
    public long Index { get; private set; }

    /// <summary>Hash of its bytes; empty where there is none.</summary>
    public string Hash { get; private set; }

    /// <summary>Begins where the copy of that line ends.</summary>
    public static async Task<ArchiveStream> OpenAsync(ActorSystem actors, DbConnection connection, long line, CancellationToken cancel)
    {
        var begun = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var props = Props.Create(() => new ArchiveWriter(line, begun));
        var writer = actors.ActorOf(Props.Create(() => new ArchiveSupervisor(props)));
        try
        {
            var index = await begun.Task.WaitAsync(TimeLimit, cancel);
            return new ArchiveStream(
                line, writer, index, index == 0 ? "" : JournalCodec.Hash(HistorySchema.Entry(connection, line, index)));
        }
        catch
        {
            actors.Stop(writer);
            throw;
        }
    }

    /// <summary>Keeps the next entries, all or none.</summary>
    public async Task KeepAsync(IReadOnlyList<byte[]> entries, CancellationToken cancel)
    {
        await AskAsync(new KeepEntries(entries), cancel);
        (Index, Hash) = (Index + entries.Count, JournalCodec.Hash(entries[^1]));
    }

    /// <summary>Keeps the state that they have led to.</summary>
    public Task KeepAsync(JournalHead head, ClusterState state, CancellationToken cancel) =>
        AskAsync(new KeepState(ArchivedState.Write(head, state)), cancel);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _writer.GracefulStop(EndWithin);
        }
        catch (TaskCanceledException)
        {
            // It waits for a database that does not answer, and ends when that does.
        }
    }

    private async Task AskAsync(object order, CancellationToken cancel)
    {
        var answer = await _writer.Ask<Status>(order, TimeLimit, cancel);
        if (answer is Status.Failure failure) throw failure.Cause;
    }
}
