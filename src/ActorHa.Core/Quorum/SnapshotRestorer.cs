namespace ActorHa.Core;

/// <summary>
/// Lets the replay begin at a snapshot from the history database, or at a checkpoint. Either counts only if the journal holds the entry
/// that it follows, and that entry names its hash. It then equals the result of a full replay.
/// </summary>
internal sealed class SnapshotRestorer(DecisionContext context, AppliedJournal journal)
{
    /// <summary>The snapshot that waits for its check against the journal.</summary>
    private SnapshotOffered? _offered;

    /// <summary>The index after which the current read was requested.</summary>
    private long _readAfter;

    /// <summary>Whether the current read begins with the entry of the offered snapshot.</summary>
    public bool IsBeingChecked => _readAfter == _offered?.Head.Index - 1;

    /// <summary>Keeps a snapshot for the next read; false if it is refused.</summary>
    public bool TryOffer(SnapshotOffered snapshot)
    {
        // The newest entry that this member has seen must be checked against the journal, and a later snapshot would skip it.
        if (journal.HighestSeen is { } seen && snapshot.Head.Position > seen.Position)
        {
            context.Emit(
                new SnapshotJudged(false, $"it is at {NameOf(snapshot)}, but this member has seen {JournalHead.Name(seen.Position)}"));
            return false;
        }

        _offered = snapshot;
        return true;
    }

    public void OfferCheckpoint(JournalHead head, ReadOnlySpan<byte> state)
    {
        try
        {
            _offered = new SnapshotOffered(head, JournalCodec.DecodeState(state)) { IsCheckpoint = true };
        }
        catch (UnknownEntryException)
        {
            // The next read meets the same gap, and asks for the next checkpoint.
        }
    }

    /// <summary>Returns the index after which to read now.</summary>
    public long BeginRead(bool isLoaded)
    {
        var isOvertaken = isLoaded || _offered?.Head.Index <= journal.State.Index;
        if (isOvertaken) _offered = null;
        _readAfter = _offered is { } snapshot ? snapshot.Head.Index - 1 : journal.State.Index;
        return _readAfter;
    }

    /// <summary>Adopts the snapshot if the journal confirms it; false = it does not, and this read is of no further use.</summary>
    public bool TryRestore(TailRead tail)
    {
        var snapshot = _offered!;
        _offered = null;
        var why = WhyNot(snapshot, tail, out var isSigned);
        if (!snapshot.IsCheckpoint)
            context.Emit(new SnapshotJudged(why is null, why ?? $"the journal holds {NameOf(snapshot)}, and it leads to this state"));
        if (why is not null) return false;

        // A checkpoint from before a rotation has no signature that this member trusts. It stays hidden until a later entry has one.
        journal.Restore(snapshot, isUnconfirmed: snapshot.IsCheckpoint && !isSigned);
        return true;
    }

    private static string NameOf(SnapshotOffered snapshot) => $"entry {JournalHead.Name(snapshot.Head.Position)}";

    private string? WhyNot(SnapshotOffered snapshot, TailRead tail, out bool isSigned)
    {
        isSigned = false;
        var name = NameOf(snapshot);
        if (tail.Entries is not [var raw, ..] || raw.Index != snapshot.Head.Index) return $"the journal does not hold {name}";
        if (JournalCodec.Hash(raw.Bytes.Span) != snapshot.Head.Hash) return $"{name} of the journal is different";
        try
        {
            var entry = JournalCodec.Decode(raw.Bytes.Span);
            if (entry.Lineage != snapshot.Head.Lineage) return $"{name} of the journal belongs to generation {entry.Lineage}";
            if (entry.StateAfter != JournalCodec.Hash(snapshot.State))
                return $"{name} leads to a different state: the snapshot is damaged or from another version";

            isSigned = HasTrustedSignature(snapshot.State, entry, raw.Bytes.Span);
            var mustBeSigned = journal.NeedsSignature && !snapshot.IsCheckpoint;
            return mustBeSigned && !isSigned ? $"no host has signed {name}" : null;
        }
        catch (UnknownEntryException e)
        {
            return $"{name}: {e.Message}";
        }
    }

    /// <summary>A snapshot skips the entries before it, so its own entry must have the trusted signature.</summary>
    private bool HasTrustedSignature(ClusterState state, JournalEntry entry, ReadOnlySpan<byte> stored)
    {
        if (state.Trust?.Key is not { } key || context.View.Keys is not { } keys) return false;
        return keys.Trusts(key) && Signatures.IsSigned(entry, stored, key, keys);
    }
}
