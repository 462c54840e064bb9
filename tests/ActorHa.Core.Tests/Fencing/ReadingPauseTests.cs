using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>How often the power of a host is read that stays off.</summary>
public sealed class ReadingPauseTests
{
    private readonly PeerFailureDetector _detector = new(A, isHost: true, new(), default);
    private Instant _now;
    private int _readings;

    [Fact]
    public void After_the_proof_the_power_is_read_at_once_and_then_twice_a_minute()
    {
        Assert.InRange(ReadingsIn(10), 24, 25);
        Assert.Equal(1, ReadingsIn(1, Known(new(7, null))));
        Assert.Equal(20, ReadingsIn(600));
    }

    [Fact]
    public void A_reading_is_old_until_the_next_one_has_been_answered()
    {
        ReadingsIn(10, Known(new(7, null)));
        Assert.True(_detector.Receive(Known(null), _now).Ask.HasFlag(DetectorQueries.Power));
        Assert.True(_detector.View.IsPowerOld);
        ReadingsIn(1);
        Assert.False(_detector.View.IsPowerOld);
    }

    [Fact]
    public void A_power_on_and_a_response_each_end_the_pause()
    {
        ReadingsIn(5, Known(new(7, 8)));
        Assert.Equal(1, ReadingsIn(5, Known(new(7, null))));
        Assert.Equal(1, ReadingsIn(5, new ProbeAnswered(_now, true)));
    }

    [Fact]
    public void Without_a_proof_the_readings_slow_down_but_stay_an_unbroken_series()
    {
        ReadingsIn(10);
        var since = Assert.NotNull(_detector.View.OffSince);
        ReadingsIn(600);
        Assert.Equal(15, ReadingsIn(60));
        Assert.Equal(since, _detector.View.OffSince);
    }

    private static BootKnown Known(KnownOff? off) => new(0, new()) { Off = off };

    private int ReadingsIn(int seconds, DetectorMessage? first = null)
    {
        _readings = 0;
        if (first is not null) Tell(first);
        for (var end = _now + Sec(seconds); _now < end; _now += TimeSpan.FromMilliseconds(100)) Tell(new DetectorTick());
        return _readings;
    }

    private void Tell(DetectorMessage message)
    {
        if (!_detector.Receive(message, _now).Ask.HasFlag(DetectorQueries.Power)) return;
        _readings++;
        Tell(new PowerAnswered(_now, new(Power.Off, "bmc", "off")));
    }
}
