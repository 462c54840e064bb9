namespace ActorHa.Core;

/// <summary>
/// Carries out the orders of a <see cref="HostFencer"/>.
/// It sends a power-off command, then needs two "off" readings: the second requested after the
/// command has ended, and at least <c>settle</c> after the first. A timeout is a failure, and unknown never counts as off. It decides
/// nothing: its orders come from the journal, and its reports are recorded there.
/// </summary>
public sealed class FenceExecutor(Timers timers, Instant started)
{
    private const string OnlyItsAgent = "it responds, only its agent is down";

    /// <summary>How long a drill waits for an accepted power-off. It ends before the drill's own time limit of a minute.</summary>
    private static readonly TimeSpan DrillWaits = TimeSpan.FromSeconds(45);

    private readonly DeviceSpeed _speed = new();
    private readonly PowerCommandLog _commands = new();
    private readonly RepeatSchedule _repeats = new();
    private readonly PowerFinding _power = new();

    /// <summary>The effects of the message that is being handled.</summary>
    private List<FenceEffect> _effects = [];

    // The target as the journal knows it, when its newest boot was learned, and the failure detector's view of it.
    private FenceTarget _target = new(Incarnation.None, Levels: 1, timers, AgentLost: false);
    private Instant _bootLearnedAt = started;
    private PeerView _peer = PeerView.Unheard;

    // The current order, when it began, and whether it is finished or abandoned, so that nothing more is sent.
    private FenceOrder? _order;
    private Instant _orderedAt;
    private bool _isDone;

    /// <summary>The report on the last order that ended.</summary>
    private FencerReport? _lastReport;

    /// <summary>An order, or its revocation, that arrived while a command was in flight.</summary>
    private FenceOrdered? _deferred;

    /// <summary>When this member was last stalled, or got an order that was decided while it heard nobody.</summary>
    private Instant? _lateAt;

    /// <summary>See <see cref="FencerReport.NextStepBy"/>.</summary>
    private Instant? _nextStepBy;

    private bool _isReading;
    private Instant _nextReadAt;

    /// <summary>The first of two "off" readings. Any other reading, a sign of life and a new boot discard it.</summary>
    private OffReading? _firstOff;

    /// <summary>The device's last answer, for reports.</summary>
    private string _lastAnswer = "";

    /// <summary>Whether it is powering the host off with a slow device, which other questions would then keep busy.</summary>
    public bool NeedsDeviceAlone => IsPoweringOff && _speed.IsSlow(Timers);

    private Timers Timers => _target.Timers;

    private FenceOrder Order => _order ?? throw new InvalidOperationException("the fencer has no order");

    private bool IsWorking => _order is not null && !_isDone;

    private bool IsPoweringOff => IsWorking && !Order.SwitchOn;

    private bool IsDeviceBusy => _commands.IsInFlight || _isReading;

    /// <summary>Whether the journal is still to learn what the device shows.</summary>
    private bool IsPowerWanted => IsPoweringOff && _target.Recorded is Power.Off or Power.Unknown;

    /// <summary>How long a reading says what the power is before a command.</summary>
    private TimeSpan ReadingLasts => Timers.SuspectAfter + (_speed.Call(Timers) * 2);

    /// <summary>Whether a drill's device has accepted a power-off, so that its delay is being measured.</summary>
    private bool IsMeasuring => Order.IsDrill && _commands.IsAnyAccepted;

    private TimeSpan LevelTimeout
    {
        get
        {
            var usual = _speed.LevelTimeout(Timers) * (1 + Math.Min(Order.Level, 8));
            return IsMeasuring && usual < DrillWaits ? DrillWaits : usual;
        }
    }

    private int Level => Order.Level % Math.Max(1, _target.Levels);

    /// <summary>Processes a message, and returns the effects.</summary>
    /// <param name="message">The message.</param>
    /// <param name="now">This member's clock.</param>
    /// <param name="waited">How long the message waited in the mailbox.</param>
    /// <param name="newest">
    /// The failure detector's current view of the target. A sign of life that is still queued behind an order must count before the command
    /// is sent. Null = use only the views received as messages.
    /// </param>
    public IReadOnlyList<FenceEffect> Receive(ExecutorMessage message, Instant now, TimeSpan waited = default, PeerView? newest = null)
    {
        _effects = [];
        if (waited > View.TooLate) _lateAt = now;
        var hasQueuedView = newest is not null && newest != _peer;
        if (hasQueuedView && message is not TargetSeen) OnPeerView(newest!, now);

        Action handle = message switch
        {
            FenceTarget target => () => OnTarget(target, now),
            DeviceMeasured measured => () => _speed.Checked(measured.RoundTrip),
            FenceOrdered ordered => () => OnOrdered(ordered, now),
            TargetSeen seen => () => OnPeerView(newest ?? seen.View, now),
            PowerCommandEnded outcome => () => OnCommandEnded(outcome, now),
            PowerRead read => () => OnReading(read, now),
            FenceTick => () => OnTick(now),
        };
        handle();
        return _effects;
    }

