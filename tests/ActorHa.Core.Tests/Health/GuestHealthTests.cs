using ActorHa.World;
using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Moments that the stories in <c>health/</c> cannot arrange: old findings, a delayed agent, a prober that is at fault.</summary>
public sealed class GuestHealthTests
{
    private static readonly ProbeAnswer Refused = new(ProbeOutcome.Fails, "connection refused");
    private static readonly ProbeAnswer Silence = new(ProbeOutcome.Unreachable, "no answer");

    private readonly HealthMonitor _monitor = new();
    private ProbeAnswer _disks = ProbeAnswer.Ok;

    [Fact]
    public void A_probe_that_cannot_run_raises_an_alarm_and_is_no_failure()
    {
        var c = Answering(ProbeKind.Command);
        Run(c, 60, _ => new(ProbeOutcome.Unknown, "no such program"));
        c.Decides().ThenNothing("cannot be checked (probe service: no such program)", alarm: true);
    }

    [Fact]
    public void A_guest_whose_checks_are_paused_does_not_fail_until_the_pause_is_over()
    {
        var c = Answering(ProbeKind.Tcp).After(new PauseChecks(Mail, Sec(100), "ann"));
        Run(c, 90, _ => Refused);
        Assert.Empty(c.Settle());
        Run(c, 11, _ => Refused);
        Assert.IsType<GuestChecksPaused>(Assert.Single(c.Settle()));
        Run(c, 30, _ => Refused);
        c.Decides().ThenRecords<GuestFailed>();
    }

    [Fact]
    public void A_pause_calls_off_a_restart_that_was_ordered_and_ends_with_a_failover()
    {
        var c = Answering(ProbeKind.Tcp).And(
            new GuestFailed(Mail, E(1), FailureCause.Probe, "refused"), new GuestRestartOrdered(
                Mail, E(1), FailureCause.Probe, "failed", A));
        Assert.Null(c.After(new PauseChecks(Mail, Sec(100), "ann")).State.Vm(Mail).Health!.Restart);
        Assert.Null(CheckPause.Of(c.And(new VmReleased(Mail, E(1), false)).Runs(Mail, B, 9).State.Vm(Mail)));
    }

    [Fact]
    public void Misses_while_this_agent_was_delayed_do_not_count()
    {
        var c = Answering(ProbeKind.Tcp);
        for (var i = 0; i < 20; i++) Run(c.Sees(v => v with { LateAt = v.Now + Sec(1) }), 1, _ => Silence);
        c.Decides().ThenRecordsNo<GuestFailed>();
        Run(c, 6, _ => Silence);
        c.Decides().ThenRecords<GuestFailed>();
    }

    [Fact]
    public void A_reset_gives_the_probes_their_grace_again()
    {
        var c = Answering(ProbeKind.Tcp);
        _monitor.Hear(Mail, c.View.Vms[Mail].Pid, GuestSign.ResetByGuest, "", c.View.Now);
        Run(c, 19, _ => Refused);
        c.Decides().ThenRecordsNo<GuestFailed>();
        Run(c, 6, _ => Refused);
        c.Decides().ThenRecords<GuestFailed>(e => e.Cause == FailureCause.Probe);
    }

    [Fact]
    public void Reboots_between_which_the_probes_answered_are_no_reset_loop()
    {
        var c = Answering(ProbeKind.Tcp);
        for (var i = 0; i < 10; i++)
        {
            _monitor.Hear(Mail, c.View.Vms[Mail].Pid, GuestSign.ResetByGuest, "", c.View.Now);
            Run(c, 1, _ => Refused);
            c.Decides().ThenRecordsNo<GuestFailed>();
            Run(c, 3, _ => ProbeAnswer.Ok);
        }
    }

