namespace ActorHa.Core;

/// <summary>
/// Lets the replay begin at a snapshot from the history database, or at a checkpoint. Either counts only if the journal holds the entry
/// that it follows, and that entry names its hash. It then equals the result of a full replay.
/// </summary>
public sealed partial class DecisionEngine
{
    private StateCopied? _copied;

    /// <summary>The index after which the current read was requested.</summary>
    private long _readAfter;

    /// <summary>The newest checkpoint that was tried in this search for a usable one; 0 = none.</summary>
    private long _triedCheckpoint;

    /// <summary>The entries before <paramref name="first"/> were deleted, and this member has not read them all.</summary>
    private void AskForCheckpoint(long first, List<QuorumEffect> todo)
    {
        _reading = true;
        todo.Add(new ReadCheckpoint(Math.Max(first, _triedCheckpoint + 1)));
    }

    private void Offer(CheckpointRead read, List<QuorumEffect> todo)
    {
        _triedCheckpoint = read.Head?.Index ?? 0;
        if (read.Head is not { } head)
        {
            _short = $"entry {_state.Index + 1} is missing, and no valid checkpoint replaces it";
            if (_loaded) Distrust(_short);
            return;
        }

        // The deleted entries may have ended this agent's permissions, and its view was built entry by entry.
        if (_loaded)
        {
            Distrust($"the entries after {_state.Index} were deleted while this member was away: its agent restarts from a checkpoint");
            todo.Add(new StartAgentAnew(_readOnly!));
            return;
        }

        try
        {
            _copied = new StateCopied(head, JournalCodec.DecodeState(read.State.Span)) { IsCheckpoint = true };
        }
        catch (UnknownEntryException)
        {
            // The read below meets the same gap, and asks for the next checkpoint.
        }

        Read(todo);
    }

    private void Offer(StateCopied copied, List<QuorumEffect> todo)
    {
        if (_loaded || _readOnly is not null || _pending is not null)
        {
            todo.Add(new CopyJudged(false, "the journal was read before the snapshot arrived"));
            return;
        }
        // The newest entry that this member has seen must be checked against the journal, and a later snapshot would skip it.
        if (copied.Head.Position > _seen?.Position)
        {
            todo.Add(new CopyJudged(false, $"it is at {NameOf(copied)}, but this member has seen {JournalHead.Name(_seen.Position)}"));
            return;
        }
        _copied = copied;
        Read(todo);
    }

    /// <summary>After which entry to read now.</summary>
    private long ReadAfter()
    {
        if (_loaded || _copied?.Head.Index <= _state.Index) _copied = null;
        return _readAfter = _copied is { } copied ? copied.Head.Index - 1 : _state.Index;
    }

    /// <summary>Adopts the snapshot if the journal confirms it; false = it does not, and this read is of no further use.</summary>
    private bool Begin(StateCopied copied, TailRead tail, Instant now, List<QuorumEffect> todo)
    {
        _copied = null;
        var why = WhyNot(copied, tail, out var isSigned);
        if (!copied.IsCheckpoint)
            todo.Add(new CopyJudged(why is null, why ?? $"the journal holds {NameOf(copied)}, and it leads to this state"));
        if (why is not null) return false;
        // A checkpoint from before a rotation has no signature that this member trusts. It stays hidden until a later entry has one.
        var isUnconfirmed = copied.IsCheckpoint && !isSigned;
        _needsSignature = isUnconfirmed && _view.Keys?.AreRequired == true;
        var before = _state;
        if (!Stand(copied.State, copied.Head, now)) return true;
        // The views of hosts that have rejoined are about their previous boots.
        Know(_view.Peers.RemoveRange(_state.Hosts.Where(h => h.Value.Joined > before.Host(h.Key).Joined).Select(h => h.Key)), now);
        if (!IsHidden) todo.Add(new StateChanged(_state, _head));
        return true;
    }

    private static string NameOf(StateCopied copied) => $"entry {JournalHead.Name(copied.Head.Position)}";

    private string? WhyNot(StateCopied copied, TailRead tail, out bool isSigned)
    {
        isSigned = false;
        var name = NameOf(copied);
        if (tail.Entries is not [var raw, ..] || raw.Index != copied.Head.Index) return $"the journal does not hold {name}";
        if (JournalCodec.Hash(raw.Bytes.Span) != copied.Head.Hash) return $"{name} of the journal is different";
        try
        {
            var entry = JournalCodec.Decode(raw.Bytes.Span);
            if (entry.Lineage != copied.Head.Lineage) return $"{name} of the journal belongs to generation {entry.Lineage}";
            if (entry.StateAfter != JournalCodec.Hash(copied.State))
                return $"{name} leads to a different state: the snapshot is damaged or from another version";
            isSigned = IsSignedSnapshot(copied.State, entry, raw.Bytes.Span);
            var mustBeSigned = _needsSignature && !copied.IsCheckpoint;
            return mustBeSigned && !isSigned ? $"no host has signed {name}" : null;
        }
        catch (UnknownEntryException e)
        {
            return $"{name}: {e.Message}";
        }
    }
}
