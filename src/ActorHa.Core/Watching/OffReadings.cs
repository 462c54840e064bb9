namespace ActorHa.Core;

/// <summary>An unbroken series of "off" readings of one device. It is no proof, but says since when a host has not run.</summary>
internal sealed class OffReadings
{
    /// <summary>No host boots, runs a guest and loses its power again between two readings that are this close.</summary>
    private static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(10);

    private PowerAnswered? _first;
    private Instant _lastAsked;

    /// <summary>When the second reading was answered. One reading alone may be false.</summary>
    private Instant? _verifiedAt;

    public void Add(PowerAnswered power, Instant now, Instant lastSign, TimeSpan settle)
    {
        if (power.Reading.Power == Power.Unknown) return;
        var isOff = power.Reading.Power == Power.Off;
        var continues = isOff && IsUnbroken(now, lastSign) && power.Reading.Source == _first!.Reading.Source;
        _lastAsked = power.Asked;
        if (!continues)
        {
            _first = isOff ? power : null;
            _verifiedAt = null;
        }
        else if (power.Asked - _first!.Asked >= settle) _verifiedAt ??= now;
    }

    /// <summary>Since when the host has been off without a break; null = that is not known.</summary>
    public Instant? Since(Instant now, Instant lastSign) => IsUnbroken(now, lastSign) ? _verifiedAt : null;

    private bool IsUnbroken(Instant now, Instant lastSign) => _first?.Asked > lastSign && now - _lastAsked < MaxGap;
}
