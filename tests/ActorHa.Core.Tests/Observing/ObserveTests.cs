using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>In observe mode the fencing rules run, and only what they would have done is recorded.</summary>
public sealed class ObserveTests
{
    private static Outage OutageOf(Case c) => c.State.Observation!.Outages.Single();

    private static Case WouldHaveFenced()
    {
        var c = Observed.Site().Sees(A, Verdict.Silent, heardAgo: 1.6);
        c.Settle();
        c.Later(0.4).Sees(v => v with { HearsSince = At(0) }).Settle();
        return c;
    }

    [Fact]
    public void A_host_without_power_would_have_been_fenced_and_nothing_is_ordered()
    {
        var c = Observed.Site().Sees(A, Verdict.PoweredOff, heardAgo: 0.5, power: Power.Off);
        Assert.Equal([typeof(WouldRequestFence), typeof(OutageBegan), typeof(WouldPowerOff)], c.Settle().Select(e => e.GetType()));
        var failover = OutageOf(c).Failover!;
        Assert.Equal((Sec(0.5), true), (failover.PowerOffAfter, failover.ReadsOff));
        Assert.Equal([KeyValuePair.Create(Lists, B), KeyValuePair.Create(Mail, B)], failover.Targets);
        Assert.Empty(c.Orders().Fences);
        Assert.All(c.Orders().Vms.Values, order => Assert.Equal(VmMode.Watch, order.Mode));
        Assert.True(c.State.Host(A).IsFit);
    }

    [Fact]
    public void A_silent_host_is_challenged_first_and_its_answer_prevents_the_power_off()
    {
        var c = Observed.Site().Sees(A, Verdict.Silent, heardAgo: 1.6);
        Assert.IsType<WouldRequestFence>(Assert.Single(c.Settle()));
        c.As(A).Sees(Mail, VmCondition.Running).Sees(Lists, VmCondition.Running);
        Assert.IsType<WouldWithdrawFence>(Assert.Single(c.Settle()));
        Assert.Empty(c.As(B).Later(1).Sees(A, Verdict.Silent, heardAgo: 2.6).Settle());
    }

    [Fact]
    public void A_host_that_is_heard_again_in_the_same_boot_would_have_been_a_mistake()
    {
        var c = WouldHaveFenced();
        Assert.Equal(Sec(2), OutageOf(c).Failover!.PowerOffAfter);
        c.Later(1).Sees(A, Verdict.Alive);
        c.Sees(v => v with { Silences = Silences.None with { Ended = [new(A, v.Now, Sec(3), Sec(3), false)] } }).Settle();
        Assert.True(OutageOf(c).IsMistake);
        Assert.Equal(Sec(3), OutageOf(c).End!.Away);
        Assert.Equal(new TimerAdvice(Sec(3.2), null), TimerAdvice.Of(c.State.Observation!, c.State.Config));
        Assert.StartsWith("applejack was silent for 3 s", SilenceRules.Warning(c.State));
    }

    [Fact]
    public void A_long_silence_is_named_after_observe_mode_too_until_the_timer_outlasts_it_or_it_is_accepted()
    {
        var s = Case.TheSite().And(new HostSilencesRecorded(A, Sec(4), 1)).State;
        Assert.StartsWith("applejack was silent for 4 s", SilenceRules.Warning(s));
        Assert.Null(SilenceRules.Warning(s with { Config = SiteDefaults.Complete(s.Config, _ => false) }));
        Assert.Null(SilenceRules.Warning(s with { Config = s.Config with { AcceptedRisks = ["silence/applejack"] } }));
    }

    [Fact]
    public void A_host_that_has_rebooted_is_no_mistake_and_lengthens_no_timer()
    {
        var c = WouldHaveFenced().Later(60).And(Observed.Runs(B, Mail));
        Assert.Equal(0, OutageOf(c).VmsBack);
        c.And(Joins(A, 2), Observed.Runs(A, Lists));
        Assert.Equal(c.Index, OutageOf(c).VmsBack);
        c.Sees(A, Verdict.Alive).Settle();
        Assert.Equal((true, false), (OutageOf(c).End!.Rebooted, OutageOf(c).IsMistake));
        Assert.Equal(Sec(0.8), TimerAdvice.Of(c.State.Observation!, c.State.Config).SuspectAfter);
    }

