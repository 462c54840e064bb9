using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The watchdog drill of rainbowdash, which has no VMs, and what its result is worth. The witness measures.</summary>
public sealed class WatchdogDrillTests
{
    private static readonly WatchdogConfig Dog = new("/dev/watchdog0", Sec(10), false, true);
    private static readonly WatchdogReport Live = new(WatchdogCondition.Live, Sec(10), "") { Device = Dog.Device, Identity = "i6300ESB" };
    private static readonly DrilledTimer Timer = new(Dog.Device, Live.Identity, Sec(10), Sec(10), Joins(B).Macs);
    private static readonly DrillWatchdog Order = new(B, "operator");

    [Fact]
    public void A_host_that_is_reset_in_time_and_boots_is_protected_by_its_watchdog_alone()
    {
        Site().Decides().ThenNothing("rainbowdash cannot be fenced reliably: its watchdog counts only after a drill", alarm: true);
        var c = SilentAfter(9.9);
        c.Decides().ThenRecords<WatchdogDrillTimed>(timed => timed.SilentAfter == Sec(9.9));
        c.Settle();
        c.Later(60).Decides().ThenNothing("waiting for it to be reset, and to boot");
        Assert.NotNull(WatchdogProtection.WhyNot(c.State, B));
        c.And(Joins(B, 2)).Decides().ThenNothing("it is starting up");
        c.And(Admits(B, 2)).Decides()
            .ThenBecause("good: reset after 9.9 s of at most 11.1 s, so a failover by its watchdog takes at most 38 s");
        c.Settle();
        Assert.Null(WatchdogProtection.WhyNot(c.State, B));
        c.Sees(B, Verdict.Alive).Decides().ThenSaysNo("rainbowdash cannot be fenced");
    }

    [Fact]
    public void A_reset_is_timed_before_suspect_after_ends_because_the_host_may_boot_sooner()
    {
        var c = Unfed().Later(12).Sees(B, Verdict.Looking, heardAgo: 2);
        c.Decides().ThenRecords<WatchdogDrillTimed>(timed => timed.SilentAfter == Sec(10));
        c.Settle();
        c.Later(5).And(Joins(B, 2), Admits(B, 2)).Decides().ThenBecause("good: reset after 10.0 s");
    }

    [Theory]
    [InlineData(6, 3, Verdict.Looking)]
    [InlineData(11.5, 1, Verdict.Looking)]
    [InlineData(13, 3, Verdict.AgentSilent)]
    public void A_short_stall_or_a_silent_agent_is_not_taken_for_the_reset(double seconds, double heardAgo, Verdict verdict) =>
        Unfed().Later(seconds).Sees(B, verdict, heardAgo).Decides().ThenNothing("waiting for it to be reset");

    [Fact]
    public void The_host_opens_its_timer_and_stops_feeding_it_once_that_is_recorded()
    {
        var c = Site().After(Order).As(B);
        Assert.Equal(WatchdogMode.Hold, Feeding(c));
        c.Decides().ThenRecordsNo<WatchdogLeftUnfed>();
        c.Sees(v => v with { Watchdog = Live }).Decides().ThenRecords<WatchdogLeftUnfed>(e => e.Timer.Identity == Live.Identity);
        c.Settle();
        Assert.Equal(WatchdogMode.Starve, Feeding(c));
        Assert.NotEqual(WatchdogMode.Starve, Feeding(c.As(B, run: 2)));
    }

    [Fact]
    public void The_host_may_own_no_VM_until_the_drill_is_over()
    {
        var c = Site().After(Order).As(B);
        c.Settle();
        Assert.False(c.State.Host(B).IsFit);
        Assert.True(c.And(new WatchdogDrillEnded(B, WatchdogDrillOutcome.Aborted)).State.Host(B).IsFit);
    }

