using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

// When a watchdog is armed, and with which times.
public sealed partial class WatchdogRuleTests
{
    private static Case Owner(Case site) => site.As(A).Sees(v => v with { Watchdog = Live });

    [Fact]
    public void An_undrilled_watchdog_is_disarmed_and_its_alarm_names_the_drill()
    {
        var c = Owner(Undrilled().And(Arms(A)));
        Assert.Contains(c.Settle(), e => e is WatchdogSuspended);
        c.Decides().ThenNothing("actorha fence drill applejack --watchdog", alarm: true);
        Assert.Equal(WatchdogMode.Release, WatchdogFeed.Empty.Order(c.State, c.View, null).Mode);
    }

    [Fact]
    public void An_undrilled_watchdog_that_an_older_version_has_armed_is_no_proof()
    {
        var c = Silent().With(s => s.With(A, h => h with { WatchdogDrilled = null })).Later(1000);
        ThatSeesAgain(c).Decides().ThenRecordsNo<HostFenced>().ThenSays("counts only after a drill", alarm: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_drilled_softdog_counts_only_where_it_is_forced(bool isForced)
    {
        var s = Case.TheSite(site => site.Hosts[A] = site.Hosts[A] with { Watchdog = Dog with { ForceSoftdog = isForced } }).State;
        var timer = new DrilledTimer(Dog.Device, WatchdogProtection.SoftwareIdentity, Sec(10), Sec(10), s.Host(A).Macs);
        s = s.With(A, h => h with { WatchdogDrilled = new(timer, Sec(10), 1) });
        Assert.Equal(isForced, WatchdogProtection.WhyNoProof(s, A) is null);
    }

    [Theory]
    [InlineData("rainbowdash")]
    [InlineData("witness")]
    public void It_is_disarmed_while_a_member_is_silent_and_armed_when_that_is_back(string member)
    {
        var c = Owner(WithDogs().And(Arms(A))).Sees(new MemberName(member), Verdict.Silent);
        c.Settle();
        Assert.Null(c.State.Host(A).Watchdog);
        c.Sees(new MemberName(member), Verdict.Alive).Decides().ThenRecords<WatchdogArmed>();
    }

    [Theory]
    [InlineData("rainbowdash", 5, true)]
    [InlineData("rainbowdash", 20, false)]
    [InlineData("witness", 20, true)]
    public void A_member_without_its_agent_still_votes_but_takes_no_vms(string member, double seconds, bool staysArmed)
    {
        var c = Owner(WithDogs().And(Arms(A))).Sees(new MemberName(member), Verdict.AgentSilent, seconds);
        c.Settle();
        Assert.Equal(staysArmed, c.State.Host(A).Watchdog is not null);
    }

    [Fact]
    public void A_suspension_allows_starts_in_its_own_boot_only()
    {
        var c = WithDogs().And(new VmReleased(Mail, E(1), false), IsLast(B));
        Assert.Null(Breach(c.State, new VmAssigned(Mail, B, I(1), E(9))));
        Assert.Null(c.And(Joins(B, 2)).State.Host(B).WhyWatchdogIsSuspended);
    }

    [Fact]
    public void Other_times_apply_at_once()
    {
        var c = Owner(WithDogs().And(Arms(A)));
        c.And(new ConfigurationApplied(2, "sha2", "", SiteDefaults.Complete(c.State.Config, key => key.StartsWith("vms.", StringComparison.Ordinal)), "operator")).Settle();
        Assert.Equal(SiteDefaults.FeedForWithOneLink, c.State.Host(A).Watchdog?.FeedFor);
    }

    [Theory]
    [InlineData(true, 26.26)]
    [InlineData(false, Wait)]
    public void A_timeout_is_saved_only_if_the_device_stays_open(bool staysOpen, double wait)
    {
        var site = WithDogs().And(Arms(A) with { StaysOpen = !staysOpen });
        var c = site.As(A).Sees(v => v with { Watchdog = Live with { StaysOpen = staysOpen } });
        c.Settle();
        Assert.Equal(wait, c.State.Host(A).Watchdog!.Wait().TotalSeconds, precision: 2);
    }

    [Theory]
    [InlineData(10, 10, 10.0, 10)] // A chip that counts once.
    [InlineData(5, 10, 9.6, 10)] // Intel's, drilled at half.
    [InlineData(10, 20, 19.5, 20)] // Intel's, drilled at the whole timeout.
    [InlineData(5, 10, 4.8, 20)] // Intel's, which has counted only once on this board.
    public void A_chip_is_set_as_its_drill_has_shown(int set, int within, double measured, int ordered)
    {
        var c = WithDogs().With(s => Drilled(s, A, set, within, measured)).As(A);
        var order = WatchdogFeed.Empty.Order(c.State, c.View, null);
        Assert.Equal((WatchdogMode.Hold, Sec(ordered)), (order.Mode, order.Timeout));
    }

    [Fact]
    public void Without_quorum_an_armed_host_announces_its_reset() =>
        Owner(WithDogs().And(Arms(A))).Sees(v => v with { Quorate = false }).Decides()
            .ThenSays("the watchdog of applejack resets it", alarm: true)
            .ThenSaysNo("keep running");
}