    private void OnTarget(FenceTarget target, Instant now)
    {
        if (target.Incarnation != _target.Incarnation)
        {
            _bootLearnedAt = now;
            _firstOff = null;
        }
        _target = target;
    }

    private void OnOrdered(FenceOrdered ordered, Instant now)
    {
        // The effect of a command in flight is unknown until it ends, so the new order waits for that.
        if (_commands.IsInFlight)
        {
            _deferred = ordered;
            return;
        }

        var order = ordered.Order;
        if (order == _order) return;
        var isOfAnotherEntry = order?.Switch != _order?.Switch;
        if (isOfAnotherEntry && IsWorking) StandDown("the command no longer applies");
        if (isOfAnotherEntry && order is { Listen: true }) _lateAt = now;
        _order = order;
        if (order is null) return;

        // A power-off that has ended needs a new entry to go on (rule 15):
        // 1. Quorum is lost, which revokes the order. The fencer reports that all its commands were answered.
        // 2. Quorum returns before that report is recorded, and the order returns with it.
        // 3. The report is recorded. Nobody would know of a command that was sent in step 2.
        var hasEnded = _lastReport?.Switch == order.Switch && _lastReport.Level == order.Level;
        if (hasEnded && !order.SwitchOn) Finish(_lastReport!);
        else Begin(order, now);
    }

    /// <summary>Begins an order, or its next level.</summary>
    private void Begin(FenceOrder order, Instant now)
    {
        _orderedAt = now;
        _isDone = false;
        _repeats.Restart(now);
        _nextStepBy = null;

        // The commands of the previous level still count, but its readings were about other plugs.
        var isNextLevel = order.Switch == _commands.Entry;
        if (isNextLevel) _firstOff = null;
        else _commands.Restart(order.Switch);
        _commands.BeginLevel();
        _power.Begin(Level, isUntouched: order.Level < _target.Levels && (isNextLevel || _target.IsFirstAttempt));

        var isAlive = _peer.Verdict is Verdict.Alive && order is { StandDown: true, SwitchOn: false };
        if (isAlive) StandDown("it is seen alive before the first power-off command");
        else if (IsOnlyAgentDown(now)) StandDown(OnlyItsAgent);
        else if (AwaitsHeartbeats(now))
        {
            _repeats.MakeDueAfterOneRound();
            ReadLater(Timers.Settle, now);
        }
        else if (IsPowerWanted && !_power.HasReading(_peer, ReadingLasts, now))
        {
            _repeats.MakeDueAfterOneRound();
            // A slow device may need longer than takeover-after for this reading alone.
            ReportProgress(TimeSpan.Zero, now);
            Read(now);
        }
        else SendCommand(now);
    }

    private void SendCommand(Instant now)
    {
        if (!_commands.HasLevelBegun) _power.NoteFirstCommand(ReadingLasts, now);
        _commands.Begin(now);
        if (_commands.Count == 1) ReportProgress(TimeSpan.Zero, now);
        _effects.Add(Order.SwitchOn ? new SendPowerOn(Level) : new SendPowerOff(Level, Order.Switch));
        ReportPowerFound();
    }

    private void OnCommandEnded(PowerCommandEnded outcome, Instant now)
    {
        _commands.End(outcome, now);
        _lastAnswer = outcome.Detail;
        if (TryTakeDeferredOrder(now) || !IsWorking) return;

        // A command that the device refuses (its timestamp has expired) needs a new FenceSwitching entry with a new timestamp.
        if (outcome.Refused && IsPoweringOff)
        {
            Finish(ReportOf(FencerOutcome.StoodDown, $"the device refused: {outcome.Detail}") with { IsRefused = true });
            return;
        }

        if (outcome.Answered && _commands.Count == 1) ReportProgress(now - _commands.LastBegan, now);
        KeepTurnWhileMeasuring();
        Read(now);
    }

    /// <summary>Returns whether a deferred order has changed what the fencer does.</summary>
    private bool TryTakeDeferredOrder(Instant now)
    {
        if (_deferred is not { } deferred) return false;
        _deferred = null;
        var effectsBefore = _effects.Count;
        OnOrdered(deferred, now);
        return _effects.Count > effectsBefore;
    }