    [Fact]
    public void An_outage_of_a_host_that_could_not_be_fenced_says_why()
    {
        var c = Observed.Site(armed: false).Sees(A, Verdict.Silent, heardAgo: 10);
        c.Settle();
        Assert.Null(OutageOf(c).Failover);
        Assert.Contains("has not been verified", OutageOf(c).WhyNotFenced);
    }

    [Fact]
    public void A_second_process_of_a_vm_is_recorded_and_not_killed()
    {
        var c = Observed.Site("qemu").Sees(Mail, VmCondition.Running);
        Assert.IsType<VmsObserved>(Assert.Single(c.Settle()));
    }

    [Fact]
    public void No_watchdog_is_touched()
    {
        var watchdog = new WatchdogConfig("/dev/watchdog0", Sec(10), false, true);
        var c = Observed.Site(change: b => b.Hosts[B] = b.Hosts[B] with { Watchdog = watchdog }).Sees(Tickets, VmCondition.Running);
        Assert.Equal(WatchdogMode.Leave, WatchdogFeed.Empty.Order(c.State, c.View, null).Mode);
    }

    [Fact]
    public void An_entry_that_permits_an_action_breaks_an_invariant()
    {
        var s = Observed.Site("qemu").State;
        foreach (var e in new Event[] { Asks(A, B), new VmAssigned(Tickets, B, I(1), E(9)), new PowerOnOrdered(A, B, RunOf(B), "ann") })
            Assert.Contains("in observe mode", Invariants.Breach(s, new JournalLine().Entry(B, e), s));
    }

    [Fact]
    public void Commands_that_would_act_are_refused_with_the_way_out()
    {
        Command[] commands =
        [
            new WantVm(Mail, false, "ann"), new MoveVm(Mail, B, "ann"), new PowerHost(A, false, true, "ann"), new DrillHost(A, "ann"),
            new PowerHost(A, true, false, "ann"), new SetStandby(A, true, "ann"), new ConfirmFence(A, "applejack", "ann"),
        ];
        foreach (var command in commands) Observed.Site().Commands(command).ThenNothing("actorha protect");
    }

    [Fact]
    public void A_hook_that_still_asks_is_let_pass_only_by_a_quorate_member()
    {
        var (c, request) = (Observed.Site(), new RequestStart(Tickets, Backup));
        Assert.True(CommandDecider.Decide(c.State, c.View, request).IsAlreadySo);
        Assert.True(CommandDecider.Decide(c.State, c.View with { Quorate = false }, request).IsForAnotherMember);
    }

    [Theory]
    [InlineData(false, 3.0, 3.0)]
    [InlineData(true, 3.0, 2.0)]
    public void A_silence_is_measured_between_signs_of_life(bool answersOnce, double away, double unanswered)
    {
        var c = Observed.Site().Sees(A, Verdict.Silent, heardAgo: 3);
        void Then(PeerView next) =>
            c.Sees(v => v with { Silences = v.Silences.Note(c.State, v, A, next), Peers = v.Peers.SetItem(A, next) });
        if (answersOnce) Then(c.View.Peer(A) with { Verdict = Verdict.AgentSilent, AnsweredAt = c.View.Now - Sec(1) });
        Assert.Empty(c.View.Silences.Ended);
        Then(Hears(Verdict.Alive, c.View.Now));
        Assert.Equal(new Silence(A, c.View.Now, Sec(away), Sec(unanswered), false), c.View.Silences.Ended.Single());
        c.Settle();
        Assert.Equal(Sec(unanswered), c.State.Observation!.Longest(A, onlyAgent: false));
    }

    [Fact]
    public void A_silence_in_which_this_member_heard_nobody_is_not_held_against_the_host()
    {
        var c = Observed.Site().Sees(A, Verdict.Silent, heardAgo: 3).Sees(v => v with { HearsSince = null });
        c.Sees(v => v with { Silences = v.Silences.Note(c.State, v, A, Hears(Verdict.Alive, v.Now)) }).Sees(A, Verdict.Alive);
        Assert.Single(c.View.Silences.Ended);
        Assert.Empty(c.Settle());
    }
}