    [Fact]
    public void A_crash_of_an_earlier_process_says_nothing_about_this_one()
    {
        var c = Answering(ProbeKind.Tcp);
        _monitor.Hear(Mail, c.View.Vms[Mail].Pid + 1, GuestSign.Crashed, "the guest panicked", c.View.Now);
        Run(c, 5, _ => ProbeAnswer.Ok);
        c.Decides().ThenQuiet();
    }

    [Fact]
    public void A_finding_that_has_not_been_repeated_restarts_nothing()
    {
        var c = Answering(ProbeKind.GuestAgent);
        Run(c, 6, _ => Silence);
        c.AndMine([.. c.Decides().Findings.Next!.Events]);
        c.Decides().ThenRecords<GuestRestartOrdered>();
        c.Later(20).Decides().ThenRecordsNo<GuestRestartOrdered>();
    }

    [Fact]
    public void A_probe_with_a_new_target_restarts_nothing_until_it_has_answered()
    {
        var c = Answering(ProbeKind.Tcp);
        c.And(Configures(Monitored(HealthStories.Health(ProbeKind.GuestAgent), Mail), number: 2));
        Run(c, 30, _ => Silence);
        c.Settle();
        c.Decides().ThenNothing("its probes have never answered", alarm: true);
    }

    [Fact]
    public void A_guest_whose_agent_is_silent_too_is_restarted_although_nobody_else_can_reach_it()
    {
        var c = Answering(ProbeKind.Tcp, ProbeKind.GuestAgent);
        Run(c, 6, _ => Silence);
        c.Settle();
        var failure = c.State.Vm(Mail).Health!.Failure!.Index;
        c.And(new GuestChecked(Mail, E(1), failure, B, CheckResult.Unknown), new GuestChecked(Mail, E(1), failure, W, CheckResult.Unknown));
        c.Decides().ThenRecords<GuestRestartOrdered>(e => e.Host == A);
    }

    [Fact]
    public void An_unreachable_guest_is_judged_only_after_guests_with_a_longer_interval_were_probed_again()
    {
        var fast = HealthStories.Health(ProbeKind.Tcp);
        var slow = fast with { Probes = fast.Probes.SetItem("service", fast.Probes["service"] with { Interval = Sec(3600) }) };
        var c = TheSite(Monitored(fast, Mail) + Monitored(slow, Lists)).As(A);
        Run(c, 2, _ => ProbeAnswer.Ok);
        c.Settle();
        for (var i = 0; i < 10; i++)
        {
            Run(c, 1, _ => Silence);
            c.Decides().ThenRecordsNo<GuestFailed>();
        }
        c.Decides().ThenSays("and so is lists", alarm: true);
    }

    [Fact]
    public void An_unreachable_guest_is_not_judged_while_another_guests_probe_is_still_waiting_for_its_timeout()
    {
        var c = TheSite(Monitored(HealthStories.Health(ProbeKind.Tcp), Mail, Lists)).As(A);
        Run(c, 2, _ => ProbeAnswer.Ok);
        c.Settle();
        List<RunProbe> open = [];
        Run(c, 8, run =>
        {
            if (run.Vm == Lists) open.Add(run);
            return run.Vm == Lists ? null : Silence;
        });
        c.Decides().ThenRecordsNo<GuestFailed>();
        _monitor.Hear(Assert.Single(open).Id, ProbeAnswer.Ok);
        Run(c, 2, run => run.Vm == Lists ? ProbeAnswer.Ok : Silence);
        c.Decides().ThenRecords<GuestFailed>(e => e.Vm == Mail);
    }

    [Fact]
    public void A_paused_guest_has_not_failed_and_gets_its_grace_when_it_is_resumed()
    {
        var c = Answering(ProbeKind.Tcp);
        _monitor.Hear(Mail, c.View.Vms[Mail].Pid, GuestSign.Paused, "", c.View.Now);
        Run(c, 60, _ => Silence);
        c.Decides().ThenRecordsNo<GuestFailed>();
        _monitor.Hear(Mail, c.View.Vms[Mail].Pid, GuestSign.Running, "", c.View.Now);
        Run(c, 19, _ => Silence);
        c.Decides().ThenRecordsNo<GuestFailed>();
        Run(c, 6, _ => Silence);
        c.Decides().ThenRecords<GuestFailed>();
    }

