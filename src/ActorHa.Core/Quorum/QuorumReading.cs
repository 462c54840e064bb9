namespace ActorHa.Core;

/// <summary>Reads the journal, and checks each entry against its predecessor and against what this member has seen before.</summary>
public sealed partial class DecisionEngine
{
    /// <summary>
    /// How often a permission that is already in the journal is resent for an acknowledgement, before it is dropped and decided again.
    /// </summary>
    private const int MostRepeats = 5;

    /// <summary>The states of one batch are in memory together, so a batch ends at this <see cref="JournalGrowth.ReplayCost"/>.</summary>
    private const int MaxBatchCost = 4 << 20;

    /// <summary>The highest head that this member ever saw, in any of its runs. The journal must contain it.</summary>
    private JournalHead? _seen;

    /// <summary>The journal was read to its end once: before that nothing is decided.</summary>
    private bool _loaded;

    /// <summary>It is read to its end at this moment.</summary>
    private bool _atEnd;

    /// <summary>Whether a read is in progress, and whether another was requested meanwhile.</summary>
    private bool _reading;
    private bool _readAgain;

    /// <summary>When the next periodic read is due, regardless of the watch.</summary>
    private Instant _nextRead;

    /// <summary>Why this process no longer trusts the journal, and the alarm for that.</summary>
    private string? _readOnly;
    private AlarmKind _distrusted = AlarmKind.ReadOnly;

    /// <summary>Why nothing is decided while the journal ends before what this member has seen, or its beginning is missing.</summary>
    private string? _short;

