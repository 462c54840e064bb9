using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What shows that a replicated guest has not run.</summary>
public sealed class LastWriteTests
{
    [Theory]
    [InlineData(null, Power.Off)]
    [InlineData(2, Power.Off, Power.Off, Power.Off)]
    [InlineData(3, Power.Off, Power.Unknown, Power.Off)]
    [InlineData(null, Power.Off, Power.Off, Power.On, Power.Off)]
    [InlineData(null, Power.NoLoad, Power.NoLoad)]
    public void A_host_is_known_to_be_off_from_the_second_reading_of_an_unbroken_series(int? since, params Power[] eachSecond)
    {
        var detector = new PeerFailureDetector(A, isHost: true, new Timers(), At(0));
        foreach (var (i, power) in eachSecond.Index()) detector.Receive(new PowerAnswered(At(i + 1), new(power, "bmc", "")), At(i + 1));
        Assert.Equal(since, detector.View.OffSince?.Seconds);
    }

    [Fact]
    public void An_answer_of_the_host_ends_the_series()
    {
        var detector = new PeerFailureDetector(A, isHost: true, new Timers(), At(0));
        detector.Receive(new PowerAnswered(At(1), new(Power.Off, "bmc", "")), At(1));
        detector.Receive(new PowerAnswered(At(2), new(Power.Off, "bmc", "")), At(2));
        detector.Receive(new ProbeAnswered(At(3), true), At(3));
        Assert.Null(detector.View.OffSince);
    }
}
