namespace ActorHa.Core;

/// <summary>
/// The state machine of one host's fencer. It shares the host's fence devices between the <see cref="FenceExecutor"/>, the failure
/// detector's readings, and the checks that fencing would work.
/// </summary>
/// <param name="started">This member's clock.</param>
/// <param name="fingerprint">Returns the fingerprint of the host's plugs; null if this member uses no fence devices.</param>
public sealed class HostFencer(Instant started, Func<string?> fingerprint)
{
    /// <summary>The level that the failure detector reads.</summary>
    public const int FirstLevel = 0;

    private readonly FenceExecutor _executor = new(new Timers(), started);
    private readonly ProtectionSchedule _checks = new(fingerprint);
    private readonly StallMeter _stalls = new();
    private readonly FalseOffDetector _falseOffs = new();
    private bool _hasPowerOffOrder;
    private bool _isReadingForWatcher;

    /// <summary>The fence level that the executor used last. It returns to the first level when the order ends.</summary>
    private int _level = FirstLevel;

    /// <summary>The timers in force.</summary>
    public Timers Timers { get; private set; } = new();

    /// <summary>Whether a member needs a fencer for a host. It needs one for itself only to undo a drill's wrong cut.</summary>
    public static bool IsNeeded(ClusterState s, MemberName self, MemberName host) => host != self || s.Host(host).Drill?.WrongCut > 0;

    /// <inheritdoc cref="FenceExecutor.Receive"/>
    public IReadOnlyList<FenceEffect> Receive(FenceMessage message, Instant now, TimeSpan waited = default, PeerView? newest = null)
    {
        List<FenceEffect> effects = [];
        _stalls.NoteMessage(now);
        _checks.Receive(message, Timers, _executor.NeedsDeviceAlone, effects);
        Note(message, effects);
        LookForFalseOff(message, now, effects);

        if (ForExecutor(message) is { } input)
        {
            var stall = _stalls.TakeMaxGap();
            effects.AddRange(_executor.Receive(input, now, stall > waited ? stall : waited, newest));
            foreach (var effect in effects) _level = LevelOf(effect) ?? _level;
        }

        if (_hasPowerOffOrder) _stalls.Start(now, effects);
        return effects;
    }

    private static int? LevelOf(FenceEffect effect) => effect switch
    {
        ReadPower read => read.Level,
        SendPowerOff off => off.Level,
        SendPowerOn on => on.Level,
        _ => null,
    };

    private void Note(FenceMessage message, List<FenceEffect> effects)
    {
        switch (message)
        {
            case FenceTarget target:
                Timers = target.Timers;
                break;
            case FenceOrdered ordered:
                if (ordered.Order is null) _level = FirstLevel;
                _hasPowerOffOrder = ordered.Order is { SwitchOn: false };
                break;
            // A slow device answers readings one after the other, and a power-off command would wait behind them all.
            case PowerWanted when !_isReadingForWatcher && !_executor.NeedsDeviceAlone:
                _isReadingForWatcher = true;
                effects.Add(new ReadPowerForWatcher());
                break;
            case WatchedPowerRead:
                _isReadingForWatcher = false;
                break;
            case StallCheck:
                _stalls.Stop();
                break;
        }
    }

    private void LookForFalseOff(FenceMessage message, Instant now, List<FenceEffect> effects)
    {
        switch (message is WatchedPowerRead watched ? watched.Read : message)
        {
            case FenceTarget:
                _falseOffs.NotePlugs(fingerprint());
                break;
            case TargetSeen seen:
                _falseOffs.NotePeer(seen.View, effects);
                break;
            case PowerRead read:
                _falseOffs.NoteReading(read.Level, read.Reading.Power, read.Asked, now, Timers);
                break;
            case ProtectionChecked { Protection: var check } when check.Fingerprint == fingerprint():
                foreach (var (level, power) in check.Readings) _falseOffs.NoteReading(level, power, check.At, now, Timers);
                break;
        }
    }

    private ExecutorMessage? ForExecutor(FenceMessage message) => message switch
    {
        // If the executor has left the first level, that level's device is silent or has answered wrongly.
        WatchedPowerRead watched => _level == FirstLevel ? watched.Read : null,
        ProtectionChecked { Protection.RoundTrip: { } roundTrip } => new DeviceMeasured(roundTrip),
        PowerWanted or StallCheck or ProtectionCheckDue or ProtectionChecked => null,
        ExecutorMessage input => input,
    };
}

/// <summary>The host's failure detector asks for a power reading.</summary>
public sealed record PowerWanted : FenceMessage;

/// <summary>Read the first level; answer the failure detector, and with <see cref="WatchedPowerRead"/>.</summary>
public sealed record ReadPowerForWatcher : FenceEffect;

/// <summary>The result of a <see cref="ReadPowerForWatcher"/>.</summary>
public sealed record WatchedPowerRead(PowerRead Read) : FenceMessage;