    [Fact]
    public void A_watchdog_drill_is_refused_where_it_would_hurt_or_cannot_be_measured()
    {
        Site().Commands(Order with { Host = A }).ThenNothing("a drill is for a host without VMs");
        Site().As(A).Sees(W, Verdict.Silent).Commands(Order).ThenNothing("witness sends no heartbeats, and the quorum could be lost");
        Site().As(B).Commands(Order).ThenNothing("cannot time its own reset");
        Site().After(Order).Commands(Order).ThenNothing("already in a drill");
        Site().After(Order).Commands(new Unprotect("operator")).ThenNothing("is in a watchdog drill");
        Site().Commands(new DrillHost(B, "operator")).ThenNothing("run actorha fence drill rainbowdash --watchdog");
        TheSite().As(W).Commands(Order).ThenNothing("has no watchdog");
    }

    [Fact]
    public void The_host_feeds_again_when_a_VM_appears_or_another_member_is_lost()
    {
        Aborts(Unfed().As(B).Sees(Mail, VmCondition.Running), "a VM may be running on it");
        Aborts(Unfed().As(B).Sees(W, Verdict.Silent), "the quorum could be lost");
        Aborts(Unfed().As(B).Sees(v => v with { Stopping = true }), "its agent stops");
    }

    [Fact]
    public void A_timer_that_still_has_an_earlier_timeout_is_not_drilled() =>
        Aborts(Site().After(Order).As(B).Sees(v => v with { Watchdog = Live with { Set = Sec(20), Timeout = Sec(20) } }),
            "earlier settings");

    [Fact]
    public void A_host_that_outlives_its_timeout_has_failed_by_its_own_clock_and_by_the_observers()
    {
        Unfed().Later(11).Sees(B, Verdict.Alive).Decides().ThenRecordsNo<WatchdogDrillEnded>();
        IsLate(SilentAfter(11.2));
        IsLate(Unfed().Later(11.2).As(B));
        var onlyCutOff = SilentAfter(10);
        onlyCutOff.Settle();
        IsLate(onlyCutOff.Later(5).Sees(B, Verdict.Alive));

        static void IsLate(Case c) => c.Decides().ThenRecords<WatchdogDrillEnded>(e => e.Outcome == WatchdogDrillOutcome.Late);
    }

    [Fact]
    public void An_end_that_may_have_another_cause_is_no_result()
    {
        Aborts(SilentAfter(5), "too early for its watchdog");
        Aborts(SilentAfter(10).And(Asks(B, A)), "it is being fenced");
        Aborts(SilentAfter(10).And(new HostLeaving(B, I(1))), "it is being shut down");
        Aborts(SilentAfter(10).And(new AgentStarted(B, RunOf(B, 2), "1")), "its agent has restarted");
        Aborts(Unfed().Later(10).And(Joins(B, 2)), "the time was not measured");
        var agentDied = SilentAfter(10).Later(10);
        agentDied.Sees(v => v with { Peers = v.Peers.SetItem(B, v.Peer(B) with { AnsweredAt = v.Now - Sec(2) }) });
        Aborts(agentDied, "its agent fell silent before the reset");
    }

    [Fact]
    public void An_observer_that_was_away_measures_nothing()
    {
        Aborts(SilentAfter(10).Sees(v => v with { LateAt = v.Now - Sec(11) }), "could not measure");
        Aborts(SilentAfter(10).Sees(v => v with { HearsSince = v.Now - Sec(1) }), "could not measure");
        Aborts(SilentAfter(10).And(new AgentStarted(W, RunOf(W, 2), "1")).As(A), "the agent of witness has restarted");
    }

    [Fact]
    public void A_drill_that_gets_nowhere_ends_and_leaves_the_earlier_result()
    {
        Aborts(Site().After(Order).Later(61), "has not opened its watchdog");
        var c = Drilled(Timer).And(Began(2), new WatchdogLeftUnfed(B, Timer), new WatchdogDrillTimed(B, Sec(10))).Later(1201);
        Aborts(c, "did not join within 20 min: look at its console");
        c.Settle();
        Assert.Null(WatchdogProtection.WhyNot(c.State, B));
    }

