namespace ActorHa.Core;

/// <summary>The journal as it is read: entry by entry, each held against the one before, and against what was seen.</summary>
public sealed partial class DecisionEngine
{
    /// <summary>So often a permission that was found in the journal is asked for again before it is let go, and decided anew.</summary>
    private const int MostRepeats = 5;

    /// <summary>The highest head that this member ever saw, in any of its runs: what is read must lead there.</summary>
    private readonly JournalHead? _seen;

    /// <summary>The journal was read to its end once: before that nothing is decided.</summary>
    private bool _loaded;

    /// <summary>It is read to its end at this moment.</summary>
    private bool _atEnd;

    /// <summary>A reading is under way, and another one was asked for meanwhile.</summary>
    private bool _reading;
    private bool _readAgain;

    /// <summary>When it is read next, whatever a watch says.</summary>
    private Instant _nextRead;

    /// <summary>Why this process believes nothing that stands there any more, and the page that explains it.</summary>
    private string? _readOnly;
    private AlarmKind _distrusted = AlarmKind.ReadOnly;

    /// <summary>Why nothing is decided as long as it ends before what this member has seen.</summary>
    private string? _short;

    /// <summary>Since when it ends before what is read here.</summary>
    private Instant? _goneSince;

    private void Read(List<QuorumEffect> todo)
    {
        if (_reading) { _readAgain = true; return; }
        (_reading, _readAgain) = (true, false);
        _nextRead = _view.Now + _state.Config.Timers.Reread;
        todo.Add(new ReadTail(ReadAfter()));
    }

    private void Learn(TailRead tail, Instant now, List<QuorumEffect> todo)
    {
        var before = _state.Index;
        if (_copied is { } copied && _readAfter == copied.Head.Index - 1 && !Begin(copied, tail, now, todo)) { Read(todo); return; }
        if (_readOnly is null) Take(tail.Entries, now, todo);
        var head = tail.Head?.Index ?? 0;
        // Our newest entries are not in the line that a person has begun since.
        if (tail.Head?.Lineage > _head.Lineage && head <= _state.Index) StartAnew(tail.Head.Lineage, todo);
        // A journal put back from elsewhere may be as long as ours: head and tail are read at one moment and must agree.
        if (_readOnly is null && head == _state.Index && head > 0 && tail.Head != _head)
            Distrust($"the journal's head at entry {head} differs from the one this member has read");
        // Shorter than what was seen: put back from elsewhere, or a read that is stale (both Debian versions of etcd give such).
        // Nothing is decided on it; a stale one is longer at the next reading, another one is known at the entry that was seen.
        _short = !(tail.Head?.Position >= _seen?.Position) && _head.Position < _seen?.Position
            ? $"this member has seen entry {JournalHead.Name(_seen.Position)}, the journal ends at {JournalHead.Name(_head.Position)}: it does not extend what was seen"
            : null;
        if (head <= _state.Index && _short is null) _loaded = true;
        _atEnd = head == _state.Index;
        _goneSince = head < _state.Index ? _goneSince ?? now : null;
        SettleUnknown(todo);
        // A long tail comes in pieces: an agent that starts is blind until it has read them all.
        if (_readOnly is null && _state.Index > before && head > _state.Index) Read(todo);
    }

    /// <summary>Takes entries in, up to the first that is not what it should be.</summary>
    private void Take(IReadOnlyList<RawEntry> entries, Instant now, List<QuorumEffect> todo)
    {
        var read = new List<ReadEntry>(entries.Count);
        var end = Follow(entries, read);
        var agreed = Agreed(read);
        for (var i = 0; i < read.Count && _readOnly is null; i++)
            Fold(read[i].Entry, read[i].Bytes, now, todo, i < agreed ? read[i].After : null);
        if (_readOnly is not null || end is null) return;
        if (end.Line is { } line) StartAnew(line, todo);
        else Distrust(end.Newer ? end.Why + Newer() : end.Why);
    }

