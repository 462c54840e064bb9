using System.Data.Common;
using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.History;

/// <summary>Copies one line of the journal: each entry is held against the one before, and the last against the mind's head.</summary>
internal sealed class JournalFollower(
    ArchiveStream copy,
    HistoryTable history,
    DbConnection connection,
    IJournalStore journal,
    ArchiveTiming pace,
    ILogger log) : IAsyncDisposable
{
    /// <summary>Together in the database, or not at all; more would be held in memory several times over.</summary>
    private const int MostEntries = 100;
    private const int MostBytes = 256 << 10;

    private bool _compared = copy.Index == 0;
    private bool _filled;
    private long? _saved;

    /// <summary>The journal's line.</summary>
    public long Line => copy.Line;

    /// <summary>Copies what leads to the mind's head, and now and then the state there.</summary>
    /// <param name="to">What the mind knows.</param>
    /// <param name="kept">Told the newest entry that is kept.</param>
    /// <param name="cancel">Ends it between two entries.</param>
    /// <exception cref="OtherJournalException">What was copied is not of this journal.</exception>
    /// <returns>False if it has skipped deleted entries: a new follower must continue.</returns>
    public async Task<bool> FollowAsync(Snapshot to, Action<long> kept, CancellationToken cancel)
    {
        if (!_compared && !await CompareAsync(to.Head, cancel)) return true;
        if (!_filled) history.Fill(connection, Line, cancel);
        _filled = true;
        kept(copy.Index);
        while (copy.Index < to.Head.Index)
        {
            var tail = await journal.ReadAsync(copy.Index, pace.TimeLimit, cancel);
            var next = tail.Entries.TakeWhile(e => e.Index <= to.Head.Index).ToList();
            if (next.Count == 0) throw FromThePast(copy.Index + 1);
            if (next[0].Index > copy.Index + 1 && WasDeletedBefore(next[0].Index, to))
            {
                HistoryGaps.ContinueAt(connection, Line, next[0].Index, next[0].Bytes.ToArray());
                return false;
            }

            for (var done = 0; done < next.Count;)
            {
                var began = Stopwatch.GetTimestamp();
                done += await KeepAsync(next, done, to.Head, cancel);
                kept(copy.Index);
                // Half of the time belongs to everybody else.
                if (copy.Index < to.Head.Index) await Task.Delay(Stopwatch.GetElapsedTime(began), cancel);
            }
        }
        // Each agent keeps one of its own, as soon as it can: that of another version may not be believed at the next start.
        if (to.Head.Index - _saved < pace.StateEvery) return true;
        await copy.KeepAsync(to.Head, to.State, cancel);
        _saved = to.Head.Index;
        HistoryLog.Holds(log, to.Head.Index);
        return true;
    }

    /// <summary>Whether a checkpoint explains that the journal begins at this entry. Any other gap is damage.</summary>
    private static bool WasDeletedBefore(long index, Snapshot to) => index <= to.State.Checkpoint?.Previous;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => copy.DisposeAsync();

    /// <summary>Whether the copy's newest entry stands in the journal; false = the mind has not read so far yet.</summary>
    private async Task<bool> CompareAsync(JournalHead head, CancellationToken cancel)
    {
        if (copy.Index > head.Index)
        {
            if ((await journal.ReadAsync(head.Index, pace.TimeLimit, cancel)).Head != head) return false;
            throw new OtherJournalException($"it holds entry {copy.Index}, the journal ends at {head.Index}");
        }
        var tail = await journal.ReadAsync(copy.Index - 1, pace.TimeLimit, cancel);
        if (tail.Entries is not [var same, ..]) throw FromThePast(copy.Index);
        var wasDeleted = same.Index > copy.Index;
        if (!wasDeleted && JournalCodec.Hash(same.Bytes.Span) != copy.Hash)
            throw new OtherJournalException($"its entry {copy.Index} differs from the journal's");
        return _compared = true;
    }

    /// <summary>The mind has read that entry: whoever does not hold it is behind.</summary>
    private static JournalUnavailableException FromThePast(long index) =>
        new($"entry {index} is not there: the journal read is stale");

    /// <summary>Keeps some entries, and says how many.</summary>
    private async Task<int> KeepAsync(List<StoredEntry> from, int first, JournalHead head, CancellationToken cancel)
    {
        var (raw, entries, bytes, previous) = (new List<byte[]>(), new List<JournalEntry>(), 0, copy.Hash);
        foreach (var stored in from.Skip(first).Take(MostEntries))
        {
            if (entries.Count > 0 && bytes + stored.Bytes.Length > MostBytes) break;
            var entry = JournalCodec.Decode(stored.Bytes.Span);
            var hash = JournalCodec.Hash(stored.Bytes.Span);
            var follows = stored.Index == copy.Index + entries.Count + 1 && entry.Previous == previous;
            if (!follows || (stored.Index == head.Index && hash != head.Hash))
            {
                // Somebody has put another journal in the place of the one that the mind has read.
                throw new InvalidDataException($"entry {stored.Index} differs from the one that this member has read");
            }
            raw.Add(stored.Bytes.ToArray());
            entries.Add(entry);
            (bytes, previous) = (bytes + stored.Bytes.Length, hash);
        }
        await copy.KeepAsync(raw, cancel);
        history.Add(connection, Line, entries);
        return entries.Count;
    }
}

/// <summary>What was copied is of another journal.</summary>
internal sealed class OtherJournalException(string message) : Exception(message);
