using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The drill of rainbowdash's watchdog, whose driver wdat_wdt does not say how often the timer must run out.</summary>
public sealed class FirmwareWatchdogTests
{
    private static readonly WatchdogConfig Config = new("/dev/watchdog0", Sec(10), false, true);
    private static readonly DrilledTimer Whole = new(Config.Device, "wdat_wdt", Sec(10), Sec(10), Joins(B).Macs);
    private static readonly DrilledTimer Half = Whole with { Timeout = Sec(5) };
    private static readonly DrillWatchdog Drill = new(B, "operator");

    [Fact]
    public void A_timer_that_has_passed_with_the_whole_timeout_keeps_that_and_its_wait()
    {
        Assert.False(CountsTwice(Site().After(Drill)));
        var c = Passes(Unfed(), after: 9.9);

        Assert.Null(WatchdogProtection.WhyNoProof(c.State, B));
        Assert.False(CountsTwice(c));
        Assert.Equal(WaitFor(10), WatchdogProtection.ExpectedWait(c.State, B));
    }

    [Fact]
    public void A_timer_that_outlives_one_expiry_is_drilled_again_for_two()
    {
        var c = Unfed().Later(11.2).As(B);
        c.Decides().ThenRecords<WatchdogDrillRepeated>();
        c.Settle();
        Assert.True(CountsTwice(c));

        c.Sees(v => v with { Watchdog = Report(Half) }).Decides().ThenRecords<WatchdogLeftUnfed>(e => e.Timer.Timeout == Sec(5));
        Passes(c.And(new WatchdogLeftUnfed(B, Half)), after: 9.5);

        Assert.Null(WatchdogProtection.WhyNoProof(c.State, B));
        Assert.True(CountsTwice(c));
        Assert.Equal(WaitFor(10), WatchdogProtection.ExpectedWait(c.State, B));
    }

    [Fact]
    public void The_repetition_waits_until_the_device_has_half_the_timeout() =>
        Repeated().As(B).Sees(v => v with { Watchdog = Report(Whole) }).Decides().ThenRecordsNo<WatchdogLeftUnfed>();

    [Fact]
    public void An_earlier_result_ends_with_the_first_attempt_even_if_the_repetition_is_disturbed()
    {
        var c = Passes(Unfed(), after: 9.9);
        c.And(new WatchdogDrillBegan(B, I(2), W, RunOf(W), RunOf(B), "operator"), new WatchdogLeftUnfed(B, Whole));
        c.And(new WatchdogDrillRepeated(B), new WatchdogDrillEnded(B, WatchdogDrillOutcome.Aborted));

        Assert.Contains("only after a drill", WatchdogProtection.WhyNoProof(c.State, B));
    }

    [Fact]
    public void A_timer_that_outlives_two_expiries_has_failed_and_its_next_drill_begins_with_one()
    {
        var c = Repeated().And(new WatchdogLeftUnfed(B, Half)).Later(11.2).As(B);
        c.Decides().ThenRecords<WatchdogDrillEnded>(e => e.Outcome == WatchdogDrillOutcome.Late);
        c.Settle();

        Assert.False(CountsTwice(c.As(W).After(Drill)));
    }

    [Fact]
    public void A_reset_at_the_first_expiry_of_the_repetition_costs_a_longer_wait_until_the_next_drill()
    {
        var c = Passes(Repeated().And(new WatchdogLeftUnfed(B, Half)), after: 4.9);
        Assert.True(CountsTwice(c));
        Assert.Equal(WaitFor(20), WatchdogProtection.ExpectedWait(c.State, B));

        Assert.False(CountsTwice(c.And(new WatchdogDrillBegan(B, I(2), W, RunOf(W), RunOf(B), "operator"))));
    }

    private static Case Site() => TheSite(b => b.Hosts[B] = b.Hosts[B] with { Watchdog = Config }).As(W);

    private static Case Unfed() => Site().After(Drill).And(new WatchdogLeftUnfed(B, Whole));

    private static Case Repeated() => Unfed().And(new WatchdogDrillRepeated(B));

    private static Case Passes(Case c, double after) =>
        c.And(new WatchdogDrillTimed(B, Sec(after)), Joins(B, 2), Admits(B, 2), new WatchdogDrillEnded(B, WatchdogDrillOutcome.Passed));

    private static WatchdogReport Report(DrilledTimer timer) =>
        new(WatchdogCondition.Live, timer.ResetsWithin, "") { Set = timer.Timeout, Device = timer.Device, Identity = timer.Identity };

    private static bool CountsTwice(Case c) => WatchdogFeed.Empty.Order(c.State, c.View with { Self = B }, null).FirmwareCountsTwice;

    private static TimeSpan WaitFor(int resetsWithin) => WatchdogTiming.Wait(new Timers().QuorumTimeout, Sec(resetsWithin));
}
