using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The order in which a fencer sends, reads and listens: one reading and one command at a time.</summary>
public sealed class FenceExecutorOrderTests
{
    private static ExecutorBench Ordered(int levels = 1) => new ExecutorBench(levels).Hear(new FenceOrdered(ExecutorBench.Order()));

    private static ExecutorBench OrderedLate(FenceOrder order) => new ExecutorBench().Hear(new FenceOrdered(order), waited: 1.5);

    private static Instant Now(double seconds) => At(100 + seconds);

    private static ExecutorBench Tick(ExecutorBench walk) => walk.Hear(new FenceTick());

    [Fact]
    public void A_second_unanswered_command_does_not_make_up_for_the_first()
    {
        var walk = Ordered().Unanswered();
        for (var i = 0; i < 3; i++) walk.Later(0.3).Reads(Power.On);
        Assert.Equal(2, walk.Sets);
        walk.Unanswered().Later(0.1);
        walk.Sees(Verdict.Alive, walk.Now);
        Assert.Equal((FencerOutcome.StoodDown, false), (walk.Said[0].Outcome, walk.Said[0].AllAnswered));
    }

    [Fact]
    public void An_order_that_waited_for_a_command_comes_once()
    {
        var walk = Ordered().Hear(new FenceOrdered(ExecutorBench.Order(switching: 30))).Answered();
        Assert.Contains(new SendPowerOff(0, 30), walk.Effects);
        walk.Answered().Hear(new FenceOrdered(ExecutorBench.Order(switching: 40))).Answered().Off().Later(0.3).Off();
        Assert.Equal([20L, 30L, 40L], walk.Said.Select(s => s.Switch));
        Assert.Equal(FencerOutcome.Proven, walk.Said[2].Outcome);
    }

    [Fact]
    public void The_refusal_of_an_earlier_command_does_not_end_the_order_that_waited_for_it()
    {
        var walk = Ordered().Hear(new FenceOrdered(ExecutorBench.Order(switching: 30))).Hear(new PowerCommandEnded(true, true, "outside the time window"));
        Assert.Equal(20L, Assert.Single(walk.Said).Switch);
        Assert.Contains(new SendPowerOff(0, 30), walk.Effects);
    }

    [Fact]
    public void The_same_order_repeated_during_its_command_is_read_after_it() =>
        Assert.Equal([new ReadPower(0)], Ordered().Hear(new FenceOrdered(ExecutorBench.Order())).Answered().Effects);

    [Fact]
    public void Without_an_order_and_after_the_end_of_one_nothing_is_read_or_reported()
    {
        Assert.Empty(Tick(new ExecutorBench()).Effects);
        var walk = Ordered().Answered().Off().Later(0.3).Off();
        Assert.Equal(FencerOutcome.Proven, Assert.Single(walk.Said).Outcome);
        Assert.Empty(Tick(walk.Later(1)).Effects);
        Assert.Empty(walk.Off().Effects);
    }

    [Fact]
    public void One_question_is_asked_at_a_time()
    {
        var walk = Ordered().Answered();
        Assert.Empty(Tick(walk.Later(1)).Effects);
        // Requested before the new order's command: its answer is waited for.
        walk.Hear(new FenceOrdered(ExecutorBench.Order(switching: 30)));
        Assert.DoesNotContain(walk.Answered().Effects, e => e is ReadPower);
    }

    [Fact]
    public void A_host_that_is_heard_at_the_moment_of_a_power_reading_was_not_off()
    {
        var before = Ordered().Answered().Later(0.1);
        before.Sees(Verdict.Looking, before.Now).Off().Later(0.3).Off();
        Assert.Empty(before.Said);
        var after = Ordered().Answered().Later(0.1).Off();
        after.Sees(Verdict.Looking, after.Now).Later(0.3).Off();
        Assert.Empty(after.Said);
    }

    [Theory]
    [InlineData(Power.On)]
    [InlineData(Power.Unknown)]
    [InlineData(Power.Standby)]
    public void An_earlier_reading_that_was_not_off_is_no_first_reading(Power power)
    {
        var walk = new ExecutorBench().Reads(power).Later(0.3).Hear(new FenceOrdered(ExecutorBench.Order())).Answered().Off();
        Assert.Empty(walk.Said);
    }

    [Fact]
    public void How_soon_the_device_showed_it_off_is_measured_at_the_first_reading()
    {
        var walk = Ordered().Answered().Later(0.13).Off(source: "chassis 1").Later(0.3).Off(source: "chassis 2").Later(0.3).Off(source: "chassis 2");
        Assert.Equal(Sec(0.13), walk.Said[0].Proof!.Visible);
    }