    [Theory]
    [InlineData(GuestSign.Running, true)]
    [InlineData(GuestSign.Paused, false)]
    public void Lost_storage_is_no_failure_of_a_guest_that_a_person_has_paused(GuestSign sign, bool fails)
    {
        var c = Answering(ProbeKind.Tcp);
        _monitor.Hear(Mail, c.View.Vms[Mail].Pid, sign, "", c.View.Now);
        _disks = new(ProbeOutcome.Fails, "I/O error");
        Run(c, 60, _ => ProbeAnswer.Ok);
        Assert.Equal(fails, c.Settle().Any(e => e is GuestFailed { Cause: FailureCause.Storage } failed && failed.Vm == Mail));
    }

    [Fact]
    public void Only_a_successful_read_ends_a_storage_failure()
    {
        var c = Answering(ProbeKind.Tcp);
        _disks = new(ProbeOutcome.Fails, "I/O error");
        Run(c, 60, _ => ProbeAnswer.Ok);
        Assert.Contains(c.Settle(), e => e is GuestFailed { Cause: FailureCause.Storage });
        _disks = new(ProbeOutcome.Unknown, "this agent was late");
        Run(c, 60, _ => ProbeAnswer.Ok);
        c.Settle();
        Assert.NotNull(c.State.Vm(Mail).Health!.Failure);
        _disks = ProbeAnswer.Ok;
        Run(c, 60, _ => ProbeAnswer.Ok);
        c.Settle();
        Assert.Null(c.State.Vm(Mail).Health?.Failure);
    }

    [Theory]
    [InlineData(true, true, 1)]
    [InlineData(false, true, 0)]
    [InlineData(true, false, 0)]
    public void A_guest_is_resumed_only_with_quorum_and_outside_a_backup(bool isQuorate, bool isIdle, int resumes)
    {
        var c = TheSite().As(A).Sees(v => v with { Quorate = isQuorate });
        if (!isIdle) c.And(new VmOperationBegan(Mail, A, I(1), Backup));
        _monitor.Hear(Mail, c.View.Vms[Mail].Pid, GuestSign.IoError, "I/O error", c.View.Now);
        Assert.Equal(resumes, Run(c, 1, _ => ProbeAnswer.Ok).OfType<ResumeGuest>().Count());
    }

    [Fact]
    public void A_guest_that_was_paused_for_an_io_error_before_it_was_configured_is_resumed()
    {
        var c = TheSite().As(A);
        _monitor.Hear(Mail, c.View.Vms[Mail].Pid, GuestSign.IoError, "I/O error", c.View.Now);
        Assert.Empty(Run(Given(Configures(site => site.Vms.Remove(Mail))).As(A), 1, _ => ProbeAnswer.Ok));
        Assert.Single(Run(c.Later(1), 1, _ => ProbeAnswer.Ok).OfType<ResumeGuest>());
    }

    [Fact]
    public void A_member_that_has_had_answers_during_a_failure_confirms_it_only_after_all_its_misses()
    {
        var c = TheSite(Monitored(HealthStories.Health(ProbeKind.Tcp), Mail)).And(new GuestFailed(Mail, E(1), FailureCause.Probe, ""));
        Run(c, 2, _ => ProbeAnswer.Ok);
        Run(c, 2, _ => Refused);
        Assert.Equal(CheckResult.Works, c.View.Guests.Others[Mail].Result);
        Run(c, 2, _ => Refused);
        Assert.Equal(CheckResult.Fails, c.View.Guests.Others[Mail].Result);
    }

