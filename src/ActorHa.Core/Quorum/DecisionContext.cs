using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// What the parts of a <see cref="DecisionEngine"/> share: the member's view, and the time and effects of the current run.
/// </summary>
internal sealed class DecisionContext(View view)
{
    private List<QuorumEffect> _effects = [];

    /// <summary>What this member knows beyond the journal.</summary>
    public View View { get; set; } = view;

    /// <summary>The time of the current run. The view's own time is that of the previous run until the message has been handled.</summary>
    public Instant Now { get; private set; }

    /// <summary>The refusals that were last published.</summary>
    public ImmutableArray<Refusal> Refusals { get; private set; } = [];

    /// <summary>Returns the list that collects the effects of this run.</summary>
    public IReadOnlyList<QuorumEffect> BeginRun(Instant now)
    {
        Now = now;
        _effects = [];
        return _effects;
    }

    public void Emit(QuorumEffect effect) => _effects.Add(effect);

    public void EmitFirst(QuorumEffect effect) => _effects.Insert(0, effect);

    /// <summary>Replaces all refusals by one about this member.</summary>
    public void Refuse(string because, AlarmKind? alarm = null) => SetRefusals([new(View.Self.Value, because, alarm)]);

    public void SetRefusals(ImmutableArray<Refusal> refusals)
    {
        if (refusals.SequenceEqual(Refusals)) return;
        Refusals = refusals;
        Emit(new RefusalsChanged(refusals));
    }

    /// <summary>Links have just healed, or this agent has just woken: nobody could report yet that a fence's target is alive.</summary>
    public bool MustListen(Timers timers) => !View.HasHeardFor(timers.SuspectAfter, Now) || View.IsLate(timers, Now);
}
