namespace ActorHa.Core;

/// <summary>
/// Lets the replay begin at a snapshot from the history database. The snapshot counts only if the journal holds the entry that it follows,
/// and that entry names the snapshot's hash. It then equals the result of a full replay.
/// </summary>
public sealed partial class DecisionEngine
{
    private StateCopied? _copied;

    /// <summary>The index after which the current read was requested.</summary>
    private long _readAfter;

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
        var why = WhyNot(copied, tail);
        todo.Add(new CopyJudged(why is null, why ?? $"the journal holds {NameOf(copied)}, and it leads to this state"));
        if (why is not null) return false;
        _needsSignature = false;
        var before = _state;
        if (!Stand(copied.State, copied.Head, now)) return true;
        // The views of hosts that have rejoined are about their previous boots.
        Know(_view.Peers.RemoveRange(_state.Hosts.Where(h => h.Value.Joined > before.Host(h.Key).Joined).Select(h => h.Key)), now);
        todo.Add(new StateChanged(_state, _head));
        return true;
    }

    private static string NameOf(StateCopied copied) => $"entry {JournalHead.Name(copied.Head.Position)}";

    private string? WhyNot(StateCopied copied, TailRead tail)
    {
        var name = NameOf(copied);
        if (tail.Entries is not [var raw, ..] || raw.Index != copied.Head.Index) return $"the journal does not hold {name}";
        if (JournalCodec.Hash(raw.Bytes.Span) != copied.Head.Hash) return $"{name} of the journal is different";
        try
        {
            var entry = JournalCodec.Decode(raw.Bytes.Span);
            if (entry.Lineage != copied.Head.Lineage) return $"{name} of the journal belongs to generation {entry.Lineage}";
            if (entry.StateAfter != JournalCodec.Hash(copied.State))
                return $"{name} leads to a different state: the snapshot is damaged or from another version";
            return _needsSignature && !IsSignedSnapshot(copied.State, entry, raw.Bytes.Span) ? $"no host has signed {name}" : null;
        }
        catch (UnknownEntryException e)
        {
            return $"{name}: {e.Message}";
        }
    }
}
