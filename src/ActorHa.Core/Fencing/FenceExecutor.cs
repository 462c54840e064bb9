using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>An input to the fencer of one host.</summary>
public abstract record FenceMessage;

/// <summary>The order that currently follows from the journal; null = none.</summary>
public sealed record FenceOrdered(FenceOrder? Order) : FenceMessage;

/// <summary>The host's newest boot according to the journal. Readings requested before it was learned prove nothing about it.</summary>
/// <param name="Incarnation">That boot.</param>
/// <param name="Levels">The number of configured fencing levels.</param>
/// <param name="Timers">The timers in force.</param>
/// <param name="AgentLost">
/// Whether a host that responds is powered off anyway once its agent has been down for <c>agent-grace</c>. This is not part of the order,
/// so that a changed policy does not execute the order again.
/// </param>
public sealed record FenceTarget(Incarnation Incarnation, int Levels, Timers Timers, bool AgentLost) : FenceMessage
{
    /// <summary>The message for a host's fencer after the state has changed.</summary>
    public static FenceTarget Of(ClusterState s, MemberName host)
    {
        var levels = s.Config.Hosts.GetValueOrDefault(host)?.Fencing.Length ?? 0;
        return new(s.Host(host).Joined, levels, s.Config.Timers, s.Config.Policies.FenceWhenAgentLost);
    }
}

/// <summary>A reading of all plugs of the level: off only when all are off.</summary>
public sealed record PowerRead(Instant Asked, PowerReading Reading) : FenceMessage;

/// <summary>The outcome of a power command.</summary>
/// <param name="Answered">It cannot take effect later: it was acknowledged, refused, or never sent.</param>
/// <param name="Refused">The device refused it, or it was not sent.</param>
/// <param name="Detail">Text for the operator.</param>
public sealed record SetDone(bool Answered, bool Refused, string Detail) : FenceMessage;

/// <summary>How long a reading took in the newest check of the host's fencing.</summary>
public sealed record DeviceMeasured(TimeSpan RoundTrip) : FenceMessage;

/// <summary>The failure detector's view of the host.</summary>
public sealed record TargetSeen(PeerView View) : FenceMessage;

/// <summary>Time has passed.</summary>
public sealed record FenceTick : FenceMessage;

/// <summary>An effect for the fencer's actor to execute.</summary>
public abstract record FenceEffect;

/// <summary>Force the level's plugs off, with the timestamp of the <see cref="FenceSwitching"/> entry.</summary>
public sealed record SendPowerOff(int Level, long Switch) : FenceEffect;

/// <summary>Switch the level's plugs on.</summary>
public sealed record SendPowerOn(int Level) : FenceEffect;

/// <summary>Read the level's plugs.</summary>
public sealed record ReadPower(int Level) : FenceEffect;

/// <summary>Send a <see cref="FenceTick"/> after this time.</summary>
public sealed record WakeFencer(TimeSpan After) : FenceEffect;

/// <summary>Report to the decision loop.</summary>
public sealed record SayFence(FencerReport Report) : FenceEffect;

/// <summary>
/// The state machine of one host's fencer. It sends a power-off command, then needs two "off" readings: the second requested after the
/// command has ended, and at least <c>settle</c> after the first. A timeout is a failure, and unknown never counts as off. It decides
/// nothing: its orders come from the journal, and its reports are recorded there.
/// </summary>
public sealed class FenceExecutor(Timers timers, Instant started)
{
    private const int RoundsBeforeNextSet = 3;
    private const string OnlyItsAgent = "it responds, only its agent is down";

    /// <summary>
    /// A power supply shuts down within tenths of a second, so the device is polled faster for this long after a command.
    /// </summary>
    private static readonly TimeSpan Eager = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan EagerPause = TimeSpan.FromMilliseconds(50);

    // The target, as the journal and the failure detector know it.
    private Timers _timers = timers;
    private int _levels = 1;
    private bool _agentLost;
    private Incarnation _life;
    private Instant _lifeLearned = started;
    private PeerView _seen = PeerView.Unheard;

    private readonly DeviceSpeed _speed = new();

    /// <summary>The current order, and when it began.</summary>
    private FenceOrder? _order;
    private Instant _ordered;

    /// <summary>The order is finished or abandoned, so nothing more is sent; and the report on the last order that ended.</summary>
    private bool _done;
    private FencerReport? _told;

    /// <summary>An order that arrived while a command was in flight. Null can mean that the order was revoked.</summary>
    private FenceOrder? _next;
    private bool _waits;

    /// <summary>
    /// When this member was last stalled, or got an order decided while it heard nobody. It then waits for heartbeats before it sends.
    /// </summary>
    private Instant? _lateAt;

