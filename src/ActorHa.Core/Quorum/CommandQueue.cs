namespace ActorHa.Core;

/// <summary>
/// Decides commands one at a time, and answers those that lead to no entry. Operators' entries come in short bursts, at most twenty in a
/// second. Without the pauses, another member would lose every race for the journal's head, and could not record its failover.
/// </summary>
internal sealed class CommandQueue(DecisionContext context, AppliedJournal journal, JournalReader reader)
{
    private const int MaxWaiting = 64;
    private const int BurstLength = 4;
    private static readonly TimeSpan PauseAfterBurst = TimeSpan.FromMilliseconds(200);

    /// <summary>The commands that wait for their turn, oldest first.</summary>
    private readonly List<CommandReceived> _waiting = [];

    /// <summary>How many operators' commands have led to an entry since the last pause.</summary>
    private int _burst;

    /// <summary>When the queue first had its turn again after the last of those; null until then.</summary>
    private Instant? _pauseBegan;

    /// <summary>A waiting <c>journal accept</c>. It is kept apart, because the others are refused while the member is read-only.</summary>
    private CommandReceived? _journalAccept;

    private View View => context.View;

    public void Add(CommandReceived command)
    {
        if (command.Command is AcceptJournal) KeepJournalAccept(command);
        else if (_waiting.Count(other => IsClaim(other) == IsClaim(command)) >= MaxWaiting)
            Refuse(command, "too many commands are waiting");
        else _waiting.Add(command);
    }

    /// <summary>Has a command whose entry was not written decided again, before all others.</summary>
    public void PutBack(CommandReceived command)
    {
        if (command.Command is AcceptJournal) KeepJournalAccept(command);
        else _waiting.Insert(0, command);
    }

    public void Refuse(CommandReceived command, string why) => context.Emit(new AnswerCommand(command.Ticket, false, why, 0));

    /// <summary>Refuses all waiting commands for a reason that may not hold on another member.</summary>
    public void RefuseAll(string why)
    {
        foreach (var command in _waiting) context.Emit(new AnswerCommand(command.Ticket, false, why, 0) { Elsewhere = true });
        _waiting.Clear();
    }

    /// <summary>Answers commands until one has something to record, and returns that one.</summary>
    public (Decision Decision, CommandReceived Command)? TakeNext()
    {
        if (!View.Quorate) PowerOnByPolicy();
        _pauseBegan ??= View.Now;
        if (View.Now - _pauseBegan >= PauseAfterBurst) _burst = 0;

        while (NextInTurn() is { } command)
        {
            _waiting.Remove(command);
            if (!View.Quorate && command.Command is PowerHost { On: true } powerOn)
            {
                context.Emit(PowerOnWithoutQuorum(command.Ticket, powerOn));
                continue;
            }

            if (command.Command is RequestStart) context.View = View with { StartRequestedAt = View.Now };
            var decision = CommandDecider.Decide(journal.State, View, command.Command);
            if (decision.Acts)
            {
                if (!IsClaim(command)) CountTowardsBurst();
                return (decision, command);
            }

            context.Emit(new AnswerCommand(command.Ticket, decision.IsAlreadySo, decision.Because, 0)
            {
                Elsewhere = decision.IsForAnotherMember,
                IsTemporary = decision.IsTemporary,
                NeedsRestart = decision.NeedsRestart,
            });
        }
        return null;
    }

    /// <summary>Decides <c>journal accept</c>: the only decision on a journal that is shorter than what this member has seen.</summary>
    public (Decision Decision, CommandReceived Command)? TakeJournalAccept()
    {
        if (_journalAccept is not { } command) return null;
        _journalAccept = null;
        return (DecideJournalAccept((AcceptJournal)command.Command), command);
    }

    /// <summary>A claim of disks is a step of a start, and so of a failover. It waits for no other command, and for no pause.</summary>
    private static bool IsClaim(CommandReceived command) => command.Command is ClaimDisks or ClaimReplica;

    private CommandReceived? NextInTurn() => _waiting.Find(IsClaim) ?? (_burst < BurstLength ? _waiting.FirstOrDefault() : null);

    private void CountTowardsBurst()
    {
        _burst++;
        _pauseBegan = null;
    }

    private void KeepJournalAccept(CommandReceived command)
    {
        if (_journalAccept is { } older) Refuse(older, "the same command was given again");
        _journalAccept = command;
    }

    private Decision DecideJournalAccept(AcceptJournal command)
    {
        if (WhyNotAccept() is { } why) return Decision.Refused(why);
        var decision = RestoreRules.Accept(journal.State, View, command);
        if (decision.Acts && Signatures.WhyNot(journal.State, View, decision.Events) is { } unsigned) return Decision.Refused(unsigned);
        return decision;
    }

    /// <summary>Why this member cannot accept the journal now; null when it can.</summary>
    private string? WhyNotAccept()
    {
        if ((journal.WhySuperseded ?? journal.WhyDistrusted) is { } distrusted) return distrusted;
        if (!View.Quorate) return "not quorate: nothing can be recorded";

        // The new entry would follow entries that only this member has read.
        if (reader.HasLostEntries)
            return $"{View.Self} has read more than the journal holds: restart its agent first, or run the command on another member";
        return reader.IsAtEnd ? null : "the journal has not been read to its end yet";
    }

    private void PowerOnByPolicy()
    {
        if (journal.State.IsObserving) return;
        foreach (var host in PowerRules.AgainWithoutQuorum(journal.State, View)) OrderUnrecordedPowerOn(host, PowerOnOrder.ByPolicy);
    }

    /// <summary>The only command that needs no quorum, because a host that ActorHa powered off may be the missing vote.</summary>
    private AnswerCommand PowerOnWithoutQuorum(long ticket, PowerHost command)
    {
        if (journal.State.IsObserving) return new(ticket, false, ModeCommands.OnlyObserves, 0);
        if (PowerRules.WhyNotWithoutQuorum(journal.State, View, command.Host) is { } why)
            return new(ticket, false, why, 0) { Elsewhere = true };

        OrderUnrecordedPowerOn(command.Host, command.Operator);
        return new(ticket, true, $"{command.Host} is powered on without quorum; this is recorded when quorum returns", 0);
    }

    private void OrderUnrecordedPowerOn(MemberName host, string who)
    {
        var previousNumber = View.OnWithoutQuorum.GetValueOrDefault(host)?.Number ?? 0;
        var order = new UnrecordedOn(who, previousNumber - 1);
        context.View = View with { OnWithoutQuorum = View.OnWithoutQuorum.SetItem(host, order) };
    }
}