    [Fact]
    public void Softdog_never_counts() =>
        Assert.Contains("softdog", WatchdogProtection.WhyNot(Drilled(Timer with { Identity = "Software Watchdog" }).State, B));

    [Fact]
    public void A_drill_is_void_with_another_device_timeout_driver_or_machine()
    {
        Assert.Null(WatchdogProtection.WhyNot(Drilled(Timer).And(Configures(Alone(Dog), 2)).State, B));
        IsVoid(Drilled(Timer).And(Configures(Alone(Dog with { Device = "/dev/watchdog1" }), 2)), "has changed");
        IsVoid(Drilled(Timer).And(Configures(Alone(Dog with { Timeout = Sec(12) }), 2)), "has changed");
        IsVoid(Drilled(Timer).And(Joins(B, 3) with { Macs = ["02:00:00:00:00:09"] }), "its machine has changed");
        IsVoid(Drilled(Timer).And(Joins(B, 3, canSleep: "mem")), "sleep");
        IsVoid(Drilled(Timer).Runs(Mail, B, 9, life: 2), "not armed");
        var c = Drilled(Timer).As(B, life: 2).Sees(v => v with { Watchdog = Live });
        Assert.DoesNotContain(c.Settle(), e => e is WatchdogDrillVoided);
        c.Sees(v => v with { Watchdog = Live with { Identity = "iTCO_wdt" } }).Settle();
        IsVoid(c, "only after a drill");

        static void IsVoid(Case c, string why) => Assert.Contains(why, WatchdogProtection.WhyNot(c.State, B));
    }

    [Theory]
    [InlineData(WatchdogDrillOutcome.Passed, true)]
    [InlineData(WatchdogDrillOutcome.Aborted, false)]
    [InlineData(WatchdogDrillOutcome.Late, false)]
    public void Only_a_watchdog_that_has_passed_its_drill_frees_a_VM_and_the_forecast_says_so(WatchdogDrillOutcome outcome, bool isProof)
    {
        var c = Site().As(B).And(Began(1) with { Host = A }, new WatchdogLeftUnfed(A, Timer with { Macs = Joins(A).Macs }));
        c.And(new WatchdogDrillTimed(A, Sec(10)), new WatchdogDrillEnded(A, outcome));
        c.And(new WatchdogArmed(A, I(1), Sec(10), Sec(6), ""));
        Assert.Equal(isProof, Forecast.Of(c.State, c.View, A, new([A, B, W])).Obstacle is null);
        c.And(Asks(A, B)).Later(40).Sees(A, Verdict.Silent, 42);
        Assert.Equal(isProof, c.Settle().Any(e => e is HostFenced));
    }

    private static Action<World.Site.Builder> Alone(WatchdogConfig watchdog) => b =>
    {
        foreach (var host in b.Hosts.Keys.ToList()) b.Hosts[host] = b.Hosts[host] with { Fencing = [], Watchdog = watchdog };
    };

    private static Case Site() => TheSite(Alone(Dog)).As(W);

    private static WatchdogDrillBegan Began(int life) => new(B, I(life), W, RunOf(W), RunOf(B), "operator");

    private static Case Unfed() => Site().After(Order).And(new WatchdogLeftUnfed(B, Timer));

    private static Case SilentAfter(double seconds) => Unfed().Later(seconds + 2).Sees(B, Verdict.Silent, heardAgo: 2);

    private static Case Drilled(DrilledTimer timer) => Site().And(
        Began(1), new WatchdogLeftUnfed(B, timer), new WatchdogDrillTimed(B, Sec(10)), Joins(B, 2), Admits(B, 2),
        new WatchdogDrillEnded(B, WatchdogDrillOutcome.Passed));

    private static WatchdogMode Feeding(Case c) => WatchdogFeed.Empty.Order(c.State, c.View, null).Mode;

    private static void Aborts(Case c, string why) =>
        c.Decides().ThenBecause(why).ThenRecords<WatchdogDrillEnded>(e => e.Outcome == WatchdogDrillOutcome.Aborted);
}
