namespace ActorHa.Core;

/// <summary>Decides and answers operators' commands, one at a time.</summary>
public sealed partial class DecisionEngine
{
    /// <summary>Commands that wait for their turn.</summary>
    private readonly Queue<CommandReceived> _commands = new();

    /// <summary>
    /// A waiting <c>journal accept</c>. It is not in the queue, whose commands are refused while the member is read-only.
    /// </summary>
    private CommandReceived? _accept;

    private (Decision Decision, CommandReceived Command)? NextCommand(List<QuorumEffect> todo)
    {
        if (!_view.Quorate && _loaded && !_state.IsObserving)
            foreach (var host in PowerRules.AgainWithoutQuorum(_state, _view)) OnUnrecorded(host, "policy");
        while (_commands.TryDequeue(out var c))
        {
            if (!_view.Quorate && c.Command is PowerHost { On: true } on) { todo.Add(OnWithoutQuorum(c.Ticket, on)); continue; }
            if (c.Command is RequestStart) _view = _view with { StartRequestedAt = _view.Now };
            var decision = CommandDecider.Decide(_state, _view, c.Command);
            if (decision.Acts) return (decision, c);
            todo.Add(new AnswerCommand(c.Ticket, decision.IsAlreadySo, decision.Because, 0)
            {
                Elsewhere = decision.IsForAnotherMember,
                IsTemporary = decision.IsTemporary,
            });
        }
        return null;
    }

    /// <summary>The only command that needs no quorum, because a host that ActorHa powered off may be the missing vote.</summary>
    private AnswerCommand OnWithoutQuorum(long ticket, PowerHost on)
    {
        if (_state.IsObserving) return new(ticket, false, ModeCommands.OnlyObserves, 0);
        if (PowerRules.WhyNotWithoutQuorum(_state, _view, on.Host) is { } why) return new(ticket, false, why, 0) { Elsewhere = true };
        OnUnrecorded(on.Host, on.Operator);
        return new(ticket, true, $"{on.Host} is powered on without quorum; this is recorded when quorum returns", 0);
    }

    private void OnUnrecorded(MemberName host, string who) => _view = _view with
    {
        OnWithoutQuorum = _view.OnWithoutQuorum.SetItem(host, new UnrecordedOn(who, (_view.OnWithoutQuorum.GetValueOrDefault(host)?.Number ?? 0) - 1)),
    };

    /// <summary>Decides <c>journal accept</c>: the only decision on a journal that is shorter than what this member has seen.</summary>
    private (Decision Decision, CommandReceived Command)? Accept()
    {
        if (_accept is not { } c || _pending is not null) return null;
        _accept = null;
        var decision = WhyNotAccept() is { } why ? Decision.Refused(why) : RestoreRules.Accept(_state, _view, (AcceptJournal)c.Command);
        if (decision.Acts && Signatures.WhyNot(_state, _view, decision.Events) is { } unsigned) decision = Decision.Refused(unsigned);
        return (decision, c);
    }

    /// <summary>Why this member cannot accept the journal now; null when it can.</summary>
    private string? WhyNotAccept()
    {
        if ((Superseded ?? _readOnly) is { } distrusted) return distrusted;
        if (!_view.Quorate) return "not quorate: nothing can be recorded";
        // It would be appended after entries that only this member has read.
        if (_goneSince is not null)
            return $"{_view.Self} has read more than the journal holds: restart its agent first, or run the command on another member";
        return _atEnd ? null : "the journal has not been read to its end yet";
    }

    /// <summary>
    /// A generation above all known ones, because the restored backup may be from an earlier generation than the lost one.
    /// </summary>
    private long NextLine() => JournalHead.LineOf(_view.Peers.Values.Select(p => p.JournalPosition).Append(Newest).Max()) + 1;

    private void AppendOrAnswer((Decision Decision, CommandReceived Command) c, Instant now, DateTimeOffset wall, List<QuorumEffect> todo)
    {
        if (c.Decision.Acts) Append(c.Decision, c.Command, now, wall, todo);
        else todo.Add(new AnswerCommand(c.Command.Ticket, false, c.Decision.Because, 0));
    }

    private static void Answer(Pending p, bool accepted, List<QuorumEffect> todo)
    {
        if (p.Command is { } c) todo.Add(new AnswerCommand(c.Ticket, accepted, p.Entry.Because, p.Entry.Index));
    }

    private void AnswerAll(string why, List<QuorumEffect> todo)
    {
        while (_commands.TryDequeue(out var c)) todo.Add(new AnswerCommand(c.Ticket, false, $"read-only: {why}", 0) { Elsewhere = true });
    }

    private void Take(CommandReceived accept, List<QuorumEffect> todo)
    {
        if (_accept is { } older) todo.Add(new AnswerCommand(older.Ticket, false, "the same command was given again", 0));
        _accept = accept;
    }

    private void Requeue(CommandReceived command, List<QuorumEffect> todo)
    {
        if (command.Command is AcceptJournal) { Take(command, todo); return; }
        var rest = _commands.ToArray();
        _commands.Clear();
        _commands.Enqueue(command);
        foreach (var c in rest) _commands.Enqueue(c);
    }
}