    /// <summary>The <see cref="FenceSwitching"/> entry whose commands are counted, over all levels.</summary>
    private long _switch;
    private int _sent;
    private bool _unanswered;

    /// <summary>Whether a command is in flight, and when the last one ended.</summary>
    private bool _setOut;
    private Instant _setBegan, _setEnded;

    /// <summary>Whether a reading is in flight, and when the next one is due.</summary>
    private bool _reading;
    private Instant _readAt;

    /// <summary>The first of two "off" readings.</summary>
    private (Instant Asked, Instant Ended, PowerReading Reading)? _off;

    /// <summary>
    /// Rounds of readings since the last command, when the next round begins, and after how many the command is repeated.
    /// </summary>
    private int _rounds;
    private Instant _nextRound;
    private int _untilSet = RoundsBeforeNextSet;

    /// <summary>For reports: the last answer, and how long after a command the device showed its effect.</summary>
    private string _last = "";
    private TimeSpan? _visible;

    /// <summary>When the first command of this entry ended. Any later loss of power may be its effect.</summary>
    private Instant? _firstEnded;

    /// <summary>The device has accepted the last command, but its effect has not been seen yet.</summary>
    private bool _isOnItsWay;

    /// <summary>Whether it is powering the host off with a slow device, which other questions would then keep busy.</summary>
    public bool NeedsDeviceAlone => Working && !_order!.SwitchOn && _speed.IsSlow(_timers);

    /// <summary>Processes a message, and returns the effects.</summary>
    /// <param name="message">The message.</param>
    /// <param name="now">This member's clock.</param>
    /// <param name="waited">How long the message waited in the mailbox.</param>
    /// <param name="newest">
    /// The failure detector's current view of the target. A sign of life that is still queued behind an order must count before the command
    /// is sent. Null = use only the views received as messages.
    /// </param>
    public IReadOnlyList<FenceEffect> Receive(FenceMessage message, Instant now, TimeSpan waited = default, PeerView? newest = null)
    {
        var todo = new List<FenceEffect>();
        if (waited > View.TooLate) _lateAt = now;
        if (newest is not null && newest != _seen)
        {
            _seen = newest;
            if (message is not TargetSeen) Seen(now, todo);
        }
        switch (message)
        {
            case FenceTarget t:
                (_levels, _timers, _agentLost) = (Math.Max(1, t.Levels), t.Timers, t.AgentLost);
                if (t.Incarnation != _life) (_life, _lifeLearned, _off) = (t.Incarnation, now, null);
                break;
            case DeviceMeasured m:
                _speed.Checked(m.RoundTrip);
                break;
            case FenceOrdered o:
                Order(o.Order, now, todo);
                break;
            case TargetSeen t:
                _seen = newest ?? t.View;
                Seen(now, todo);
                break;
            case SetDone d:
                _setOut = false;
                _setEnded = now;
                _unanswered |= !d.Answered;
                _firstEnded ??= now;
                _isOnItsWay = d is { Answered: true, Refused: false };
                _last = d.Detail;
                if (_waits)
                {
                    _waits = false;
                    var before = todo.Count;
                    Order(_next, now, todo);
                    if (todo.Count > before || !Working) break;
                }
                if (!Working) break;
                // A command that the device refuses (its timestamp has expired) needs a new FenceSwitching entry with a new timestamp.
                if (d.Refused && !_order!.SwitchOn) { StandDown(todo, $"the device refused: {d.Detail}"); break; }
                if (d.Answered && _sent == 1) Progress(now - _setBegan, now, todo);
                Read(now, todo);
                break;
            case PowerRead r:
                _reading = false;
                Reading(r, now, todo);
                break;
            case FenceTick:
                if (!Working || _setOut || _reading) break;
                if (now >= _readAt) Read(now, todo);
                // Without this, a timer that fires early would be the last one.
                else todo.Add(new WakeFencer(_readAt - now));
                break;
        }
        return todo;
    }

    private bool Working => _order is not null && !_done;

    private int Level => _order is null ? 0 : _order.Level % _levels;

