namespace ActorHa.Snmp.Security;

/// <summary>
/// A manager's estimate of a device's clock (RFC 3414 section 2.3): learnt from authenticated messages only, carried on
/// by the monotonic clock between them.
/// </summary>
internal sealed class EngineClock(EngineId engine, TimeProvider time)
{
    /// <summary>A smaller difference does not count as a step back, because devices report whole seconds.</summary>
    private const int Tolerance = 2;

    /// <summary>Two monotonic clocks part by no more than one in this many seconds.</summary>
    private const int Drift = 100;

    // One reference, exchanged whole: a reader on another thread sees an old or a new reading, never half of each.
    private volatile Reading? _last;

    public EngineId Engine { get; } = engine;

    /// <summary>Whether any authenticated message was heard.</summary>
    public bool IsSet => _last is not null;

    /// <summary>The device's time by now; zeros before anything was heard, which the device answers with its time.</summary>
    public EngineMoment Now => _last is { } l ? new EngineMoment(Engine, l.Boots, At(l, Since(l))) : new EngineMoment(Engine, 0, 0);

    /// <summary>
    /// The earliest time that the device can tell from now on unless its clock goes back; null before anything was heard.
    /// To be taken when a request is built: the device answers it later than that, however long we sleep before we hear it.
    /// </summary>
    public EngineMoment? Earliest => _last is { } l && Since(l) is var since
        ? new EngineMoment(Engine, l.Boots, (int)Math.Max(0, At(l, since) - Tolerance - (since / Drift)))
        : null;

    /// <summary>Whether an authenticated message is too old to be trusted (RFC 3414 section 3.2, 7b).</summary>
    public bool IsLate(int itsBoots, int itsSeconds) =>
        _last is { } l && (itsBoots == int.MaxValue || itsBoots < l.Boots
            || (itsBoots == l.Boots && itsSeconds < Now.Seconds - EngineMoment.WindowSeconds));

    /// <summary>
    /// Updates the clock from an authenticated response (RFC 3414 section 3.2, 7b 1). The clock also moves back if the response is earlier
    /// than its request allows. Otherwise this could happen:
    /// 1. The device restarts, and its clock goes back by less than the time window, so it refuses nothing.
    /// 2. The manager stamps a SET with a time that is in the device's future.
    /// 3. The SET stays valid for longer than intended.
    /// A replayed response cannot move the clock back, because it lacks the request's random ids.
    /// </summary>
    /// <returns>True when the clock went back.</returns>
    public bool Hear(int itsBoots, int itsSeconds, EngineMoment? earliest = null)
    {
        var back = IsBack(itsBoots, itsSeconds, earliest);
        if (back || _last is not { } l || itsBoots > l.Boots || (itsBoots == l.Boots && itsSeconds > l.Seconds))
            Adopt(itsBoots, itsSeconds);
        return back;
    }

    /// <summary>
    /// Adopts the device's time, even an earlier one. Use it only for an authenticated notInTimeWindow report that answers a new request
    /// with a random id. A device that loses its boot counter restarts at zero, and would lock out a manager whose clock only moves forward
    /// for as long as its previous uptime.
    /// </summary>
    /// <returns>True when the clock went back.</returns>
    public bool Resync(int itsBoots, int itsSeconds, EngineMoment? earliest)
    {
        Adopt(itsBoots, itsSeconds);
        return IsBack(itsBoots, itsSeconds, earliest);
    }

    private static bool IsBack(int itsBoots, int itsSeconds, EngineMoment? earliest) =>
        earliest is { } e && (itsBoots < e.Boots || (itsBoots == e.Boots && itsSeconds < e.Seconds));

    private static int At(Reading reading, long since) => (int)Math.Min(int.MaxValue, reading.Seconds + since);

    private long Since(Reading reading) => (long)time.GetElapsedTime(reading.HeardAt).TotalSeconds;

    private void Adopt(int itsBoots, int itsSeconds) => _last = new Reading(itsBoots, itsSeconds, time.GetTimestamp());

    private sealed record Reading(int Boots, int Seconds, long HeardAt);
}