    [Fact]
    public void An_order_that_comes_late_is_first_listened_for_and_read()
    {
        var walk = OrderedLate(ExecutorBench.Order());
        Assert.Equal([new WakeFencer(new Timers().Settle)], walk.Effects);
        for (var i = 0; i < 9; i++)
        {
            Assert.Equal([new ReadPower(0)], Tick(walk.Later(0.2)).Effects);
            Assert.Equal([new WakeFencer(new Timers().Settle)], walk.Reads(Power.On).Effects);
        }
        Tick(walk.Later(0.2)).Reads(Power.On);
        Assert.Equal(1, walk.Sets);
    }

    [Fact]
    public void A_host_that_reads_off_during_the_wait_is_not_proven_before_a_command() =>
        Assert.Empty(Tick(OrderedLate(ExecutorBench.Order()).Later(0.2)).Off().Later(0.3).Off().Later(0.3).Off().Said);

    [Fact]
    public void A_host_that_is_heard_during_the_wait_gets_no_command()
    {
        var walk = OrderedLate(ExecutorBench.Order()).Later(0.5);
        walk.Sees(Verdict.Alive, walk.Now);
        Assert.Equal((FencerOutcome.StoodDown, 0), (walk.Said[0].Outcome, walk.Sets));
    }

    /// <summary>Decided on a false "off" before the executor slept, and committed as it woke.</summary>
    [Fact]
    public void A_host_that_answers_during_the_wait_gets_no_command()
    {
        var walk = OrderedLate(ExecutorBench.Order()).Later(0.5).Sees(Verdict.AgentSilent, Now(-3));
        Assert.Equal((FencerOutcome.StoodDown, 0, true), (walk.Said[0].Outcome, walk.Sets, walk.Said[0].AllAnswered));
        walk = new ExecutorBench().Sees(Verdict.AgentSilent, Now(-3)).Hear(new FenceOrdered(ExecutorBench.Order()));
        Assert.Equal((FencerOutcome.StoodDown, 0), (walk.Said[0].Outcome, walk.Sets));
        // An operator's order is executed whatever answers, and so is one whose first command was sent.
        Assert.Equal([new SendPowerOff(0, 20)], new ExecutorBench().Sees(Verdict.AgentSilent, Now(-3)).Hear(new FenceOrdered(ExecutorBench.Order(standDown: false))).Effects);
        Assert.Empty(Ordered().Unanswered().Later(0.5).Sees(Verdict.AgentSilent, Now(-3)).Said);
    }

    /// <summary>The decision loop has heard the target, but that message to the fencer is queued behind the order.</summary>
    [Fact]
    public void A_sign_of_life_that_is_queued_behind_the_order_counts_before_it()
    {
        var walk = new ExecutorBench();
        var alive = Hears(Verdict.Alive, walk.Now);
        walk.Hear(new FenceOrdered(ExecutorBench.Order()), newest: alive);
        Assert.Equal((FencerOutcome.StoodDown, 0), (Assert.Single(walk.Said).Outcome, walk.Sets));
        // Before a later first command, too.
        walk = OrderedLate(ExecutorBench.Order()).Later(2.1);
        walk.Hear(new FenceTick(), newest: Hears(Verdict.Alive, walk.Now));
        Assert.Equal((FencerOutcome.StoodDown, 0), (Assert.Single(walk.Said).Outcome, walk.Sets));
        // A message that is older than the current view reverts nothing, and an unchanged one is not reported.
        walk = new ExecutorBench().Hear(new TargetSeen(Hears(Verdict.Silent, Now(-5))), newest: alive).Hear(new FenceOrdered(ExecutorBench.Order()));
        Assert.Equal(0, walk.Sets);
        var silent = Hears(Verdict.Silent, Now(-5));
        Assert.Equal(1, new ExecutorBench().Hear(new TargetSeen(silent), newest: silent).Hear(new FenceOrdered(ExecutorBench.Order()), newest: silent).Sets);
    }

    [Theory]
    [InlineData(-14.9, false)]
    [InlineData(-15.1, true)]
    public void Where_lost_agents_are_fenced_a_host_that_answers_has_the_grace_of_its_agent(double heard, bool switched)
    {
        var walk = new ExecutorBench(agentLost: true).Sees(Verdict.AgentSilent, Now(heard)).Hear(new FenceOrdered(ExecutorBench.Order()));
        Assert.Equal(switched ? 1 : 0, walk.Sets);
        // Out of reach it may have lived.
        walk = new ExecutorBench(agentLost: true);
        walk.Hear(new TargetSeen(Hears(Verdict.AgentSilent, Now(-30)) with { ReachedAt = Now(heard) })).Hear(new FenceOrdered(ExecutorBench.Order()));
        Assert.Equal(switched ? 1 : 0, walk.Sets);
        // If it was never heard, the age of its boot counts.
        walk = new ExecutorBench(agentLost: true).Later(-heard).Sees(Verdict.AgentSilent, null).Hear(new FenceOrdered(ExecutorBench.Order()));
        Assert.Equal(switched ? 1 : 0, walk.Sets);
    }

