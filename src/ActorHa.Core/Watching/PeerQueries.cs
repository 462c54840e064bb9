namespace ActorHa.Core;

/// <summary>
/// Says when a <see cref="PeerFailureDetector"/> probes its peer and reads its power. Silence, a late heartbeat and a hint each have their
/// own rate limit. A query counts as sent when it is returned.
/// </summary>
internal sealed class PeerQueries
{
    /// <summary>A silent peer is queried this often.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);

    /// <summary>A heartbeat that is merely late must not keep a fence device busy: early readings take a twentieth of its time.</summary>
    private const int EarlyPauseFactor = 20;

    private static readonly TimeSpan MinEarlyPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxEarlyPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HintInterval = TimeSpan.FromSeconds(1);

    // Each reading can be a login at a BMC, and a host may stay off for weeks. The shorter pause keeps a series of OffReadings unbroken.
    private static readonly TimeSpan PauseAfterProof = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PauseInLongSilence = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LongSilence = TimeSpan.FromMinutes(10);

    /// <summary>The journal's word that the peer is off, and from when on one reading will do for a while.</summary>
    private (KnownOff? Off, Instant At) _known;

    // When each kind of query was last sent.
    private Instant? _readAt;
    private Instant? _probedAt;
    private Instant? _readEarlyAt;
    private Instant? _probedEarlyAt;
    private Instant? _hintedAt;

    /// <summary>The time between two early readings.</summary>
    private TimeSpan _earlyPause;

    /// <summary>The answered power reading that was requested last.</summary>
    public PowerAnswered? LastPower { get; private set; }

    /// <summary>Whether no newer reading was requested for so long that the host may have booted since <see cref="LastPower"/>.</summary>
    public bool IsPowerOld { get; private set; }

    /// <summary>The first of these times that is still to come, but at most <see cref="Interval"/> from now.</summary>
    public static Instant EarliestAfter(Instant now, ReadOnlySpan<Instant?> times)
    {
        var earliest = now + Interval;
        foreach (var time in times)
            if (time > now && time < earliest) earliest = time.Value;
        return earliest;
    }

    public Instant NextDue(Instant now) => EarliestAfter(
        now, [_readAt + Interval, _probedAt + Interval, _readEarlyAt + MinEarlyPause, _readEarlyAt + _earlyPause, _readEarlyAt + Interval]);

    public void MakeProbeDue() => _probedAt = null;

    /// <summary>The readings go on while a power-off may still take effect, because it may hit a host that has just started.</summary>
    public void Know(KnownOff? off, Instant now, Timers timers)
    {
        if (off != _known.Off) _known = (off, off is { WasFoundOff: true } ? now + PendingPowerOff.AfterAnswer(timers) : now);
    }

    public void ForgetEarlyReading() => _readEarlyAt = null;

    public void OnPowerRead(PowerAnswered power, Instant now)
    {
        if (!power.Asked.IsNewerThan(LastPower?.Asked)) return;
        LastPower = power;
        IsPowerOld = false;
        if (power.Reading.Power == Power.Unknown) return;

        var pause = (now - power.Asked) * EarlyPauseFactor;
        _earlyPause = TimeSpan.FromTicks(Math.Clamp(pause.Ticks, MinEarlyPause.Ticks, MaxEarlyPause.Ticks));
    }

    /// <summary>The queries before look-after ends. An early "off" is the first of the proof's two readings, which saves time.</summary>
    public DetectorQueries ForLateHeartbeat(Instant now, Instant lastSign)
    {
        var queries = DetectorQueries.None;
        var wasProbed = _probedEarlyAt > lastSign;
        if (!wasProbed)
        {
            _probedEarlyAt = now;
            queries |= DetectorQueries.Probe;
        }

        if (now - _readEarlyAt < _earlyPause || HasEarlyReading(now, lastSign)) return queries;
        _readEarlyAt = now;
        _earlyPause = MaxEarlyPause;
        return queries | DetectorQueries.Power;
    }

    public DetectorQueries ForSilence(Instant now, Instant lastSign, Instant lastResponse, bool isHost)
    {
        var queries = DetectorQueries.None;
        var isPausing = IsPausing(now, lastSign, lastResponse);
        IsPowerOld |= isPausing && now - LastPower!.Asked > PauseInLongSilence;
        var needsReading = isHost && !isPausing && !HasEarlyReading(now, lastSign);
        if (needsReading && !IsCurrent(_readAt))
        {
            _readAt = now;
            queries |= DetectorQueries.Power;
        }

        if (IsCurrent(_probedAt)) return queries;
        _probedAt = now;
        return queries | DetectorQueries.Probe;

        bool IsCurrent(Instant? sent) => sent >= lastSign && now - sent < Interval;
    }

    /// <summary>
    /// Queries at once, so that the results are ready when look-after ends. These queries are counted separately, because a forged hint
    /// must not postpone those that silence triggers.
    /// </summary>
    public DetectorQueries ForHint(Instant now, bool isHost)
    {
        if (now - _hintedAt < HintInterval) return DetectorQueries.None;
        _hintedAt = now;
        return isHost ? DetectorQueries.Power | DetectorQueries.Probe : DetectorQueries.Probe;
    }

    /// <summary>Whether the last reading will do for now.</summary>
    private bool IsPausing(Instant now, Instant lastSign, Instant lastResponse)
    {
        if (LastPower is not { } last || last.Asked <= lastSign || last.Asked < _known.At) return false;
        var mayBeOnAgain = last.Reading.Power == Power.Off && lastResponse > last.Asked;
        if (mayBeOnAgain) return false;
        if (_known.Off is not null) return now - last.Asked < PauseAfterProof;
        return now - lastSign > LongSilence && now - last.Asked < PauseInLongSilence;
    }

    /// <summary>Whether the early reading is in flight or has said "off". After any other answer the power may have gone since.</summary>
    private bool HasEarlyReading(Instant now, Instant lastSign)
    {
        var isRecent = _readEarlyAt > lastSign && now - _readEarlyAt < Interval;
        if (!isRecent) return false;
        var isInFlight = LastPower is null || LastPower.Asked < _readEarlyAt;
        return isInFlight || LastPower!.Reading.Power == Power.Off;
    }
}