    private void OnTick(Instant now)
    {
        if (!IsWorking || IsDeviceBusy) return;

        // A timer that fires early is set again, or it would be the last one.
        if (now < _nextReadAt) _effects.Add(new WakeFencer(_nextReadAt - now));
        else Read(now);
    }

    private void Read(Instant now)
    {
        if (IsDeviceBusy) return;

        // The second reading is requested no sooner than settle after the first.
        var due = _firstOff is { } first ? first.Ended + Timers.Settle : now;
        if (now < due)
        {
            ReadLater(due - now, now);
            return;
        }

        _isReading = true;
        _effects.Add(new ReadPower(Level));
    }

    private void ReadLater(TimeSpan pause, Instant now)
    {
        _nextReadAt = now + pause;
        _effects.Add(new WakeFencer(pause));
    }

    private void OnReading(PowerRead read, Instant now)
    {
        _isReading = false;
        _lastAnswer = $"{read.Reading.Power} ({read.Reading.Detail})";
        _power.NoteReading(read, isAfterCommand: _commands.HasLevelBegun);
        if (!IsWorking)
        {
            // The failure detector requested this reading during a silence. It can be the first of the two.
            Remember(read, now);
            return;
        }

        ReportPowerFound();
        if (_commands.IsInFlight) return;
        if (IsPoweringOff) OnReadingAfterPowerOff(read, now);
        else if (read.Reading.Power == Power.On) Finish(ReportOf(FencerOutcome.Proven, "reads on"));
        else TryAgain(now);
    }

    private void OnReadingAfterPowerOff(PowerRead read, Instant now)
    {
        // No reading is proof before the level's first command, because anybody could be powering the host on.
        if (!ShowsOff(read) || !_commands.HasLevelBegun)
        {
            Remember(read, now);
            if (GivesWayToNextLevel(read)) FailLevel($"its device does not answer, last reading {_lastAnswer}");
            else TryAgain(now);
            return;
        }

        if (_firstOff is { } first && Confirms(first, read))
        {
            FinishWithProof(first, read.Reading, now);
            return;
        }

        _commands.NoteEffect(read.Asked);
        if (_firstOff is null) ReportProgress(now - read.Asked, now);
        Remember(read, now);
        Read(now);
    }

    /// <summary>
    /// A BMC is silent after a pulled cord. Its level ends at once the first time, or the members would take the fence over from each
    /// other, and each would begin the level's timeout again.
    /// </summary>
    private bool GivesWayToNextLevel(PowerRead read) =>
        Order.Level < _target.Levels - 1
        && _commands is { HasLevelBegun: true, IsLastUnanswered: true }
        && read.Reading.Power == Power.Unknown;

    /// <summary>An "off" counts only if it was requested after the host's newest join, and after its last sign of life.</summary>
    private bool ShowsOff(PowerRead read) =>
        read.Reading.Power == Power.Off
        && read.Asked >= _bootLearnedAt
        && !(_peer.HeardAt >= read.Asked);

    private bool Confirms(OffReading first, PowerRead second) =>
        second.Reading.Source == first.Reading.Source
        && second.Asked >= first.Ended + Timers.Settle
        && second.Asked >= _commands.LastEnded;

    private void Remember(PowerRead read, Instant now)
    {
        if (!ShowsOff(read)) _firstOff = null;
        else if (_firstOff is null || _firstOff.Reading.Source != read.Reading.Source) _firstOff = new(read.Asked, now, read.Reading);
    }

    /// <summary>The host is not in the ordered state yet: reads again, repeats the command, or gives the level up.</summary>
    private void TryAgain(Instant now)
    {
        _repeats.CountReading(now, Timers.Settle);
        var elapsed = now - _orderedAt;

        // An accepted power-off is given time to work, because a second one could take effect after the proof.
        var mayStillWork = IsPoweringOff && _commands.MayStillWork(now);

        if (AwaitsHeartbeats(now)) ReadLater(Timers.Settle, now);
        else if (elapsed > LevelTimeout)
            FailLevel($"{_commands.Count} power command(s) in {elapsed.TotalSeconds:0} s, last reading {_lastAnswer}");
        else if (_repeats.IsDue && !mayStillWork) RepeatCommand(now);
        else ReadLater(PollingPause(now), now);
    }

    /// <summary>The blade may have powered itself on, or the command was lost.</summary>
    private void RepeatCommand(Instant now)
    {
        // A host that is heard this long after the command is alive, and can dispute the request.
        if (IsStoppedBySignOfLife(since: _commands.LastEnded + Timers.DevicePatience))
        {
            StandDown("it is seen alive long after the device acknowledged the power-off");
            return;
        }

        if (!_commands.HasLevelBegun) _repeats.Restart(now);
        else _repeats.BackOff(now);
        SendCommand(now);
    }