    [Fact]
    public void A_thousand_probes_keep_their_interval_and_the_decision_loop_hears_only_changes()
    {
        var probes = Enumerable.Range(0, 250).Select(i => KeyValuePair.Create($"p{i}", new ProbeConfig(ProbeKind.Tcp, $"host:{i}")));
        var health = new HealthConfig { Probes = new HealthConfig().Probes.AddRange(probes) };
        var c = TheSite(Monitored(health, Mail, Lists, Tickets, MonitorVm)).As(A);
        Run(c, 10, _ => ProbeAnswer.Ok);
        Assert.Equal(4, c.Settle().OfType<GuestAnswered>().Count());
        var effects = Run(c, 30, _ => ProbeAnswer.Ok);
        Assert.Equal(3000, effects.OfType<RunProbe>().Count(run => run.Probe is not null));
        Assert.Empty(effects.OfType<SayGuests>());
    }

    [Fact]
    public void Without_a_health_block_only_the_disks_are_read_and_nothing_is_said()
    {
        var effects = Run(TheSite().As(A), 60, _ => ProbeAnswer.Ok);
        Assert.NotEmpty(effects);
        Assert.All(effects, effect => Assert.True(effect is RunProbe { Probe: null }));
    }

    [Fact]
    public void Without_a_health_block_lost_storage_is_recorded_and_nothing_is_stopped_moved_or_fenced()
    {
        var c = TheSite().As(A);
        _disks = new(ProbeOutcome.Fails, "I/O error");
        List<Event> recorded = [];
        for (var minute = 0; minute < 5; minute++)
        {
            Run(c, 60, _ => ProbeAnswer.Ok);
            recorded.AddRange(c.Settle());
        }
        Assert.Contains(recorded, e => e is GuestFailed failed && failed.Vm == Mail);
        Assert.All(recorded, e => Assert.True(e is GuestFailed { Cause: FailureCause.Storage }, $"{e}"));
    }

    [Theory]
    [InlineData("maintenance")]
    [InlineData("observe mode")]
    [InlineData("cluster stop")]
    [InlineData("backup")]
    public void Without_a_health_block_lost_storage_is_not_recorded_while_people_have_the_guest(string during)
    {
        var c = TheSite().As(A).And(during switch
        {
            "maintenance" => new MaintenanceBegan("ann", null),
            "observe mode" => new ProtectionEnded("ann"),
            "cluster stop" => new ClusterStopBegan("ann", true, null),
            _ => new VmOperationBegan(Mail, A, I(1), Backup),
        });
        _disks = new(ProbeOutcome.Fails, "I/O error");
        Run(c, 60, _ => ProbeAnswer.Ok);
        Assert.DoesNotContain(c.Settle(), e => e is GuestFailed failed && failed.Vm == Mail);
    }

    private static Action<Site.Builder> Monitored(HealthConfig health, params VmName[] vms) =>
        site => Array.ForEach(vms, vm => site.Vms[vm] = site.Vms[vm] with { Health = health });

    /// <summary>mail has these probes, and applejack has recorded that they answer.</summary>
    private Case Answering(params ProbeKind[] kinds)
    {
        var c = TheSite(Monitored(HealthStories.Health(kinds), Mail)).As(A);
        Run(c, 2, _ => ProbeAnswer.Ok);
        Assert.Contains(c.Settle(), e => e is GuestAnswered);
        return c;
    }

    /// <summary>Steps the monitor for so long. A probe whose answer is null stays open.</summary>
    private List<HealthEffect> Run(Case c, double seconds, Func<RunProbe, ProbeAnswer?> answer)
    {
        List<HealthEffect> effects = [];
        for (var step = 0; step < seconds * 10; step++)
        {
            foreach (var effect in _monitor.Step(c.Later(0.1).State, c.View, c.View.Now))
            {
                effects.Add(effect);
                if (effect is RunProbe run && (run.Probe is null ? _disks : answer(run)) is { } heard) _monitor.Hear(run.Id, heard);
                if (effect is SayGuests say) c.Sees(v => v with { Guests = say.Said });
            }
        }
        return effects;
    }
}