    /// <summary>Since when the journal has ended before what this process has read.</summary>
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
        if (_readOnly is null && tail.Entries is [var first, ..] && first.Index > _state.Index + 1)
        {
            AskForCheckpoint(first.Index, todo);
            return;
        }
        if (_readOnly is null) Take(tail.Entries, now, todo);
        var head = tail.Head?.Index ?? 0;
        // Our newest entries are not in the generation that an operator has begun since.
        if (tail.Head?.Lineage > _head.Lineage && head <= _state.Index) StartAnew(tail.Head.Lineage, todo);
        // A restored journal may be as long as ours. Head and tail are read together, and must agree.
        if (_readOnly is null && head == _state.Index && head > 0 && tail.Head != _head)
            Distrust($"the journal's head at entry {head} differs from the one this member has read");
        // A journal that is shorter than what was seen was restored, or the read is stale (both Debian versions of etcd give stale reads).
        // Nothing is decided on it. A stale one is longer at the next read; a different one is detected at the entry that was seen.
        _short = !(tail.Head?.Position >= _seen?.Position) && _head.Position < _seen?.Position
            ? $"this member has seen entry {JournalHead.Name(_seen.Position)}, the journal ends at {JournalHead.Name(_head.Position)}: it does not extend what was seen"
            : null;
        if (head <= _state.Index && _short is null && !IsHidden) _loaded = true;
        _atEnd = head == _state.Index;
        _goneSince = head < _state.Index ? _goneSince ?? now : null;
        SettleUnknown(todo);
        // A long tail comes in batches, and a starting agent decides nothing until it has read them all.
        if (_readOnly is null && _state.Index > before && head > _state.Index) Read(todo);
    }

    /// <summary>Applies entries, up to the first invalid one.</summary>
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

    /// <summary>Decodes consecutive entries, and computes the state after each. Returns what stopped it early, if anything.</summary>
    private Halt? Follow(IReadOnlyList<RawEntry> entries, List<ReadEntry> read)
    {
        var (state, head) = (_state, _head);
        var cost = 0L;
        foreach (var raw in entries)
        {
            if (cost > MaxBatchCost) break;
            if (raw.Index <= state.Index) continue;
            if (raw.Index != state.Index + 1) return new($"entry {state.Index + 1} is missing before {raw.Index}");
            try
            {
                var entry = Signatures.Checked(state, JournalCodec.Decode(raw.Bytes.Span), raw.Bytes.Span, _view.Keys);
                if (entry.Previous != head.Hash && entry.Lineage > head.Lineage) return new("", Line: entry.Lineage);
                if (entry.Previous != head.Hash || entry.Index != raw.Index)
                    return new($"entry {raw.Index} does not follow entry {state.Index}");
                if (entry.Events.Any(e => e is JournalRestored) ? entry.Lineage <= head.Lineage : entry.Lineage != head.Lineage)
                    return new($"entry {raw.Index} belongs to generation {entry.Lineage} instead of {head.Lineage}");
                var after = state.Evolve(entry);
                cost += JournalGrowth.ReplayCost(state, after, raw.Bytes.Length);
                (state, head) = (after, new(entry.Lineage, entry.Index, JournalCodec.Hash(raw.Bytes.Span)));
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
    /// How many of these entries lead to the same states here as on their writers. Only the newest is checked, because hashing the whole
    /// state for each entry would slow an agent's start. If it differs, a binary search finds an entry at which the states diverge.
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

    /// <summary>
    /// After a lost race or an unknown outcome, the entry is found by its ID, dropped because the head has moved, or resent unchanged.
    /// </summary>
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
        // The head is known to have moved, so the read is just stale. If that lasts, the head has gone back and forward again, and
        // resending is as safe as after no response.
        if (p.Lost && _view.Now - p.Sent < _state.Config.Timers.Reread) return;
        // A full etcd refuses at once. Resending at that rate would cause hundreds of writes a second on every disk.
        if (_view.Full && _view.Now - p.Sent < _state.Config.Timers.Pulse) return;
        _pending = isWritten
            ? p with { Unknown = false, Lost = false, Repeats = p.Repeats + 1 }
            : p with { Unknown = false, Lost = false, Sent = _view.Now };
        // The timestamps of the first attempt are kept, because that attempt may have committed.
        todo.Add(new SendAppend(p.Expected, p.Next, p.Bytes, []));
    }

    /// <summary>
    /// Whether its own permission is in the journal but unacknowledged, and so not yet an order (rule 2). If a disk is slower than the
    /// timeout, the same entry is resent, because a new one would be no faster.
    /// </summary>
    private static bool IsAwaited(Pending p) => p is { Found: true, Repeats: < MostRepeats } && p.Entry.Events.Any(Orders.IsPermission);

    /// <summary>
    /// Applies an entry. <paramref name="worked"/> is the resulting state, if that was already computed from the current one and matches
    /// the writer's.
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
        if (!NoteSignature(entry, next))
        {
            Distrust($"entry {entry.Index} names a key that is not the hosts'", AlarmKind.NotSigned);
            return;
        }
        var before = _state;
        if (!Stand(next, new JournalHead(entry.Lineage, entry.Index, JournalCodec.Hash(bytes.Span)), now)) return;
        if (_pending is { } p && p.Entry.Id == entry.Id) _pending = p with { Found = true };
        foreach (var e in entry.Events.OfType<HostJoined>())
        {
            // The view of the host is about its previous boot.
            Know(_view.Peers.Remove(e.Host), now);
            if (e.Host == _view.Self && IsOwn(entry)) _view = _view with { CameUp = now };
        }
        foreach (var e in entry.Events.OfType<PowerOnEnded>()) _view = _view with { OnWithoutQuorum = _view.OnWithoutQuorum.Remove(e.Host) };
        Yield(before);
        _view = _view with { Growth = _view.Growth.After(before, _state, bytes.Length) with { Generation = _head.Lineage } };
        if (_state.Checkpoint != before.Checkpoint && IsOwn(entry)) todo.Add(new StoreCheckpoint(_head, _state));
        todo.Add(new EntryLearned(entry, entry.Who == _view.Self) { Bytes = bytes.Length });
        if (!IsHidden) todo.Add(new StateChanged(_state, _head));
    }

    private bool IsOwn(JournalEntry entry) => entry.Id.StartsWith(_idPrefix, StringComparison.Ordinal);

    /// <summary>Moves to the state after an entry; false = the journal is not the one that this member has seen.</summary>
    private bool Stand(ClusterState next, JournalHead head, Instant now)
    {
        // Failure detectors start with the first configuration, which names the peers. Nobody was listened to before.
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

    /// <summary>Names a member with a newer version, which explains an unreadable entry, and says what to do.</summary>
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

    /// <summary>Restarts the agent, because its permissions are from a lost generation and must all end (rule 18).</summary>
    private void StartAnew(long lineage, List<QuorumEffect> todo)
    {
        if (_readOnly is not null) return;
        Distrust(
            $"the journal was restored from a backup and generation {lineage} has begun: this agent restarts", AlarmKind.JournalPutBack);
        todo.Add(new StartAgentAnew(_readOnly!));
    }

    /// <summary>
    /// The journal was restored, so that this member cannot append and will be read-only after a restart; or its reads are stale.
    /// </summary>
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

    /// <summary>A problem that stops the reading.</summary>
    /// <param name="Why">Text for the operator.</param>
    /// <param name="Newer">A newer version may have written it.</param>
    /// <param name="Line">The newer generation that begins there.</param>
    private sealed record Halt(string Why, bool Newer = false, long? Line = null);
}