    /// <summary>Reads entries that follow each other, and works out the state after each; says what ended that early.</summary>
    private Halt? Follow(IReadOnlyList<RawEntry> entries, List<ReadEntry> read)
    {
        var (state, head) = (_state, _head);
        foreach (var raw in entries)
        {
            if (raw.Index <= state.Index) continue;
            if (raw.Index != state.Index + 1) return new($"entry {state.Index + 1} is missing before {raw.Index}");
            try
            {
                var entry = JournalCodec.Decode(raw.Bytes.Span);
                if (entry.Previous != head.Hash && entry.Lineage > head.Lineage) return new("", Line: entry.Lineage);
                if (entry.Previous != head.Hash || entry.Index != raw.Index)
                    return new($"entry {raw.Index} does not follow entry {state.Index}");
                if (entry.Events.Any(e => e is JournalRestored) ? entry.Lineage <= head.Lineage : entry.Lineage != head.Lineage)
                    return new($"entry {raw.Index} belongs to generation {entry.Lineage} instead of {head.Lineage}");
                (state, head) = (state.Evolve(entry), new(entry.Lineage, entry.Index, JournalCodec.Hash(raw.Bytes.Span)));
                read.Add(new(entry, raw.Bytes, state));
            }
            catch (UnknownEntryException e)
            {
                return new($"entry {raw.Index}: {e.Message}", Newer: true);
            }
        }
        return null;
    }

    /// <summary>
    /// How many of these entries lead here to the states that their writers had. The newest is asked: a hash is about all of a state, and
    /// for each entry of a long journal it would keep an agent that starts from its first decision. Where the newest differs, an entry is
    /// looked for that leads from a state that all share to another one.
    /// </summary>
    private static int Agreed(List<ReadEntry> read)
    {
        if (read.Count == 0 || read[^1].Agrees) return read.Count;
        var (shared, differs) = (-1, read.Count - 1);
        while (differs - shared > 1)
        {
            var middle = (shared + differs) / 2;
            if (read[middle].Agrees) shared = middle;
            else differs = middle;
        }
        return differs;
    }

    /// <summary>After a lost race or an unknown outcome: found by its id, or void because head has moved on, or the identical append again.</summary>
    private void SettleUnknown(List<QuorumEffect> todo)
    {
        if (_pending is not { } p || !(p.Unknown || p.Lost) || _reading) return;
        var isWritten = _state.Index >= p.Entry.Index;
        if (isWritten && !IsAwaited(p))
        {
            _pending = null;
            if (p.Found) Answer(p, true, todo);
            else if (p.Command is { } c) Requeue(c, todo);
            return;
        }
        // Head is known to have moved: only the reading is old. If it stays so, head had gone back, and has come forward
        // again (found by the simulation): to send the same once more is as safe as after no answer.
        if (p.Lost && _view.Now - p.Sent < _state.Config.Timers.Reread) return;
        // A full store refuses at once. What is sent again as fast is hundreds of writes a second for every disk (found by the simulation).
        if (_view.Full && _view.Now - p.Sent < _state.Config.Timers.Pulse) return;
        _pending = isWritten
            ? p with { Unknown = false, Lost = false, Repeats = p.Repeats + 1 }
            : p with { Unknown = false, Lost = false, Sent = _view.Now };
        // The stamps of the first sending stay: the entry may have been committed then.
        todo.Add(new SendAppend(p.Expected, p.Next, p.Bytes, []));
    }

    /// <summary>
    /// Its own permission stands in the journal, and only the answer to the append makes it an order (rule 2). Where a disk is slower than
    /// the patience for that, the same is sent again: to write another would not be any quicker.
    /// </summary>
    private static bool IsAwaited(Pending p) => p is { Found: true, Repeats: < MostRepeats } && p.Entry.Events.Any(Orders.IsPermission);

