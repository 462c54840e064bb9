using System.Collections.Immutable;
using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>How a cluster enters and leaves observe mode.</summary>
public sealed class ModeCommandTests
{
    private static readonly Protect Protect = new(3, "ann");
    private static readonly Unprotect Unprotect = new("ann");

    private static ApplyConfig ObserveFirst(Case c) =>
        FileWith(c, Defined("proxmox") + (b => b.ObserveFirst = true)) with { NewKeys = [new("cluster.observe-first", new(0, 3, 0))] };

    [Fact]
    public void The_first_configuration_begins_observe_mode_before_any_member_has_run()
    {
        var c = Given();
        c.After(ObserveFirst(c));
        Assert.Equal((true, new Version(0, 3, 0)), (c.State.IsObserving, c.State.Needs));
    }

    [Fact]
    public void No_later_configuration_turns_protection_off()
    {
        var added = TheSite();
        Assert.False(added.After(ObserveFirst(added)).State.IsObserving);
        var again = Observed.Site(change: b => b.ObserveFirst = true).After(Protect);
        Assert.False(again.After(ObserveFirst(again)).State.IsObserving);
    }

    [Fact]
    public void Protection_needs_every_member_and_three_voters()
    {
        Observed.Site().With(s => s with { Agents = s.Agents.Remove(W) }).Commands(Protect).ThenNothing("witness has not joined yet");
        Observed.Site().Sees(A, Verdict.Silent).Commands(Protect).ThenNothing("applejack sends no heartbeats");
        Observed.Site().And(Joins(A, 2), Admits(A, 2)).Commands(Protect).ThenNothing("applejack has not said yet which VMs it runs");
        Observed.Site().And(Observed.Runs(B, Mail)).Commands(Protect).ThenNothing("mail has a process on applejack and rainbowdash");
        Observed.Site().Commands(Protect with { Voters = 2 }).ThenNothing("2 of the 3 voters");
        Observed.Site().Commands(Protect with { Voters = null }).ThenNothing("does not say how many voters");
        Observed.Site().Commands(Protect).ThenRecords<ProtectionBegan>();
    }

    [Fact]
    public void A_report_is_due_after_a_new_configuration_unless_a_member_is_missing()
    {
        var c = Observed.Site();
        Assert.False(ModeCommands.IsReportDue(c.State, c.View));
        Assert.True(ModeCommands.IsReportDue(c.And(Configures(number: 2)).State, c.View));
        Assert.False(ModeCommands.IsReportDue(c.State, c.Sees(A, Verdict.Silent).View));
    }

    [Fact]
    public void Protection_is_refused_until_it_is_known_that_the_ha_of_proxmox_manages_no_vm()
    {
        var c = Observed.Site("proxmox");
        c.Commands(Protect).ThenNothing("no host has read yet");
        var none = c.State.Config.Vms.Keys.ToImmutableSortedDictionary(vm => vm, _ => false);
        c.And(Observed.Runs(B) with { UnderOtherHa = none.SetItem(Mail, true) }).Commands(Protect).ThenNothing("Proxmox's HA manages mail");
        c.And(Observed.Runs(B) with { UnderOtherHa = none }).Commands(Protect).ThenRecords<ProtectionBegan>();
    }

    [Fact]
    public void Running_vms_are_adopted_and_those_that_their_hypervisor_has_stopped_stay_stopped()
    {
        var c = Observed.Site().After(Protect);
        var events = c.As(B).Settle().Concat(c.As(A).Sees(Mail, VmCondition.Running).Sees(Lists, VmCondition.Running).Settle()).ToList();
        Assert.DoesNotContain(events, e => e is VmStarting or VmStopping or VmStrayFound);
        Assert.True(c.State.Owns(A, Mail) && c.State.Owns(A, Lists));
        Assert.Equal(VmPhase.Stopped, c.State.PhaseOf(Tickets));
    }

    [Theory]
    [InlineData("qemu")]
    [InlineData("libvirt")]
    public void Vms_that_actorha_had_started_are_adopted_again_and_not_started_beside_themselves(string driver)
    {
        var c = SiteOf(driver).After(Unprotect).And(new HostGaveBack(A, [], []), new HostGaveBack(B, [], []));
        c.And(Observed.Runs(A, Mail), Observed.Runs(B)).After(Protect);
        Assert.DoesNotContain(c.As(B).Settle(), e => e is VmAssigned);
        Assert.DoesNotContain(c.As(A).Sees(Mail, VmCondition.Running, epoch: 1).Settle(), e => e is VmStrayFound or VmStopping);
        Assert.True(c.State.Owns(A, Mail) && c.State.Vm(Mail).Active);
    }

