using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

// The terms of a site whose second link or etcd has failed.
public sealed partial class WatchdogRuleTests
{
    [Fact]
    public void A_host_whose_second_link_has_failed_disarms_and_then_arms_with_the_times_of_one_link()
    {
        var c = WithoutCable(takeoverWithin: 96);
        c.Decides().ThenRecords<WatchdogDisarmed>().ThenRecordsNo<WatchdogArmed>();
        c.Settle();
        Assert.Equal(Sec(65), c.State.Host(A).Watchdog?.FeedFor);
        c.Decides().ThenSays("without it, a failover by the watchdog of applejack takes", alarm: true);
    }

    [Fact]
    public void It_stays_disarmed_if_its_limit_does_not_allow_those_times()
    {
        var c = WithoutCable(takeoverWithin: 70);
        c.Settle();
        Assert.Contains("second link has failed", c.State.Host(A).WhyWatchdogIsSuspended);
        c.Decides().ThenSays("its VMs wait for an operator if it fails together with its fence device", alarm: true);
    }

    [Fact]
    public void A_longer_time_that_is_configured_is_not_shortened()
    {
        var c = WithoutCable(takeoverWithin: 200, feedFor: Sec(120));
        c.Settle();
        Assert.Equal(Sec(120), c.State.Host(A).Watchdog?.FeedFor);
    }

    [Theory]
    [InlineData("witness", 55, true)]
    [InlineData("witness", 60, false)]
    [InlineData("rainbowdash", 60, false)]
    [InlineData("applejack", 60, false)]
    public void It_is_disarmed_while_any_of_three_voters_has_been_down_for_a_minute(string voter, int seconds, bool staysArmed)
    {
        var c = WithSilentVoter(new(voter), seconds);
        c.Settle();
        Assert.Equal(staysArmed, c.State.Host(A).Watchdog is not null);
    }

    [Fact]
    public void A_silent_voter_is_an_alarm_after_half_a_minute_unless_its_member_is_silent_too()
    {
        Assert.Empty(AlarmsOf(WithSilentVoter(W, 25)));
        Assert.Empty(AlarmsOf(WithSilentVoter(W, 35).Sees(W, Verdict.Silent)));
        Assert.StartsWith(
            "the etcd member of witness has not responded to this member for 35 s: without it, the watchdog of applejack is not armed",
            Assert.Single(AlarmsOf(WithSilentVoter(W, 35))));

        static IEnumerable<string> AlarmsOf(Case c) => SilentVoters.Alarms(c.State, c.View).Select(alarm => alarm.Because);
    }

    private static Case WithSilentVoter(MemberName voter, int seconds) =>
        Owner(WithDogs().And(Arms(A))).Sees(v => v with { SilentVoters = v.SilentVoters.Add(voter, v.Now - Sec(seconds)) });

    private static Case WithoutCable(int takeoverWithin, TimeSpan? feedFor = null)
    {
        var site = TheSite(b =>
        {
            b.OnSecondLink.AddRange([A, B]);
            b.Hosts[A] = b.Hosts[A] with { Watchdog = Dog with { TakeoverWithin = Sec(takeoverWithin), FeedFor = feedFor } };
        });
        return Owner(site.With(s => Drilled(s, A)).And(Arms(A))).Sees(v => v with
        {
            Links = new() { Paths = [new(World.Network.Second, B, IsHeard: false, v.Now - Sec(60)) { HasFailed = true }] },
        });
    }
}
