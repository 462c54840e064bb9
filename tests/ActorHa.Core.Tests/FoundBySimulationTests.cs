using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Orders of events that nobody had thought of: random faults in the simulated world led to them.</summary>
public sealed class FoundBySimulationTests
{
    /// <summary>The refusal recommends "actorha vm start", which must work while the old boot is still the owner.</summary>
    [Fact]
    public void An_operators_start_takes_a_frozen_vm_from_a_host_whose_old_boot_is_still_its_owner()
    {
        var site = TheSite(b => b.Policies = b.Policies with { Shutdown = ShutdownPolicy.Freeze })
            .And(Joins(A, 2)).Sees(A, Verdict.Silent, 100).As(B);
        site.Decides().ThenRecordsNoAssignment(Mail);
        site.And(new VmWanted(Mail, true, "operator"));
        Assert.Null(site.State.Vm(Mail).LastHost);
        site.Sees(Mail, VmCondition.Absent).Decides().ThenRecords<VmAssigned>(a => a.Vm == Mail && a.Host == B);
    }

    /// <summary>The device answers before the power is gone, so a host that rebooted in between must not be admitted.</summary>
    [Fact]
    public void An_answered_command_is_waited_for_before_a_host_is_admitted()
    {
        var site = TheSite().And(Asks(A, B)).And(Switches(A, B)).Later(10);
        var switching = site.Index;
        site.And(Joins(A, 2)).And(new FenceEnded(E(5), A, switching, true, "the request is over")).As(A, life: 2).Sees(B, Verdict.Alive, 0);
        site.Sees(v => v with { Peers = v.Peers.SetItem(B, Hears(Verdict.Alive, v.Now, hearsUs: v.Now)) });
        site.Decides().ThenRecordsNo<HostAdmitted>();
        site.Later(5.1).Sees(v => v with { Peers = v.Peers.SetItem(B, Hears(Verdict.Alive, v.Now, hearsUs: v.Now)) });
        site.Decides().ThenRecords<HostAdmitted>();
    }

    /// <summary>An off reading of the previous boot must not power off a host that has just joined.</summary>
    [Fact]
    public void A_verdict_about_the_previous_boot_is_void_once_the_join_is_read()
    {
        var bench = EngineBench.Loaded(W, Joins(A));
        PeerVerdictReported Of(int life) => new(A, Hears(Verdict.PoweredOff, bench.Now) with { Boot = BootKeys.Of(BootOf(A, life)) });
        Assert.Equal(Verdict.PoweredOff, bench.Hear(Of(1)).Mind.View.Peer(A).Verdict);
        bench.Conflicts();
        bench.Journal.Add(A, Joins(A, 2));
        Assert.Equal(Verdict.Unheard, bench.Reads().Mind.View.Peer(A).Verdict);
        // Its message was on its way.
        Assert.Equal(Verdict.Unheard, bench.Hear(Of(1)).Mind.View.Peer(A).Verdict);
        Assert.Equal(Verdict.PoweredOff, bench.Hear(Of(2)).Mind.View.Peer(A).Verdict);
    }

    [Fact]
    public void A_failure_detector_names_the_boot_of_its_verdict()
    {
        var host = new PeerFailureDetector(A, isHost: true, new Timers(), At(100));
        Assert.Equal(7UL, host.Receive(new BootKnown(7, new Timers()), At(100)).News?.Boot);
        Assert.Equal(8UL, host.Receive(new BootKnown(8, new Timers()), At(101)).News?.Boot);
        Assert.Null(new WatchBench(isHost: false).Beat(boot: 7).View.Boot);
    }

    /// <summary>A host loses its power between its join and its admission. It owns nothing, but a stray there blocks a VM.</summary>
    [Fact]
    public void A_host_that_owns_nothing_is_fenced_when_a_stray_there_blocks_a_vm()
    {
        var site = TheSite().And(Joins(A, 2)).And(new VmStrayFound(Mail, A, I(2), RunOf(A), 3)).As(B).Sees(A, Verdict.PoweredOff);
        site.Decides().ThenRecords<FenceRequested>(r => r.Host == A && r.Incarnation == I(2));
        site.And(new VmStrayStopped(Mail, A)).Decides().ThenRecordsNo<FenceRequested>();
    }