    private void Order(FenceOrder? order, Instant now, List<FenceEffect> todo)
    {
        // The effect of a command in flight is unknown until it ends, so the new order waits for that.
        if (_setOut) { (_next, _waits) = (order, true); return; }
        if (order == _order) return;
        if (Working && order?.Switch != _order!.Switch) StandDown(todo, "the command no longer applies");
        // Only for a new order, not for the next level of the current one.
        if (order is { Listen: true } && order.Switch != _order?.Switch) _lateAt = now;
        _order = order;
        if (order is null) return;
        // An order is revoked while there is no quorum, and may return before its end is recorded. Nobody would know of a command sent
        // after "all were answered" (rule 15), so continuing needs a new entry.
        if (!order.SwitchOn && _told is { } told && (told.Switch, told.Level) == (order.Switch, order.Level)) { Tell(todo, told); return; }
        Begin(order, now);
        if (_seen.Verdict is Verdict.Alive && order is { StandDown: true, SwitchOn: false })
            StandDown(todo, "it is seen alive before the first power-off command");
        else if (Spares(now)) StandDown(todo, OnlyItsAgent);
        else if (Listens(now))
        {
            // One round is enough: the command is sent as soon as the wait for heartbeats is over.
            _untilSet = 1;
            Later(_timers.Settle, now, todo);
        }
        else Set(now, todo);
    }

    /// <summary>Begins an order, or its next level.</summary>
    private void Begin(FenceOrder order, Instant now)
    {
        _ordered = now;
        _done = false;
        _rounds = 0;
        _nextRound = now;
        _untilSet = RoundsBeforeNextSet;
        var goesOn = order.Switch == _switch;
        if (goesOn)
        {
            // Commands of the previous level still count, but its readings were about other plugs.
            _off = null;
            return;
        }
        _switch = order.Switch;
        _sent = 0;
        _unanswered = false;
        _visible = null;
        _firstEnded = null;
        _isOnItsWay = false;
    }

    /// <summary>The order has come a step further, by a call that took so long. A fast device is done before anybody takes over.</summary>
    private void Progress(TimeSpan took, Instant now, List<FenceEffect> todo)
    {
        _speed.Answered(took);
        if (!NeedsDeviceAlone) return;
        var call = _speed.Call(_timers);
        var report = new FencerReport(
            _order!.Switch, _order.Level, FencerOutcome.Working, _sent, false, null, $"its device takes {Spans.Of(call)} for a call");
        todo.Add(new SayFence(report with { NextStepBy = now + (call * 2) }));
    }

    private void Set(Instant now, List<FenceEffect> todo)
    {
        (_setOut, _setBegan) = (true, now);
        if (++_sent == 1) Progress(TimeSpan.Zero, now, todo);
        todo.Add(_order!.SwitchOn ? new SendPowerOn(Level) : new SendPowerOff(Level, _order.Switch));
    }

    private void Read(Instant now, List<FenceEffect> todo)
    {
        if (_reading || _setOut) return;
        // The second reading is requested no sooner than settle after the first.
        var due = _off is { } first ? first.Ended + _timers.Settle : now;
        if (now < due) { Later(due - now, now, todo); return; }
        _reading = true;
        todo.Add(new ReadPower(Level));
    }

    private void Reading(PowerRead r, Instant now, List<FenceEffect> todo)
    {
        _last = $"{r.Reading.Power} ({r.Reading.Detail})";
        var off = r.Reading.Power == Power.Off && r.Asked >= _lifeLearned && !(_seen.HeardAt >= r.Asked);
        if (!Working)
        {
            // The failure detector requested this reading during a silence. It can be the first of two if it is newer than the host's join.
            _off = off ? Keep(r, now) : null;
            return;
        }
        if (_setOut) return;
        if (_order!.SwitchOn)
        {
            if (r.Reading.Power == Power.On) Say(todo, FencerOutcome.Proven, "reads on");
            else Again(now, todo);
            return;
        }
        // No reading is proof before the first command, because anybody could be powering the host on.
        if (!off || _sent == 0) { _off = off ? Keep(r, now) : null; Again(now, todo); return; }
        if (_off is { } first && first.Reading.Source == r.Reading.Source && r.Asked >= first.Ended + _timers.Settle && r.Asked >= _setEnded)
        {
            Tell(todo, new FencerReport(
                _order.Switch,
                _order.Level,
                FencerOutcome.Proven,
                _sent,
                !_unanswered,
                Proof(first.Reading, r.Reading, first.Ended, now),
                _last)
            {
                StrikesFor = StrikesFor,
            });
            return;
        }
        if (_sent > 0 && r.Asked - _firstEnded is { Ticks: >= 0 } visible) _visible ??= visible;
        _isOnItsWay = false;
        if (_off is null) Progress(now - r.Asked, now, todo);
        _off = Keep(r, now);
        Read(now, todo);
    }

    /// <summary>If several commands were sent, each may take as long as the first.</summary>
    private TimeSpan StrikesFor => _sent > 1 ? _visible.GetValueOrDefault() : TimeSpan.Zero;