    /// <summary>
    /// Takes an entry in; <paramref name="worked"/> is the state after it where that was worked out from this very state,
    /// and is its writer's.
    /// </summary>
    private void Fold(JournalEntry entry, ReadOnlyMemory<byte> bytes, Instant now, List<QuorumEffect> todo, ClusterState? worked = null)
    {
        var next = worked ?? _state.Evolve(entry);
        if (worked is null && JournalCodec.Hash(next) != entry.StateAfter)
        {
            Distrust(
                $"entry {entry.Index} leads to a different state here than on {entry.Who}: "
                + "the members run different versions of the rules");
            return;
        }
        if (Invariants.Breach(_state, entry, next) is { } breach) { Distrust($"entry {entry.Index} breaks an invariant: {breach}"); return; }
        var before = _state;
        if (!Stand(next, new JournalHead(entry.Lineage, entry.Index, JournalCodec.Hash(bytes.Span)), now)) return;
        if (_pending is { } p && p.Entry.Id == entry.Id) _pending = p with { Found = true };
        foreach (var e in entry.Events.OfType<HostJoined>())
        {
            // What was said of a host was said of its life before.
            Know(_view.Peers.Remove(e.Host), now);
            if (e.Host == _view.Self && entry.Id.StartsWith(_idPrefix, StringComparison.Ordinal)) _view = _view with { CameUp = now };
        }
        foreach (var e in entry.Events.OfType<PowerOnEnded>()) _view = _view with { OnWithoutQuorum = _view.OnWithoutQuorum.Remove(e.Host) };
        Yield(before);
        todo.Add(new EntryLearned(entry, entry.Who == _view.Self));
        todo.Add(new StateChanged(_state, _head));
    }

    /// <summary>The state after an entry of the journal is known; false = the journal is not the one that this member has seen.</summary>
    private bool Stand(ClusterState next, JournalHead head, Instant now)
    {
        // Watchers begin with the first configuration, which names whom they watch: nobody was listened to before.
        if (_state.ConfigNumber == 0) _view = _view with { Started = now };
        var before = _state;
        (_state, _head) = (next, head);
        _feed = _feed.Folded(_head);
        _majority.HasRead(_head);
        if (_seen?.Position == _head.Position && _seen != _head)
        {
            Distrust($"entry {_head.Index} differs from the one this member has seen");
            return false;
        }
        _view = _view.Learn(before, next, now);
        return true;
    }

    /// <summary>Who runs a newer version than this member: that is why it cannot read on, and what helps.</summary>
    private string Newer()
    {
        var (who, run) = _state.Agents.MaxBy(a => a.Value.Version);
        return run.Version > _view.Run.Version
            ? $"; {who} runs version {run.Version}, {_view.Self} runs {_view.Run.Version}: upgrade it"
            : "";
    }

    private void Distrust(string why, AlarmKind page = AlarmKind.ReadOnly)
    {
        if (_readOnly is not null) return;
        (_readOnly, _distrusted) = (why, page);
    }

    /// <summary>What this process permitted itself is of a line that was lost (rule 18): nothing of it may go on.</summary>
    private void StartAnew(long lineage, List<QuorumEffect> todo)
    {
        if (_readOnly is not null) return;
        Distrust(
            $"the journal was restored from a backup and generation {lineage} has begun: this agent restarts", AlarmKind.JournalPutBack);
        todo.Add(new StartAgentAnew(_readOnly!));
    }

    /// <summary>It can append no more, and its next start will find it read-only; or its etcd member answers from the past.</summary>
    private Refusal Gone() => new(
        _view.Self.Value,
        $"the journal as {_view.Self} reads it ends before entry {JournalHead.Name(_head.Position)}, which it has seen: "
        + "it was restored from a backup, or the read is stale",
        AlarmKind.ReadOnly);

    /// <summary>An entry that follows the one before, and the state that it leads to here.</summary>
    private readonly record struct ReadEntry(JournalEntry Entry, ReadOnlyMemory<byte> Bytes, ClusterState After)
    {
        public bool Agrees => JournalCodec.Hash(After) == Entry.StateAfter;
    }

    /// <summary>What is not as it should be, and ends the reading.</summary>
    /// <param name="Why">For people.</param>
    /// <param name="Newer">A newer version may have written it.</param>
    /// <param name="Line">A later line of the journal has begun there.</param>
    private sealed record Halt(string Why, bool Newer = false, long? Line = null);
}