    private TimeSpan PollingPause(Instant now) => IsPoweringOff ? _commands.PauseAfterPowerOff(Timers.Settle, now) : Timers.Settle;

    private void OnPeerView(PeerView peer, Instant now)
    {
        _peer = peer;

        // If the host received our heartbeat after it was read as off, the device is wrong, or the slot is another host's.
        var isDeviceWrong = peer.HearsUs > _firstOff?.Ended;
        var wasHeardSinceReading = peer.HeardAt >= _firstOff?.Asked;
        if (isDeviceWrong || wasHeardSinceReading) _firstOff = null;
        if (!IsWorking) return;

        var isUnacknowledged = _commands is { Count: 0 } or { AreAllAnswered: false, IsInFlight: false };
        // An order against a host that is known to run goes on reading, so that a FalseOffDetector gets its second reading.
        if (isDeviceWrong && Order.StandDown)
            FailLevel($"the device reports power off, but the host responded after that: the device or the slot is wrong ({_lastAnswer})");
        else if (isUnacknowledged && IsStoppedBySignOfLife(since: _orderedAt))
            StandDown("it is seen alive after unacknowledged power-off commands");
        else if (IsOnlyAgentDown(now)) StandDown(OnlyItsAgent);
    }

    /// <summary>
    /// After a stall or a loss of all heartbeats, a sign of life may be about to arrive. Meanwhile the fencer only reads.
    /// </summary>
    private bool AwaitsHeartbeats(Instant now) =>
        Order is { StandDown: true, SwitchOn: false } && now - _lateAt < Timers.ListenFor(_peer.Verdict);

    /// <summary>
    /// Whether to hold back the first command because another process of the host responds, and the policy does not fence for its lost
    /// agent. <see cref="LostHosts.IsGone"/> would not order that command now, and the order may date from before a stall.
    /// </summary>
    private bool IsOnlyAgentDown(Instant now)
    {
        if (!Order.StandDown || _commands.Count > 0) return false;
        var downFor = now - (_peer.AgentAwaySince ?? _bootLearnedAt);
        var isFencedByPolicy = _target.AgentLost && downFor > Timers.AgentGrace;
        return _peer.Verdict == Verdict.AgentSilent && !isFencedByPolicy;
    }

    private bool IsStoppedBySignOfLife(Instant since) =>
        Order.StandDown
        && _peer.IsHeard
        && _peer.HeardAt > since;

    /// <summary>Only a slow device's steps are reported. A fast device is done before another member takes over.</summary>
    private void ReportProgress(TimeSpan callTook, Instant now)
    {
        _speed.Answered(callTook);
        if (!NeedsDeviceAlone) return;
        var call = _speed.Call(Timers);
        ExtendTurn(now + (call * 2), $"its device takes {Spans.Of(call)} for a call");
    }

    /// <summary>A member that took the drill over could not measure from the first command.</summary>
    private void KeepTurnWhileMeasuring()
    {
        if (IsMeasuring) ExtendTurn(_orderedAt + LevelTimeout, "its device has accepted the power-off, and the drill measures the delay");
    }

    private void ExtendTurn(Instant until, string why)
    {
        if (until <= _nextStepBy) return;
        _nextStepBy = until;
        ReportWorking(why);
    }

    /// <summary>Reports at once, because this member may be gone before the fence ends.</summary>
    private void ReportPowerFound()
    {
        var isNews = IsPowerWanted && _power.Found != Power.Unknown && _power.Found != _target.Recorded;
        if (isNews) ReportWorking($"its device has shown the power {(_power.Found == Power.On ? "on" : "off")}");
    }

    private void ReportWorking(string detail) =>
        _effects.Add(new ReportFence(ReportOf(FencerOutcome.Working, detail) with { AllAnswered = false, NextStepBy = _nextStepBy }));

    private void FinishWithProof(OffReading first, PowerReading second, Instant now)
    {
        var proof = first.ToProof(second, Order, _commands, now);
        Finish(ReportOf(FencerOutcome.Proven, _lastAnswer) with { Proof = proof, StrikesFor = _commands.MayCutPowerFor });
    }

    private void StandDown(string why) => Finish(ReportOf(FencerOutcome.StoodDown, why));

    private void FailLevel(string why) => Finish(ReportOf(FencerOutcome.LevelFailed, why));

    private FencerReport ReportOf(FencerOutcome outcome, string detail) =>
        new(Order.Switch, Order.Level, outcome, _commands.Count, _commands.AreAllAnswered, null, detail) { Found = _power.Found };

    private void Finish(FencerReport report)
    {
        _isDone = true;
        _lastReport = report;
        _effects.Add(new ReportFence(report));
    }
}