    [Fact]
    public void A_disk_that_passes_to_another_vm_in_observe_mode_is_not_written_by_two_vms_afterwards()
    {
        var c = SiteOf("qemu", (Mail, "@one"), (Lists, "@two")).After(Unprotect);
        c.And(new HostGaveBack(A, [], []), new HostGaveBack(B, [], []), Observed.Runs(A, Mail), Observed.Runs(B));
        c.Commands(FileWith(c, b => b.Vms.Remove(Mail))).ThenNothing("the file removes mail, which runs on applejack");
        c.After(FileWith(c, Defined("qemu", (Mail, "@three"), (Lists, "@one"))));
        c.And(Observed.Runs(A, Mail) with { ConfigNumber = 2 }, Observed.Runs(B) with { ConfigNumber = 2 }).After(Protect);
        c.As(B).Settle();
        var events = c.As(A).Sees(Mail, VmCondition.Running, epoch: 1).Settle();
        Assert.True(c.State.Owns(A, Mail));
        Assert.DoesNotContain(events, e => e is VmAssigned assigned && assigned.Vm == Lists);
    }

    [Fact]
    public void A_running_domain_may_leave_the_file_in_observe_mode_unless_another_vm_gets_its_disk()
    {
        var c = SiteOf("libvirt", (Mail, "@one")).After(Unprotect);
        c.Commands(FileWith(c, Defined("libvirt") + (b => b.Vms.Remove(Mail)))).ThenRecords<ConfigurationApplied>();
        c.Commands(FileWith(c, Defined("libvirt", (Lists, "@one")) + (b => b.Vms.Remove(Mail)))).ThenNothing("gives lists a disk of mail");
    }

    [Fact]
    public void The_vms_are_not_given_back_during_a_fence_or_a_move()
    {
        TheSite().And(Asks(A, B)).Commands(Unprotect).ThenNothing("applejack is being fenced");
        TheSite().After(new MoveVm(Mail, B, "ann")).Commands(Unprotect).ThenNothing("mail is being moved");
        var migration = new HypervisorTask(OperationKind.Migration, "ann", "task");
        SiteOf("libvirt").And(new VmOperationBegan(Mail, A, I(1), migration)).Commands(Unprotect).ThenNothing("mail is in");
    }

    [Fact]
    public void A_host_has_finished_only_when_its_watchdog_is_disarmed_and_nothing_is_left()
    {
        var watchdog = new WatchdogConfig("/dev/watchdog0", Sec(10), false, true);
        var c = TheSite(b => b.Hosts[A] = b.Hosts[A] with { Watchdog = watchdog }).And(new WatchdogArmed(A, I(1), Sec(10), Sec(6), ""));
        c.As(A).After(Unprotect);
        var said = new GiveBackReported(c.Index, "libvirt does not answer", [], []);
        Assert.IsType<WatchdogDisarmed>(Assert.Single(c.Sees(v => v with { GiveBack = said }).Settle()));
        Assert.Equal(WatchdogMode.Release, WatchdogFeed.Empty.Order(c.State, c.View, null).Mode);
        c.Commands(Protect).ThenNothing("applejack has not finished");
        c.Sees(v => v with { GiveBack = said with { Waits = "" } }).Settle();
        Assert.Equal([B], c.State.Observation!.GivingBack);
    }

    [Fact]
    public void Autostart_is_turned_on_where_the_vm_runs_now()
    {
        var c = SiteOf("libvirt").After(Unprotect).And(new HostGaveBack(A, [], []), new HostGaveBack(B, [Mail], []));
        Assert.Equal((true, false), (c.State.Observation!.IsGivingBack(A), c.State.Observation.IsGivingBack(B)));
        Assert.False(c.And(new HostGaveBack(A, [], [Mail])).State.Observation!.IsGivingBack(A));
    }

    [Fact]
    public void Protection_does_not_begin_while_a_task_has_a_vm_stopped()
    {
        var reboot = new HypervisorTask(OperationKind.Reboot, "ann", "");
        var c = Observed.Site().As(A).Sees(Mail, VmCondition.Ended).Sees(Mail, seen => seen with { EndedBy = reboot });
        c.Settle();
        c.Commands(new Protect(3, "bob")).ThenNothing("its hypervisor is working on mail");
        c.Sees(Mail, VmCondition.Running).Settle();
        c.Commands(new Protect(3, "bob")).ThenRecords<ProtectionBegan>();
    }
}
