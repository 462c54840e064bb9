using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What a plug's meter says of a silent host.</summary>
public sealed class LoadReadingsTests
{
    [Theory]
    [InlineData(Verdict.Silent, Power.NoLoad, Power.NoLoad, Power.NoLoad)]
    [InlineData(Verdict.PoweredOff, Power.NoLoad, Power.NoLoad, Power.NoLoad, Power.NoLoad)]
    [InlineData(Verdict.PoweredOff, Power.Off, Power.Unknown, Power.NoLoad, Power.NoLoad)]
    [InlineData(Verdict.Silent, Power.NoLoad, Power.On, Power.NoLoad, Power.NoLoad)]
    public void A_host_counts_as_without_power_only_after_15_s_without_load(Verdict verdict, params Power[] readings) =>
        Assert.Equal(verdict, ReadEveryFiveSeconds(readings).Verdict);

    [Theory]
    [InlineData(null, Power.On, Power.On)]
    [InlineData(10, Power.Off, Power.On, Power.On)]
    [InlineData(20, Power.NoLoad, Power.On, Power.NoLoad, Power.On)]
    [InlineData(15, Power.On, Power.Unknown, Power.On)]
    public void A_boot_may_have_begun_whenever_the_device_reads_on_again(int? second, params Power[] readings) =>
        Assert.Equal(second, ReadEveryFiveSeconds(readings).PowerBackAt?.Seconds);

    private static PeerView ReadEveryFiveSeconds(Power[] readings)
    {
        var detector = new PeerFailureDetector(A, isHost: true, new Timers(), At(0));
        detector.Receive(new ProbeAnswered(At(1), Answers: false), At(1));
        foreach (var (i, power) in readings.Index())
        {
            var now = At((i + 1) * 5);
            detector.Receive(new PowerAnswered(now, new(power, "plug", "")), now);
        }
        return detector.View;
    }
}
