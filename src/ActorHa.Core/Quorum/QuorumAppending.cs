using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Writes decisions to the journal, one entry at a time, and handles the outcome of each write.</summary>
public sealed partial class DecisionEngine
{
    private const int AppendsPerSecond = 40;
    private const int OwnEntriesKept = 2048;

    /// <summary>The entry that is in flight, or whose outcome is not known yet.</summary>
    private Pending? _pending;

    /// <summary>The number of entries that this process has made, and the prefix of their IDs, by which it recognises them.</summary>
    private long _entries;
    private readonly string _idPrefix;

    /// <summary>Entries made since this second began.</summary>
    private int _inSecond;
    private Instant _second;

    private void Append(Decision d, CommandReceived? command, Instant now, DateTimeOffset wall, List<QuorumEffect> todo)
    {
        // A rule whose entry does not change its own condition would fill the journal, so appends are rate-limited, with an alarm.
        if (now - _second > TimeSpan.FromSeconds(1)) (_second, _inSecond) = (now, 0);
        if (++_inSecond > AppendsPerSecond)
        {
            var loud = $"{AppendsPerSecond} entries in a second: rule \"{d.Rule}\" waits";
            Refuse([new(_view.Self.Value, loud, AlarmKind.ManyEntries)], todo);
            if (command is not null) Requeue(command, todo);
            return;
        }
        d = d with { Events = ConfigPatch.Shorten(_state, d.Events) };
        var index = _state.Index + 1;
        var after = _state.Evolve(d.Events, index);
        var lineage = d.Events.Any(e => e is JournalRestored) ? NextLine() : _head.Lineage;
        var because = Readers.Because(PlainText.Short(d.Because, InputSanitizer.MostSentence), _state, after);
        var entry = new JournalEntry(
            lineage, index, _idPrefix + ++_entries, _view.Self, wall,
            d.Rule, because, InputSanitizer.Plain(d.Evidence), _head.Hash, JournalCodec.Hash(after), d.Events);
        if (Invariants.Breach(_state, entry, after) is { } breach)
            throw new InvariantException($"rule \"{d.Rule}\" would break an invariant: {breach} ({d.Because})");
        (entry, var bytes) = Signatures.Sign(_state, entry, _view.Keys);
        if (bytes.Length > JournalCodec.MostBytes)
        {
            var large = $"an entry of {bytes.Length} bytes: the journal's limit is {JournalCodec.MostBytes}";
            if (command is null) Refuse([new(_view.Self.Value, $"rule \"{d.Rule}\" makes {large}", AlarmKind.EntryTooLarge)], todo);
            else todo.Add(new AnswerCommand(command.Ticket, false, $"this makes {large}", 0));
            return;
        }
        var next = new JournalHead(lineage, index, JournalCodec.Hash(bytes));
        var stamps = d.Events.OfType<FenceSwitching>().Select(e => e.Host).ToImmutableArray();
        _pending = new Pending(entry, bytes, _state, after, _head, next, stamps, command, now, now, false, false, false);
        todo.Add(new SendAppend(_head, next, bytes, stamps));
    }

    private void Settle(AppendSettled a, Instant now, List<QuorumEffect> todo)
    {
        if (_pending is not { } p) return;
        switch (a.Fate)
        {
            case AppendFate.Committed:
                _pending = null;
                _majority.Took(p.Sent);
                // Entries of two generations may have the same index. One committed in a lost generation is no permission in this one.
                if (p.Found || p.Entry.Index > _state.Index) Permit(p.Entry.Index, now);
                if (p.Entry.Index == _state.Index + 1)
                    Fold(p.Entry, p.Bytes, now, todo, ReferenceEquals(p.Before, _state) ? p.After : null);
                if (_readOnly is null && p.Entry.Index <= _state.Index) _feed = _feed.Appended(p.FirstSent);
                Answer(p, true, todo);
                break;
            case AppendFate.Conflict:
                // The loser reads and decides again, and usually finds nothing left to do. The winner may be its own entry, from an
                // unanswered attempt, so it looks for that before it decides a command again.
                _pending = p with { Lost = true };
                Read(todo);
                break;
            case AppendFate.Unknown:
                if (a.Full) _view = _view with { Full = true };
                _pending = p with { Unknown = true };
                Read(todo);
                break;
        }
    }

    private void Permit(long index, Instant now)
    {
        _view = _view with { OwnEntries = Trim(_view.OwnEntries).Add(index) };
        if (MustListen(now)) _view = _view with { DeafEntries = Trim(_view.DeafEntries).Add(index) };
    }

    /// <summary>Links have just healed, or this agent has just woken: nobody could report yet that a fence's target is alive.</summary>
    private bool MustListen(Instant now) =>
        !_view.HasHeardFor(_state.Config.Timers.SuspectAfter, now) || _view.IsLate(_state.Config.Timers, now);

    private static ImmutableSortedSet<long> Trim(ImmutableSortedSet<long> own) =>
        own.Count < OwnEntriesKept ? own : [.. own.Skip(OwnEntriesKept / 2)];

    private sealed record Pending(
        JournalEntry Entry,
        ReadOnlyMemory<byte> Bytes,
        ClusterState Before,
        ClusterState After,
        JournalHead Expected,
        JournalHead Next,
        ImmutableArray<MemberName> Stamps,
        CommandReceived? Command,
        Instant Sent,
        Instant FirstSent,
        bool Unknown,
        bool Lost,
        bool Found)
    {
        /// <summary>How often it was resent, although it is in the journal, to get an acknowledgement.</summary>
        public int Repeats { get; init; }
    }
}
