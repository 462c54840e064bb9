namespace ActorHa.Core;

/// <summary>Handles two machines with one name, which a copied member file can cause. The machine that yields decides nothing.</summary>
public sealed partial class DecisionEngine
{
    private readonly Dictionary<MemberName, string> _signs = [];
    private bool _yielded;

    /// <summary>
    /// Yields if another agent has recorded its start under this member's name. After an ordinary restart, the older agent would be dead
    /// and could not read that. If both kept recording their starts, they would fill the journal. If the other is a different boot, the
    /// journal now shows this one as ended.
    /// </summary>
    private void Yield(ClusterState before)
    {
        if (before.Agents.GetValueOrDefault(_view.Self) != _view.Run || _state.Agents.GetValueOrDefault(_view.Self) == _view.Run) return;
        Distrust($"another machine is called {_view.Self}: its agent has started while this one is running", AlarmKind.TwoOfOneName);
        _yielded = true;
        if (_view.IsHost && _state.Host(_view.Self).Boot != _view.Boot) _view = _view with { Replaced = true };
    }

    /// <summary>A machine that yields sends its quorum probes under a reserved name, so that all members learn of it.</summary>
    private SendPulse Pulse(Instant now)
    {
        var yields = _yielded || MemberRules.OtherMachine(_state, _view) is not null;
        return new(now) { As = yields ? Namesakes.Of(_view.Self) : _view.Self };
    }

    /// <summary>A probe key counts only when it changes, because its agent may be long gone.</summary>
    private void Meet(PulseSettled pulse, Instant now)
    {
        foreach (var (key, sign) in pulse.Pulses)
        {
            if (Namesakes.MemberOf(key) is not { } member) continue;
            if (_signs.TryGetValue(key, out var known) && known != sign)
                _view = _view with { Namesakes = _view.Namesakes.SetItem(member, now) };
            _signs[key] = sign;
        }
    }
}

/// <summary>The reserved names under which a machine with a duplicate name sends its quorum probes.</summary>
public static class Namesakes
{
    private const char Mark = '+';

    /// <summary>The reserved name for this member's name.</summary>
    public static MemberName Of(MemberName member) => new(member.Value + Mark);

    /// <summary>The member that a reserved name stands for; null for an ordinary name.</summary>
    public static MemberName? MemberOf(MemberName key) => key.Value.EndsWith(Mark) ? new(key.Value[..^1]) : null;
}
