namespace ActorHa.Core;

/// <summary>What a series of power readings says about whether a silent host draws power. It proves nothing.</summary>
internal sealed class LoadReadings
{
    /// <summary>A meter can show no load for a moment, and lags by up to ten seconds.</summary>
    private static readonly TimeSpan Enough = TimeSpan.FromSeconds(15);

    private PowerAnswered? _last;

    /// <summary>When the first reading of the present series without power was requested; null = there is no such series.</summary>
    private Instant? _withoutPowerSince;

    /// <summary>See <see cref="PeerView.PowerBackAt"/>.</summary>
    public Instant? PowerBackAt { get; private set; }

    public void Add(PowerAnswered answer, Instant lastSign)
    {
        if (answer.Asked < _last?.Asked) return;
        var power = answer.Reading.Power;
        var wasInDoubt = _last is { Reading.Power: not Power.On };
        if (power == Power.On && wasInDoubt) PowerBackAt = answer.Asked;
        _last = answer;

        if (power == Power.Unknown) return;
        var isInSeries = _withoutPowerSince > lastSign;
        if (power is not (Power.Off or Power.NoLoad)) _withoutPowerSince = null;
        else if (!isInSeries) _withoutPowerSince = answer.Asked;
    }

    /// <summary>Whether the readings since that sign of life have shown no power for long enough.</summary>
    public bool ShowNoPower(Instant lastSign) => _withoutPowerSince > lastSign && _last!.Asked - _withoutPowerSince >= Enough;
}
