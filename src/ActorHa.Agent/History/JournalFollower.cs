using System.Data.Common;
using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.History;

/// <summary>
/// Archives one journal generation. It verifies each entry's hash link to the previous one, and the last entry against the decision
/// loop's head.
/// </summary>
internal sealed class JournalFollower(
    JournalArchiveWriterClient archive,
    HistoryTable history,
    DbConnection connection,
    IJournalStore journal,
    JournalArchiveTiming timing,
    ILogger log) : IAsyncDisposable
{
    /// <summary>The limits of one atomic batch, which is held in memory several times over.</summary>
    private const int MaxEntries = 100;
    private const int MaxBytes = 256 << 10;

    private bool _compared = archive.Index == 0;
    private bool _filled;
    private long? _saved;

    /// <summary>The journal generation.</summary>
    public long Generation => archive.Generation;

    /// <summary>Archives the entries up to the decision loop's head, and periodically the state.</summary>
    /// <param name="to">The decision loop's state.</param>
    /// <param name="kept">Called with the index of the newest archived entry.</param>
    /// <param name="cancel">Ends it between two entries.</param>
    /// <exception cref="JournalMismatchException">The database holds another journal.</exception>
    /// <returns>False if it has skipped deleted entries: a new follower must continue.</returns>
    public async Task<bool> FollowAsync(DecisionSnapshot to, Action<long> kept, CancellationToken cancel)
    {
        if (!_compared && !await CompareAsync(to.Head, cancel)) return true;
        if (!_filled) history.Fill(connection, Generation, cancel);
        _filled = true;
        kept(archive.Index);
        while (archive.Index < to.Head.Index)
        {
            var tail = await journal.ReadAsync(archive.Index, timing.TimeLimit, cancel);
            var next = tail.Entries.TakeWhile(e => e.Index <= to.Head.Index).ToList();
            if (next.Count == 0) throw StaleRead(archive.Index + 1);
            if (next[0].Index > archive.Index + 1 && WasDeletedBefore(next[0].Index, to))
            {
                HistoryGaps.ContinueAt(connection, Generation, next[0].Index, next[0].Bytes.ToArray());
                return false;
            }

            for (var done = 0; done < next.Count;)
            {
                var began = Stopwatch.GetTimestamp();
                done += await KeepAsync(next, done, to.Head, cancel);
                kept(archive.Index);
                // Pause for as long as the batch took, to leave time for other work.
                if (archive.Index < to.Head.Index) await Task.Delay(Stopwatch.GetElapsedTime(began), cancel);
            }
        }
        // Each agent stores its first snapshot at once, because one from another version may be rejected at the next start.
        if (to.Head.Index - _saved < timing.StateEvery) return true;
        await archive.KeepAsync(to.Head, to.State, cancel);
        _saved = to.Head.Index;
        HistoryLog.Holds(log, to.Head.Index);
        return true;
    }

    /// <summary>Whether a checkpoint explains that the journal begins at this entry. Any other gap is damage.</summary>
    private static bool WasDeletedBefore(long index, DecisionSnapshot to) => index <= to.State.Checkpoint?.Previous;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => archive.DisposeAsync();

    /// <summary>
    /// Verifies the newest archived entry against the journal. Returns false if the decision loop has not read that far yet.
    /// </summary>
    private async Task<bool> CompareAsync(JournalHead head, CancellationToken cancel)
    {
        if (archive.Index > head.Index)
        {
            if ((await journal.ReadAsync(head.Index, timing.TimeLimit, cancel)).Head != head) return false;
            throw new JournalMismatchException($"it holds entry {archive.Index}, the journal ends at {head.Index}");
        }
        var tail = await journal.ReadAsync(archive.Index - 1, timing.TimeLimit, cancel);
        if (tail.Entries is not [var same, ..]) throw StaleRead(archive.Index);
        var wasDeleted = same.Index > archive.Index;
        if (!wasDeleted && JournalCodec.Hash(same.Bytes.Span) != archive.Hash)
            throw new JournalMismatchException($"its entry {archive.Index} differs from the journal's");
        return _compared = true;
    }

    /// <summary>The decision loop has read this entry, so an etcd member that lacks it is lagging.</summary>
    private static JournalUnavailableException StaleRead(long index) =>
        new($"entry {index} is not there: the journal read is stale");

    /// <summary>Archives one batch, and returns its number of entries.</summary>
    private async Task<int> KeepAsync(List<StoredEntry> from, int first, JournalHead head, CancellationToken cancel)
    {
        var (raw, entries, bytes, previous) = (new List<byte[]>(), new List<JournalEntry>(), 0, archive.Hash);
        foreach (var stored in from.Skip(first).Take(MaxEntries))
        {
            if (entries.Count > 0 && bytes + stored.Bytes.Length > MaxBytes) break;
            var entry = JournalCodec.Decode(stored.Bytes.Span);
            var hash = JournalCodec.Hash(stored.Bytes.Span);
            var follows = stored.Index == archive.Index + entries.Count + 1 && entry.Previous == previous;
            if (!follows || (stored.Index == head.Index && hash != head.Hash))
            {
                // The journal was replaced after the decision loop had read it.
                throw new InvalidDataException($"entry {stored.Index} differs from the one that this member has read");
            }
            raw.Add(stored.Bytes.ToArray());
            entries.Add(entry);
            (bytes, previous) = (bytes + stored.Bytes.Length, hash);
        }
        await archive.KeepAsync(raw, cancel);
        history.Add(connection, Generation, entries);
        return entries.Count;
    }
}

/// <summary>The history database holds entries of another journal.</summary>
internal sealed class JournalMismatchException(string message) : Exception(message);