    [Fact]
    public void Only_an_order_that_a_sign_of_life_may_stop_waits_for_one()
    {
        Assert.Equal([new SendPowerOff(0, 20)], OrderedLate(ExecutorBench.Order(standDown: false)).Effects);
        Assert.Equal([new SendPowerOn(0)], OrderedLate(ExecutorBench.Order(on: true)).Effects);
    }

    [Fact]
    public void A_later_level_has_a_longer_timeout_and_a_failed_one_does_no_more()
    {
        var walk = Ordered(levels: 2).Answered().Later(21).Reads(Power.Unknown);
        Assert.Equal(FencerOutcome.LevelFailed, Assert.IsType<ReportFence>(Assert.Single(walk.Effects)).Report.Outcome);
        walk.Hear(new FenceOrdered(ExecutorBench.Order(level: 1))).Answered().Later(21).Reads(Power.Unknown);
        Assert.Single(walk.Said);
        for (var i = 0; walk.Said.Count < 2 && i < 5; i++) walk.Answered().Later(10).Reads(Power.Unknown);
        Assert.Equal((FencerOutcome.LevelFailed, 1), (walk.Said[1].Outcome, walk.Said[1].Level));
    }

    [Fact]
    public void A_heartbeat_soon_after_an_answered_command_does_not_stop_the_next()
    {
        var walk = Ordered().Answered().Later(0.5);
        walk.Sees(Verdict.Alive, walk.Now);
        Assert.Empty(walk.Said);
        for (var i = 0; i < 15; i++) walk.Later(0.3).Reads(Power.On);
        Assert.Equal([new SendPowerOff(0, 20)], walk.Effects);
        Assert.Empty(walk.Said);
    }

    [Fact]
    public void An_executor_that_is_woken_early_reads_no_sooner()
    {
        var walk = Ordered().Answered().Reads(Power.On);
        Assert.Equal([new WakeFencer(Sec(0.02))], Tick(walk.Later(0.03)).Effects);
    }

    [Fact]
    public void A_weak_sign_of_life_stops_nothing_after_an_unanswered_command()
    {
        var walk = Ordered().Later(2).Unanswered().Later(0.5);
        walk.Sees(Verdict.Looking, walk.Now);
        Assert.Empty(walk.Said);
    }

    /// <summary>Quorum is lost and returns before the end is recorded, which would then say nothing of a new command.</summary>
    [Theory]
    [InlineData(FencerOutcome.StoodDown, true)]
    [InlineData(FencerOutcome.StoodDown, false)]
    [InlineData(FencerOutcome.Proven, true)]
    [InlineData(FencerOutcome.Proven, false)]
    [InlineData(FencerOutcome.LevelFailed, true)]
    public void A_report_is_repeated_when_its_order_comes_again_and_nothing_is_sent(FencerOutcome outcome, bool answered)
    {
        var walk = Ordered().Hear(new PowerCommandEnded(answered, false, ""));
        if (outcome == FencerOutcome.Proven) walk.Off().Later(0.3).Off();
        if (outcome == FencerOutcome.LevelFailed) walk.Later(21).Reads(Power.Unknown);
        walk.Hear(new FenceOrdered(null)).Later(40).Hear(new FenceOrdered(ExecutorBench.Order()));
        Assert.Equal((1, outcome, answered), (walk.Sets, walk.Said[0].Outcome, walk.Said[0].AllAnswered));
        Assert.Equal([walk.Said[0], walk.Said[0]], walk.Said);
        Assert.Empty(Tick(walk.Later(1)).Effects);
        // Another power-off entry starts from nothing.
        walk.Hear(new FenceOrdered(ExecutorBench.Order(switching: 30))).Answered().Off().Later(0.3).Off();
        Assert.Equal((30L, true), (walk.Said[^1].Switch, walk.Said[^1].AllAnswered));
    }

    [Fact]
    public void A_next_level_goes_on_and_has_not_forgotten_the_unanswered_commands_of_the_one_before()
    {
        var walk = Ordered(levels: 2).Unanswered().Later(21).Reads(Power.Unknown);
        walk.Hear(new FenceOrdered(null)).Hear(new FenceOrdered(ExecutorBench.Order(level: 1)));
        Assert.Equal([new SendPowerOff(1, 20)], walk.Effects);
        walk.Answered().Off().Later(0.3).Off();
        Assert.Equal((FencerOutcome.Proven, false), (walk.Said[^1].Outcome, walk.Said[^1].AllAnswered));
    }

    /// <summary>Without a majority the tries are numbered from one again each time it is lost.</summary>
    [Fact]
    public void An_order_to_power_on_that_comes_again_is_carried_out_again()
    {
        var on = new FenceOrdered(ExecutorBench.Order(switching: -1, on: true));
        var walk = new ExecutorBench().Hear(on).Answered().Reads(Power.On).Hear(new FenceOrdered(null)).Hear(on);
        Assert.Equal([new SendPowerOn(0)], walk.Effects);
    }
}
