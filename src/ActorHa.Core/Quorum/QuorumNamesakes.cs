namespace ActorHa.Core;

/// <summary>Two machines with one name: a copied member file is enough. Who is not the only one of its name decides nothing.</summary>
public sealed partial class DecisionEngine
{
    private readonly Dictionary<MemberName, string> _signs = [];
    private bool _yielded;

    /// <summary>
    /// Another run has recorded itself under this member's name, and this one lives: after an ordinary restart the older run is dead, and
    /// reads nothing. If each recorded itself again, the two would fill the journal. Where it is another boot, this one is over by the
    /// journal.
    /// </summary>
    private void Yield(ClusterState before)
    {
        if (before.Agents.GetValueOrDefault(_view.Self) != _view.Run || _state.Agents.GetValueOrDefault(_view.Self) == _view.Run) return;
        Distrust($"another machine is called {_view.Self}: its agent has started while this one is running", AlarmKind.TwoOfOneName);
        _yielded = true;
        if (_view.IsHost && _state.Host(_view.Self).Boot != _view.Boot) _view = _view with { Replaced = true };
    }

    /// <summary>Such a member pulses under a name that no member can have: so all the others know of it.</summary>
    private SendPulse Pulse(Instant now)
    {
        var yields = _yielded || MemberRules.OtherMachine(_state, _view) is not null;
        return new(now) { As = yields ? Namesakes.Of(_view.Self) : _view.Self };
    }

    /// <summary>What stands there says nothing while it stays the same: its agent may be long gone.</summary>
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

/// <summary>The name under which a machine pulses that is not the only one of its name.</summary>
public static class Namesakes
{
    private const char Mark = '+';

    /// <summary>That of a machine with this member's name.</summary>
    public static MemberName Of(MemberName member) => new(member.Value + Mark);

    /// <summary>The member whose name it has; null where it is the member itself.</summary>
    public static MemberName? MemberOf(MemberName key) => key.Value.EndsWith(Mark) ? new(key.Value[..^1]) : null;
}
