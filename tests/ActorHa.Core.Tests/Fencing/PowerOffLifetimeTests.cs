using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

public sealed class PowerOffLifetimeTests
{
    [Theory]
    [InlineData("modular-server", 180)]
    [InlineData("fence-agent", 180)]
    [InlineData("redfish", 120)]
    [InlineData("ipmi", 81)]
    public void A_member_records_that_a_command_has_expired_when_the_time_of_its_driver_is_over(string driver, int seconds)
    {
        var c = Unanswered(With(TheSite(), driver));
        Assert.Equal(Sec(seconds), PowerOffLifetime.Left(c.State, c.View, A));
        Assert.Null(PowerOffLifetime.Expire(c.Later(seconds).State, c.View, new()));
        Assert.NotNull(PowerOffLifetime.Expire(c.Later(6).State, c.View, new()));
    }

    [Fact]
    public void A_command_keeps_the_longest_time_when_the_host_gets_a_faster_driver()
    {
        var c = With(Unanswered(TheSite()), "ipmi");
        Assert.Equal(Sec(180), PowerOffLifetime.Left(c.State, c.View, A));
    }

    private static Case Unanswered(Case c) => c.And(Asks(A, B)).And(Switches(A, B)).And(Joins(A, 2));

    private static Case With(Case c, string driver)
    {
        var devices = c.State.Config.Devices;
        c.With(s => s with { Config = s.Config with { Devices = devices.SetItem("ims", devices["ims"] with { Driver = driver }) } });
        return c.And(new FencingArmed(A, Arming.Fingerprint(c.State, A), ""));
    }
}
