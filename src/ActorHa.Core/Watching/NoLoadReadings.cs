namespace ActorHa.Core;

/// <summary>
/// An unbroken series of readings in which a plug's relay is closed, and its meter shows no load. It proves nothing, but says that the
/// host is not booting.
/// </summary>
public sealed class NoLoadReadings
{
    /// <summary>Meters lag by up to ten seconds, so one reading is not enough.</summary>
    public static readonly TimeSpan Enough = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(10);

    private Instant? _firstAsked;
    private Instant _lastAsked;

    internal void Add(PowerAnswered power, Instant lastSign)
    {
        if (power.Reading.Power == Power.Unknown || power.Asked < _lastAsked) return;
        if (power.Reading.Power != Power.NoLoad) _firstAsked = null;
        else if (!IsUnbroken(power.Asked, lastSign)) _firstAsked = power.Asked;
        _lastAsked = power.Asked;
    }

    /// <summary>Whether the series lasts until now, and is long enough.</summary>
    internal bool AreEnough(Instant now, Instant lastSign) => IsUnbroken(now, lastSign) && _lastAsked - _firstAsked >= Enough;

    private bool IsUnbroken(Instant at, Instant lastSign) => _firstAsked > lastSign && at - _lastAsked < MaxGap;
}
