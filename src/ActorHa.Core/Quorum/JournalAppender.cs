using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Writes decisions to the journal. At most one entry is pending, and it stays pending until it is known to be in the journal or to have
/// lost its place to another. Only an acknowledged entry permits an action (rule 2).
/// </summary>
internal sealed class JournalAppender(
    DecisionContext context,
    AppliedJournal journal,
    JournalReader reader,
    CommandQueue commands,
    Majority majority,
    WatchdogOrderPublisher watchdog)
{
    private const int MaxOwnEntries = 2048;

    /// <summary>How often a permission that is in the journal is resent for an acknowledgement, before it is decided again.</summary>
    private const int MaxRepeats = 5;

    private PendingAppend? _pending;

    /// <summary>The number of entries that this agent process has made. It is part of their IDs.</summary>
    private long _entryCount;

    public bool IsIdle => _pending is null;

    public bool IsOutcomeUnknown => _pending is { IsUnknown: true };

    public JournalEntry? PendingEntry => _pending?.Entry;

    private View View => context.View;

    public void Append(Decision decision, CommandReceived? command)
    {
        var before = journal.State;
        var events = ConfigPatch.Shorten(before, decision.Events);
        var after = before.Evolve(events, before.Index + 1);
        var unsigned = MakeEntry(decision with { Events = events }, after);
        if (Invariants.Breach(before, unsigned, after) is { } breach)
            throw new InvariantException($"rule \"{decision.Rule}\" would break an invariant: {breach} ({decision.Because})");

        var (entry, bytes) = Signatures.Sign(before, unsigned, View.Keys);
        if (bytes.Length > JournalCodec.MaxBytes)
        {
            RefuseTooLarge(decision, command, bytes.Length);
            return;
        }

        var next = new JournalHead(entry.Lineage, entry.Index, JournalCodec.Hash(bytes));
        var hostsToPowerOff = events.OfType<FenceSwitching>().Select(e => e.Host);
        var request = new SendAppend(journal.Head, next, bytes, Stamps: [.. hostsToPowerOff]);
        _pending = new PendingAppend(entry, request, before, after, command, FirstSent: context.Now, Sent: context.Now);
        journal.Expect(entry);
        context.Emit(request);
    }

    public void OnSettled(AppendSettled outcome)
    {
        if (_pending is not { } pending) return;
        switch (outcome.Fate)
        {
            case AppendFate.Committed:
                OnCommitted(pending);
                break;
            case AppendFate.Conflict:
                // The loser reads and decides again, and usually finds nothing left to do. The winner may be its own entry, from an
                // unanswered attempt, so it looks for that before it decides a command again.
                _pending = pending with { HasConflict = true };
                reader.RequestRead();
                break;
            case AppendFate.Unknown:
                if (outcome.Full) context.View = View with { Full = true };
                _pending = pending with { IsUnknown = true };
                reader.RequestRead();
                break;
        }
    }

    /// <summary>
    /// Runs after each read. An entry with a conflict or an unknown outcome is found by its ID, dropped because another entry has its
    /// index, or resent unchanged.
    /// </summary>
    public void SettleUnknown()
    {
        if (_pending is not { IsInFlight: false } pending) return;
        var isIndexTaken = journal.State.Index >= pending.Entry.Index;
        if (isIndexTaken && !NeedsAcknowledgement(pending))
        {
            _pending = null;
            if (journal.HasExpectedEntry) AnswerAccepted(pending);
            else if (pending.Command is { } command) commands.PutBack(command);
            return;
        }

        // After a conflict the head is known to have moved, so the read is just stale. If that lasts, the head has gone back and forward
        // again, and resending is as safe as after no response.
        var sinceSent = View.Now - pending.Sent;
        if (pending.HasConflict && sinceSent < journal.Timers.Reread) return;

        // A full etcd refuses at once. Resending at that rate would cause hundreds of writes a second on every disk.
        if (View.Full && sinceSent < journal.Timers.Pulse) return;

        var resent = pending with { IsUnknown = false, HasConflict = false };
        _pending = isIndexTaken ? resent with { Repeats = pending.Repeats + 1 } : resent with { Sent = View.Now };

        // The fence devices' timestamps of the first attempt are kept, because that attempt may have committed.
        context.Emit(pending.Request with { Stamps = [] });
    }

    private JournalEntry MakeEntry(Decision decision, ClusterState after)
    {
        var isRestore = decision.Events.Any(e => e is JournalRestored);
        var because = PlainText.Short(decision.Because, InputSanitizer.MaxSentence);
        _entryCount++;
        return new JournalEntry(
            isRestore ? NextGeneration() : journal.Head.Lineage,
            journal.State.Index + 1,
            journal.OwnIdPrefix + _entryCount,
            View.Self,
            View.Wall,
            decision.Rule,
            Readers.Because(because, journal.State, after, context.View.OldestVersion),
            InputSanitizer.Plain(decision.Evidence),
            journal.Head.Hash,
            JournalCodec.Hash(after),
            decision.Events);
    }

    /// <summary>A generation above all known ones, because the restored backup may be from an earlier one than the lost journal.</summary>
    private long NextGeneration()
    {
        var positions = View.Peers.Values.Select(peer => peer.JournalPosition).Append(journal.Newest);
        return JournalHead.GenerationOf(positions.Max()) + 1;
    }

    private void RefuseTooLarge(Decision decision, CommandReceived? command, int bytes)
    {
        var large = $"an entry of {bytes} bytes: the journal's limit is {JournalCodec.MaxBytes}";
        if (command is null) context.Refuse($"rule \"{decision.Rule}\" makes {large}", AlarmKind.EntryTooLarge);
        else commands.Refuse(command, $"this makes {large}");
    }

    private void OnCommitted(PendingAppend pending)
    {
        _pending = null;
        majority.NoteAccepted(pending.Sent);

        // Entries of two generations may have the same index. An entry of a lost generation is no permission in this one.
        var index = pending.Entry.Index;
        if (journal.HasExpectedEntry || index > journal.State.Index) Permit(index);

        if (index == journal.State.Index + 1)
        {
            var knownResult = ReferenceEquals(pending.Before, journal.State) ? pending.After : null;
            journal.Apply(pending.Entry, pending.Request.Bytes, knownResult);
        }

        if (journal.IsTrusted && index <= journal.State.Index) watchdog.OnAppendCommitted(pending.FirstSent);
        AnswerAccepted(pending);
    }

    private void Permit(long index)
    {
        context.View = View with { OwnEntries = Trim(View.OwnEntries).Add(index) };
        if (context.MustListen(journal.Timers)) context.View = View with { DeafEntries = Trim(View.DeafEntries).Add(index) };
    }

    private static ImmutableSortedSet<long> Trim(ImmutableSortedSet<long> indexes) =>
        indexes.Count < MaxOwnEntries ? indexes : [.. indexes.Skip(MaxOwnEntries / 2)];

    /// <summary>
    /// Whether this member's permission is in the journal but unacknowledged, and so not yet an order (rule 2). If a disk is slower than
    /// the timeout, the same entry is resent, because a new one would be no faster.
    /// </summary>
    private bool NeedsAcknowledgement(PendingAppend pending) =>
        journal.HasExpectedEntry
        && pending.Repeats < MaxRepeats
        && pending.Entry.Events.Any(Orders.IsPermission);

    private void AnswerAccepted(PendingAppend pending)
    {
        if (pending.Command is { } command)
            context.Emit(new AnswerCommand(command.Ticket, true, pending.Entry.Because, pending.Entry.Index));
    }

    private sealed record PendingAppend(
        JournalEntry Entry,
        SendAppend Request,
        ClusterState Before,
        ClusterState After,
        CommandReceived? Command,
        Instant FirstSent,
        Instant Sent)
    {
        /// <summary>The last attempt got no answer, so it may or may not have committed.</summary>
        public bool IsUnknown { get; init; }

        /// <summary>The last attempt found that the journal's head had moved.</summary>
        public bool HasConflict { get; init; }

        /// <summary>How often the entry was resent, although it is in the journal, to get an acknowledgement.</summary>
        public int Repeats { get; init; }

        public bool IsInFlight => !IsUnknown && !HasConflict;
    }
}