    private (Instant, Instant, PowerReading) Keep(PowerRead r, Instant now) =>
        _off is { } first && first.Reading.Source == r.Reading.Source ? first : (r.Asked, now, r.Reading);

    private Proof Proof(PowerReading first, PowerReading second, Instant firstAt, Instant now) => new(Core.Proof.Device,
        [
            $"request {_order!.Request}, power-off entry {_order.Switch}, {_sent} power command(s)",
            $"off: {first.Detail} [{first.Source}]",
            $"off again after {(now - firstAt).TotalMilliseconds:0} ms: {second.Detail} [{second.Source}]",
        ],
        _visible);

    private void Again(Instant now, List<FenceEffect> todo)
    {
        // Readings less than settle apart count as one round, so faster polling does not repeat the command sooner.
        if (now >= _nextRound) (_rounds, _nextRound) = (_rounds + 1, now + _timers.Settle);
        if (Listens(now)) { Later(_timers.Settle, now, todo); return; }
        if (now - _ordered > _speed.LevelTimeout(_timers) * (1 + Math.Min(_order!.Level, 8)))
        {
            Say(todo, FencerOutcome.LevelFailed, $"{_sent} power command(s) in {(now - _ordered).TotalSeconds:0} s, last reading {_last}");
            return;
        }
        // An accepted command is given time to work, because a second one could take effect after the proof.
        if (_rounds >= _untilSet && !(_isOnItsWay && !_order.SwitchOn && now - _setEnded < PendingPowerOff.Sluggish))
        {
            // The command was acknowledged but had no effect. A host that is heard this much later is alive, and can dispute the request.
            if (_order.StandDown && LivesSince(_setEnded + _timers.DevicePatience))
            {
                StandDown(todo, "it is seen alive long after the device acknowledged the power-off");
                return;
            }
            // The blade may have powered itself on, or the command was lost. Repeat it, each time after twice as many rounds.
            (_rounds, _nextRound, _untilSet) = (0, now, _sent == 0 ? RoundsBeforeNextSet : _untilSet * 2);
            Set(now, todo);
            return;
        }
        Later(!_order.SwitchOn && now - _setEnded < Eager && EagerPause < _timers.Settle ? EagerPause : _timers.Settle, now, todo);
    }

    private void Later(TimeSpan pause, Instant now, List<FenceEffect> todo)
    {
        _readAt = now + pause;
        todo.Add(new WakeFencer(pause));
    }

    private void Seen(Instant now, List<FenceEffect> todo)
    {
        if (_off is { } off)
        {
            // The host received our heartbeat after it was read as off: the device is wrong, or the slot is another host's.
            if (_seen.HearsUs > off.Ended) _off = null;
            if (_off is null && Working && !_order!.SwitchOn)
            {
                Say(
                    todo,
                    FencerOutcome.LevelFailed,
                    $"the device reports power off, but the host responded after that: the device or the slot is wrong ({_last})");
                return;
            }
            if (_seen.HeardAt >= off.Asked) _off = null;
        }
        if (Working && _order!.StandDown && LivesSince(_ordered) && (_sent == 0 || (_unanswered && !_setOut)))
            StandDown(todo, "it is seen alive after unacknowledged power-off commands");
        else if (Working && Spares(now)) StandDown(todo, OnlyItsAgent);
    }

    /// <summary>
    /// Whether the fencer only reads for now. After a stall or a loss of all heartbeats, a sign of life may still be about to arrive.
    /// </summary>
    private bool Listens(Instant now) => _order is { StandDown: true, SwitchOn: false } && now - _lateAt < _timers.SuspectAfter;

    /// <summary>
    /// Whether to hold back the first command because another process of the host responds, and the policy does not fence for its lost
    /// agent. The rules would not order it now (LostHosts.IsGone), and the order may date from before a stall.
    /// </summary>
    private bool Spares(Instant now) => _order is { StandDown: true } && _sent == 0 && _seen.Verdict == Verdict.AgentSilent
        && !(_agentLost && now - (_seen.AgentAwaySince ?? _lifeLearned) > _timers.AgentGrace);

    private bool LivesSince(Instant since) => _seen.Verdict is Verdict.Alive or Verdict.Degraded && _seen.HeardAt > since;

    private void StandDown(List<FenceEffect> todo, string why) => Say(todo, FencerOutcome.StoodDown, why);

    private void Say(List<FenceEffect> todo, FencerOutcome outcome, string detail) =>
        Tell(todo, new FencerReport(_order!.Switch, _order.Level, outcome, _sent, !_unanswered, null, detail));

    private void Tell(List<FenceEffect> todo, FencerReport report)
    {
        (_done, _told) = (true, report);
        todo.Add(new SayFence(report));
    }
}
