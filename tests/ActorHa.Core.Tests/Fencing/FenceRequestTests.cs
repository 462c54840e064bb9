using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>From silence to the power-off entry: which member may request a fence, which may execute it, and when.</summary>
public sealed class FenceRequestTests
{
    [Fact]
    public void Silence_leads_to_a_challenge_and_not_yet_to_a_power_off() =>
        TheSite().Sees(A, Verdict.Silent).Decides().ThenBecause("applejack is silent and we are quorate: fence requested (e5)").ThenRecordsNo<FenceSwitching>();

    [Fact]
    public void A_host_that_reads_off_gets_its_request_and_power_off_in_one_entry() =>
        TheSite().Sees(A, Verdict.PoweredOff).Decides().ThenBecause("silent and reports power off").ThenRecords<FenceRequested>().ThenRecords<FenceSwitching>(f => f.Executor == B);

    [Fact]
    public void The_challenge_has_its_time()
    {
        var c = TheSite().AndMine(Asks(A, B)).Sees(A, Verdict.Silent);
        c.Later(0.39).Decides().ThenNothing("applejack is asked whether it is alive (request e5): not powered off yet");
        c.Later(0.02).Decides().ThenBecause("applejack did not answer request e5").ThenRecords<FenceSwitching>(f => f.Run == RunOf(B));
    }

    [Fact]
    public void The_witness_executes_only_after_a_stall()
    {
        var c = TheSite().And(Asks(A, B)).As(W).Sees(A, Verdict.Silent);
        c.Later(5).Decides().ThenNothing("not powered off yet");
        c.Later(0.5).Decides().ThenRecords<FenceSwitching>(f => f.Executor == W);
    }

    [Fact]
    public void A_stalled_executor_is_replaced_after_growing_pauses()
    {
        var c = TheSite().And(Asks(A, B)).And(Switches(A, B)).As(W).Sees(A, Verdict.Silent);
        c.Later(4.9).Decides().ThenNothing("applejack is being fenced by rainbowdash");
        c.Later(0.2).Decides().ThenBecause("still not proven off: witness takes over");
        c.And(Switches(A, W)).As(B).Sees(A, Verdict.Silent).Later(9.9).Decides().ThenNothing("being fenced by witness");
        c.Later(0.2).Decides().ThenBecause("rainbowdash takes over");
    }

    [Theory]
    [InlineData(Verdict.Alive)]
    [InlineData(Verdict.Degraded)]
    [InlineData(Verdict.Looking)]
    [InlineData(Verdict.AgentSilent)]
    [InlineData(Verdict.Contradiction)]
    public void A_host_that_is_not_lost_gets_neither_a_request_nor_a_command(Verdict verdict)
    {
        TheSite().Sees(A, verdict, 100).Decides().ThenRecordsNo<FenceRequested>();
        TheSite().And(Asks(A, B)).And(Switches(A, W)).Sees(A, verdict, 100).Later(60).Decides().ThenRecordsNo<FenceSwitching>();
    }

    [Fact]
    public void A_lost_agent_is_fenced_only_where_the_policy_says_so()
    {
        TheSite().Sees(A, Verdict.AgentSilent, 16).Decides().ThenNothing("its VMs are not monitored");
        TheSite(b => b.Policies = b.Policies with { FenceWhenAgentLost = true }).Sees(A, Verdict.AgentSilent, 16).Decides().ThenBecause("running without its agent");
    }

    [Fact]
    public void Maintenance_stops_requests_and_power_offs()
    {
        TheSite().And(new MaintenanceBegan("operator", null)).Sees(A, Verdict.PoweredOff).Decides().ThenNothing("it is not fenced because maintenance is on");
        var c = TheSite().AndMine(Asks(A, B)).AndMine(Switches(A, B)).And(new MaintenanceBegan("operator", null)).Sees(A, Verdict.Silent);
        Assert.Empty(c.Orders().Fences);
        c.As(W).Sees(A, Verdict.Silent).Later(60).Decides().ThenNothing("not powered off: maintenance", alarm: true);
    }

