using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

// The terms of a site whose second link or etcd has not been seen to work.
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
        Assert.Contains("second link is not known to work", c.State.Host(A).WhyWatchdogIsSuspended);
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
    [InlineData("witness")]
    [InlineData("rainbowdash")]
    [InlineData("applejack")]
    public void It_is_disarmed_as_soon_as_any_of_three_voters_does_not_keep_up(string voter) =>
        Assert.False(IsArmedAfter(new(voter), "+++-"));

    /// <summary>Each sign is one round of probes since the agent's start.</summary>
    [Theory]
    [InlineData("", false)]
    [InlineData("++", false)]
    [InlineData("+++", true)]
    [InlineData("----+++", true)]
    [InlineData("+++-++", false)]
    [InlineData("+++---+++", true)]
    [InlineData("+++-+++-+++", false)]
    [InlineData("+-+-++++++++++++++++++++++++", false)]
    [InlineData("+-+-+++++++++++++++++++++++++", true)]
    [InlineData("+-+++++++++++++++++++++++++-+++", true)]
    public void A_voter_must_keep_up_for_ten_seconds_and_after_a_relapse_for_two_minutes(string rounds, bool isArmed) =>
        Assert.Equal(isArmed, IsArmedAfter(W, rounds));

    [Fact]
    public void It_is_disarmed_while_etcd_is_nearly_full()
    {
        var c = Owner(WithDogs().And(Arms(A))).Sees(v => v with { NearlyFull = "etcd's database on witness uses 85 % of its quota" });
        c.Settle();
        Assert.Equal("etcd is nearly full", c.State.Host(A).WhyWatchdogIsSuspended);
    }

    [Theory]
    [InlineData("+++-", false)]
    [InlineData("+++-+-", true)]
    [InlineData("+++-------", true)]
    [InlineData("-------+-", true)]
    public void A_voter_that_flaps_or_stays_slow_is_an_alarm_that_names_the_cost(string rounds, bool isAlarm)
    {
        var c = WithRounds(W, rounds);
        const string Alarm = "the etcd member of witness is too slow, or is lost again and again: without it, the watchdog of applejack";
        Assert.Equal(isAlarm, SilentVoters.Alarms(c.State, c.View).Any(alarm => alarm.Because.StartsWith(Alarm, StringComparison.Ordinal)));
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

    private static bool IsArmedAfter(MemberName voter, string rounds)
    {
        var c = WithRounds(voter, rounds);
        c.Settle();
        return c.State.Host(A).Watchdog is not null;
    }

    private static Case WithRounds(MemberName voter, string rounds) =>
        Owner(WithDogs().And(Arms(A))).Sees(v => v with { VoterEvidence = v.VoterEvidence.SetItem(voter, EvidenceAfter(rounds)) });

    private static Case WithSilentVoter(MemberName voter, int seconds) =>
        WithRounds(voter, "-").Sees(v => v with { SilentVoters = v.SilentVoters.Add(voter, v.Now - Sec(seconds)) });

    private static Case WithoutCable(int takeoverWithin, TimeSpan? feedFor = null)
    {
        var site = TheSite(b =>
        {
            b.OnSecondLink.AddRange([A, B]);
            b.Hosts[A] = b.Hosts[A] with { Watchdog = Dog with { TakeoverWithin = Sec(takeoverWithin), FeedFor = feedFor } };
        });
        return Owner(site.With(s => Drilled(s, A)).And(Arms(A))).Sees(v => v with
        {
            Links = new() { Paths = [new(World.Network.Second, B, IsHeard: false, v.Now - Sec(60))] },
        });
    }
}
