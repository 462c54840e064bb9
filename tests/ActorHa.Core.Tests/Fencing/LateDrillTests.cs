using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.World;
using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The drill of a device that cuts the power, or shows that, long after it has answered.</summary>
public sealed class LateDrillTests
{
    [Theory]
    [InlineData("shows-off-after", 6, "set device-patience to 8s and takeover-after to 10s")]
    [InlineData("shows-off-after", 8, "set device-patience to 11s and takeover-after to 13s")]
    [InlineData("shows-off-after", 15, "set device-patience to 19s and takeover-after to 21s")]
    [InlineData("latency", 30, "set device-patience to 38s and takeover-after to 40s")]
    public void A_drill_reports_the_delay_since_its_first_command(string fault, int seconds, string advice)
    {
        var ended = Drill($"chassis {fault} {seconds}");
        var seen = Regex.Match(ended.Detail, "seen off ([0-9]+) ms").Groups[1].Value;
        Assert.InRange(int.Parse(seen, CultureInfo.InvariantCulture) / 1000.0, seconds, seconds + 0.5);
        Assert.Equal((DrillGrade.Slow, new Timers().Settle), (ended.Grade, ended.Settle));
        Assert.EndsWith(advice, ended.Detail);
    }

    [Fact]
    public void A_delay_within_the_usual_wait_needs_no_other_setting() =>
        Assert.EndsWith("settle = 200ms is enough", Drill("chassis shows-off-after 4").Detail);

    [Theory]
    [InlineData(4, 120, 0.2)]
    [InlineData(15, 20, 10)]
    [InlineData(0.13, 0, 0.3)]
    public void Settle_must_cover_twice_the_delay_as_far_as_the_boot_does_not(double delay, double boot, double settle) =>
        Assert.Equal(Sec(settle), DrillRules.Advice(TheSite().State, B, Sec(delay), Sec(boot)).Settle);

    [Fact]
    public void A_site_that_has_followed_the_advice_does_not_get_it_again()
    {
        var site = TheSite(b => b.Timers = b.Timers with { DevicePatience = Sec(8), TakeoverAfter = Sec(9) });
        Assert.DoesNotContain("device-patience", DrillRules.Advice(site.State, B, Sec(6), Sec(120)).Text);
    }

    [Theory]
    [InlineData(0.1, 5)]
    [InlineData(4.9, 5)]
    [InlineData(15.0, 30)]
    [InlineData(null, 60)]
    public void Any_member_waits_with_the_power_on_for_twice_a_late_delay_and_for_a_minute_without_a_measurement(double? delay, int wait)
    {
        var c = DrillTests.Site();
        c.AndMine([.. c.Commands(new DrillHost(B, "operator")).Findings.Next!.Events]);
        var request = c.State.Host(B).Request!;
        var proof = new Proof(Proof.Device, [], delay is { } measured ? Sec(measured) : null);
        c.And(new FenceEnded(request.Number, B, request.SwitchIndex, true, ""), new HostFenced(request.Number, B, I(1), proof)).As(A);
        Assert.True(PendingPowerOff.MayCome(c.Later(wait - 0.1).State, c.View, B));
        Assert.False(PendingPowerOff.MayCome(c.Later(0.2).State, c.View, B));
    }

    [Fact]
    public void A_boot_that_the_drill_has_not_ordered_does_not_shorten_settle()
    {
        var c = DrillTests.Site().Later(100);
        c.AndMine([.. c.Commands(new DrillHost(B, "operator")).Findings.Next!.Events]);
        var fenced = new HostFenced(c.State.Host(B).Request!.Number, B, I(1), new Proof(Proof.Device, [], Sec(4)));
        c.Later(5).And(fenced).Later(60).And(Joins(B, 2), Admits(B, 2));
        c.Decides().ThenBecause("powered on outside the drill").ThenRecords<DrillEnded>(ended => ended.Settle == Sec(8));
    }

    [Fact]
    public void A_device_that_reads_off_before_it_has_answered_has_no_delay()
    {
        var walk = new ExecutorBench().Hear(new FenceOrdered(ExecutorBench.Order(standDown: false))).Later(1).Answered();
        walk.Off(walk.Now - Sec(0.5)).Later(0.3).Off();
        Assert.Equal(TimeSpan.Zero, Assert.Single(walk.Said).Proof!.Visible);
    }

    [Fact]
    public void A_later_attempt_measures_nothing()
    {
        var order = ExecutorBench.Order(standDown: false) with { FollowsAnAttempt = true };
        var walk = new ExecutorBench().Hear(new FenceOrdered(order)).Answered().Later(1).Off().Later(0.3).Off();
        Assert.Null(Assert.Single(walk.Said).Proof!.Visible);
    }

    private static DrillEnded Drill(string fault)
    {
        var player = new Player();
        player.Play($"devices bmc\nboot without-vm=tickets\nboot-time 120\n{fault}\ndrill rainbowdash\nrun 240\n----\n");
        return player.World.Journal.Entries.SelectMany(entry => entry.Events).OfType<DrillEnded>().Last();
    }
}