    [Fact]
    public void An_announced_stop_is_waited_for_unless_the_power_is_lost()
    {
        TheSite().And(new AgentStopAnnounced(A, Sec(30))).Sees(A, Verdict.Silent).Later(29).Decides().ThenNothing("announced that its agent stops for 30 s");
        TheSite().And(new AgentStopAnnounced(A, Sec(30))).Sees(A, Verdict.Silent).Later(31).Decides().ThenRecords<FenceRequested>();
        TheSite().And(new AgentStopAnnounced(A, Sec(30))).Sees(A, Verdict.PoweredOff).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void A_member_that_hears_nobody_waits_unless_the_device_reads_off()
    {
        TheSite().Sees(A, Verdict.Silent, 2).Sees(W, Verdict.Silent).Decides().ThenNothing("receives no heartbeats from any member: the fault may be its own");
        TheSite().Sees(A, Verdict.Silent, 16).Sees(W, Verdict.Silent, 2).Decides().ThenNothing("the fault may be its own");
        TheSite().Sees(A, Verdict.Silent, 16).Sees(W, Verdict.Silent, 16).Decides().ThenRecords<FenceRequested>();
        TheSite().Sees(A, Verdict.PoweredOff, 2).Sees(W, Verdict.Silent).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void After_a_refutation_a_member_requests_no_fence_until_it_hears_its_target_again()
    {
        var c = TheSite().And(Asks(A, B)).And(new FenceWithdrawn(E(5), A, A)).Later(100);
        c.Sees(A, Verdict.Silent, 200).Decides().ThenNothing("applejack was alive at the last fence request of rainbowdash, which receives no heartbeats from it");
        c.Sees(A, Verdict.PoweredOff, 200).Decides().ThenRecords<FenceRequested>();
        c.Sees(A, Verdict.Silent, 50).Decides().ThenRecords<FenceRequested>();
        // A new agent has not been deaf yet.
        c.And(new AgentStarted(W, RunOf(W), "")).Sees(A, Verdict.Silent, 200).Decides().ThenNothing("applejack was alive at the last fence request of rainbowdash");
        c.And(new AgentStarted(B, RunOf(B), "")).Sees(A, Verdict.Silent, 200).Decides().ThenRecords<FenceRequested>();
        c.And(new AgentStarted(B, RunOf(B), "")).Sees(v => v with { Started = v.Now - Sec(59) }).Sees(A, Verdict.Silent, ever: false).Decides().ThenNothing("it may be booting, and has 60 s", alarm: false);
    }

    [Fact]
    public void A_host_that_was_never_seen_alive_is_not_fenced_in_the_startup_grace()
    {
        var c = TheSite().Sees(v => v with { Started = v.Now - Sec(59) }).Sees(A, Verdict.Silent, ever: false);
        c.Decides().ThenNothing("it may be booting, and has 60 s");
        c.Later(2).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void An_unarmed_host_gets_a_fence_request_but_is_never_powered_off()
    {
        var unarmed = TheSite().And(new FencingDisarmed(A, "another's slot")).Sees(A, Verdict.PoweredOff);
        unarmed.Decides().ThenRecords<FenceRequested>().ThenRecordsNo<FenceSwitching>();
        TheSite().And(new FencingDisarmed(A, "another's slot")).And(new FenceRequested(E(50), A, I(1), B, null)).Sees(A, Verdict.PoweredOff)
            .Decides().ThenNothing("applejack cannot be fenced");
        var sleeper = TheSite().And(Joins(A, 2, canSleep: "suspend is not masked"), Admits(A, 2)).Runs(Mail, A, 6, 2).Runs(Lists, A, 7, 2).Runs(Tickets, A, 8, 2).Runs(MonitorVm, A, 9, 2).Sees(A, Verdict.PoweredOff);
        sleeper.Decides().ThenRecordsNo<FenceSwitching>();
    }

    [Fact]
    public void A_host_that_owns_no_vm_that_may_move_is_left_alone() =>
        Case.TheSite().And(new VmReleased(Mail, E(1), false), new VmReleased(Lists, E(2), false), new VmReleased(Tickets, E(3), false))
            .Sees(v => v with { Vms = v.Vms.Clear(), Well = false }).Sees(A, Verdict.PoweredOff).Decides().ThenNothing("it has no VMs to fail over");

    [Fact]
    public void A_member_without_quorum_requests_no_fence() =>
        TheSite().Sees(v => v with { Quorate = false }).Sees(A, Verdict.PoweredOff).Decides().ThenNothing("not quorate");

    [Fact]
    public void An_executor_that_gives_up_says_so_once()
    {
        var c = TheSite().And(Asks(A, B)).AndMine(Switches(A, B));
        var report = Reports(c.Index, FencerOutcome.StoodDown, allAnswered: false);
        c.Sees(A, report).Decides().ThenRecords<FenceEnded>(e => !e.AllAnswered);
        c.AndMine(new FenceEnded(E(5), A, report.Switch, false, "alive")).Decides().ThenRecordsNo<FenceEnded>();
        Assert.Contains(report.Switch, c.State.Host(A).OpenSwitches);
    }

    [Fact]
    public void A_refused_command_ends_the_attempt_and_is_marked()
    {
        var c = TheSite().And(Asks(A, B)).AndMine(Switches(A, B));
        var report = Reports(c.Index, FencerOutcome.StoodDown) with { IsRefused = true };

        c.Sees(A, report).Decides().ThenRecords<FenceEnded>(e => e.IsRefused);
    }

    [Fact]
    public void A_level_that_fails_is_followed_by_the_next()
    {
        var c = TheSite().And(Asks(A, B)).AndMine(Switches(A, B)).Sees(A, Verdict.Silent);
        c.Sees(A, Reports(c.Index, FencerOutcome.LevelFailed)).Decides().ThenRecords<FenceLevelFailed>(f => f.Level == 0);
        var switching = c.Index;
        c.AndMine(new FenceLevelFailed(E(5), A, 0, "no answer"));
        Assert.Equal((1, switching), (c.Orders().Fences[A].Level, c.Orders().Fences[A].Switch));
        c.Decides().ThenRecordsNo<FenceLevelFailed>();
    }

    [Fact]
    public void A_host_whose_boot_was_declared_ended_kills_all_its_vms()
    {
        var c = TheSite().And(Asks(A, B)).And(Switches(A, B)).And(Fenced(A)).As(A);
        Assert.True(c.Orders().KillAll);
        Assert.Empty(c.Orders().Vms);
        c.Decides().ThenNothing("is recorded as fenced");
    }

    [Fact]
    public void A_fenced_host_is_admitted_until_the_bound_then_released_by_a_person()
    {
        var c = TheSite();
        for (var life = 1; life <= 3; life++)
        {
            c.And(Asks(A, B, 10 + life, life)).And(Switches(A, B, 10 + life)).And(new FenceEnded(E(10 + life), A, c.Index, true, "")).And(Fenced(A, 10 + life, life)).And(Joins(A, life + 1));
            c.And(new AgentStarted(A, RunOf(A), "1"));
            if (life < 3) c.Later(5.1).As(A, life: life + 1).Decides().ThenRecords<HostAdmitted>();
            if (life < 3) c.And(Admits(A, life + 1));
        }
        c.Later(5.1).As(A, life: 4).Decides().ThenNothing("was fenced 3 times: it gets no VMs until released");
        c.And(new HostReleased(A, "operator")).Decides().ThenRecords<HostAdmitted>();
    }
}