    /// <summary>A copy of a VM that may not move was migrated to the other host, which then loses its power for good.</summary>
    [Fact]
    public void A_stray_of_a_vm_that_may_not_move_holds_it_from_its_home_but_not_from_elsewhere()
    {
        var site = TheSite().And(new VmStrayFound(MonitorVm, B, I(1), RunOf(B), 3));
        site.As(A).Sees(B, Verdict.PoweredOff).Decides().ThenRecords<FenceRequested>(r => r.Host == B);
        var home = TheSite().And(new VmReleased(Mail, E(1), false), new VmReleased(Lists, E(2), false), new VmReleased(Tickets, E(3), false)).And(new VmStrayFound(MonitorVm, A, I(1), RunOf(A), 3));
        home.Sees(v => v with { Vms = v.Vms.Clear(), Well = false }).Sees(A, Verdict.PoweredOff).Decides().ThenNothing("it has no VMs to fail over");
    }

    /// <summary>A stop that its own process knew only by reading was carried out by nobody; wanted again, the VM ran unrecorded for ever.</summary>
    [Fact]
    public void A_vm_that_runs_on_after_a_stop_that_nobody_carries_out_is_active_again()
    {
        var site = TheSite().And(new VmWanted(Mail, false, "operator")).And(new VmStopping(Mail, E(1), RunOf(A), "an operator stopped it"))
            .And(new VmWanted(Mail, true, "operator")).As(A).Sees(Mail, VmCondition.Running, 1);
        site.Decides().ThenRecords<VmActive>(a => a.Vm == Mail);
        Assert.Null(site.And(new VmActive(Mail, E(1), 7)).State.Vm(Mail).Stop);
    }

    /// <summary>The same, but the stop is this process's own and under way: it comes to its end first.</summary>
    [Fact]
    public void A_stop_that_is_under_way_is_not_taken_back()
    {
        var site = TheSite().And(new VmWanted(Mail, false, "operator")).AndMine(new VmStopping(Mail, E(1), RunOf(A), "an operator stopped it"))
            .And(new VmWanted(Mail, true, "operator")).As(A).Sees(Mail, VmCondition.Running, 1);
        site.Decides().ThenRecordsNo<VmActive>();
    }

    /// <summary>Of two members one had looked before the cables were put right, and each overruled the other, forty times a second.</summary>
    [Fact]
    public void A_check_that_is_older_than_the_newest_arming_overrules_nothing()
    {
        var site = TheSite().Later(10);
        var wrong = new Protection(false, true, Arming.Fingerprint(site.State, A), "the slot is another's", site.View.Now);
        site.Later(1).And(new FencingArmed(A, wrong.Fingerprint, "looked again")).Later(1);
        site.Sees(v => v with { Protections = v.Protections.SetItem(A, wrong) }).Decides().ThenRecordsNo<FencingDisarmed>();
        site.Sees(v => v with { Protections = v.Protections.SetItem(A, wrong with { At = v.Now }) }).Decides().ThenRecords<FencingDisarmed>(d => d.Host == A);
    }

    /// <summary>Its commands were answered and ignored. Eight seconds after it has woken, it must not get another.</summary>
    [Fact]
    public void A_target_that_is_alive_long_after_answered_commands_gets_no_further_one()
    {
        var timers = new Timers();
        var walk = new ExecutorBench().Hear(new FenceOrdered(ExecutorBench.Order(standDown: true))).Answered().Later(timers.DevicePatience.TotalSeconds + 1);
        walk.Sees(Verdict.Alive, walk.Now);
        for (var i = 0; i < 20 && walk.Said.Count == 0; i++)
        {
            walk.Reads(Power.On);
            Assert.DoesNotContain(walk.Effects, e => e is SendPowerOff);
            walk.Later(0.2).Hear(new FenceTick());
        }
        Assert.Equal(FencerOutcome.StoodDown, Assert.Single(walk.Said).Outcome);
    }
}
