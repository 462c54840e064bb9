using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A host's sleep settings change while it runs.</summary>
public sealed class SleepTests
{
    private static Case CanSleep() => Case.TheSite().With(s => s.With(A, h => h with { CanSleep = "not masked" })).As(A);

    [Fact]
    public void A_host_whose_sleep_was_disabled_is_protected_without_a_reboot()
    {
        var c = CanSleep();
        c.Decides().ThenRecords<SleepChanged>(e => e == new SleepChanged(A, ""));
        Assert.Equal("", Arming.WhyNot(c.And(new SleepChanged(A, "")).State, A));
    }

    [Fact]
    public void A_host_that_can_sleep_again_says_so() =>
        Case.TheSite().As(A).Sees(v => v with { CanSleep = "unmasked" }).Decides().ThenRecords<SleepChanged>(e => e.CanSleep == "unmasked");

    [Fact]
    public void While_its_fence_is_requested_a_host_cannot_take_back_that_it_can_sleep()
    {
        var c = CanSleep().And(Asks(A, B));
        Assert.Null(SleepRules.Report(c.State, c.View, new()));
    }
}
