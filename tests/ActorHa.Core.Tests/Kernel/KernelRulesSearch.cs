using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rule 20: a VM that may have gone to another host is searched for before any start (case 65).</summary>
public sealed partial class KernelRules
{
    private static readonly VmSearchBegan SearchForMail = new(Mail, AfterMaintenance: false);

    private static VmSearched Finds(MemberName host, int pid = 0) => new(Mail, host, I(1), pid);

    /// <summary>Mail has vanished from applejack, which has searched for it; rainbowdash has not.</summary>
    private static Case Vanished(string driver = "libvirt") =>
        SiteOf(driver).And(new VmFailed(Mail, E(1), "gone"), SearchForMail, Finds(A)).As(A);

    [Fact]
    public void Rule_20_the_end_of_maintenance_begins_a_search_for_every_vm_whoever_ends_it()
    {
        var byOrder = TheSite().And(new MaintenanceBegan("operator", null)).After(new SetMaintenance(false, null, "operator"));
        Assert.All(byOrder.State.Vms.Values, vm => Assert.True(vm.Search?.AfterMaintenance));
        TheSite().And(new MaintenanceBegan("operator", Sec(5))).Later(6).Decides().ThenRecords<VmSearchBegan>(s => s.Vm == Mail);
    }

    [Fact]
    public void Rule_20_a_crash_is_restarted_at_once_and_a_possible_migration_is_not()
    {
        var ended = TheSite().As(A).Sees(Mail, VmCondition.Ended, 1);
        ended.Decides().ThenRecords<VmStarting>().ThenRecordsNo<VmSearchBegan>();
        ended.Sees(Mail, seen => seen with { MayHaveMoved = true }).Decides().ThenRecords<VmSearchBegan>().ThenRecordsNo<VmStarting>();
    }

    [Fact]
    public void Rule_20_a_vm_that_ended_while_no_agent_watched_is_searched_for()
    {
        static Case NewAgent(Case c) => c.And(new AgentStarted(A, RunOf(A, 2), "1")).As(A, run: 2).Sees(Mail, VmCondition.Absent);
        NewAgent(TheSite()).Decides().ThenRecords<VmSearchBegan>().ThenRecordsNo<VmStarting>();
        NewAgent(TheSite().And(new VmStarting(Mail, E(1), I(1), RunOf(A)))).Decides().ThenRecords<VmSearchBegan>();
        var stopping = TheSite().And(new VmMoveOrdered(Mail, B, "operator"), new VmStopping(Mail, E(1), RunOf(A), "it moves"));
        NewAgent(stopping).Decides().ThenRecords<VmStopping>().ThenRecords<VmSearchBegan>();
    }

    [Fact]
    public void Rule_20_where_every_other_host_is_proven_off_nothing_is_searched() => TheSite()
        .And(Asks(B, A), Fenced(B)).As(A).Sees(B, Verdict.PoweredOff, power: Power.Off).Sees(Mail, VmCondition.Absent)
        .Decides().ThenRecords<VmStarting>();

    [Fact]
    public void Rule_20_a_stop_that_a_migration_may_have_overtaken_is_followed_by_a_search()
    {
        var c = TheSite().And(new VmMoveOrdered(Mail, B, "operator")).As(A).AndMine(new VmStopping(Mail, E(1), RunOf(A), "it moves"));
        c.Sees(Mail, VmCondition.Absent, order: c.Index).Decides().ThenRecords<VmReleased>().ThenRecordsNo<VmSearchBegan>();
        c.Sees(Mail, seen => seen with { MayHaveMoved = true }).Decides().ThenRecords<VmReleased>().ThenRecords<VmSearchBegan>();
    }

    [Fact]
    public void Rule_20_nothing_starts_before_the_other_host_has_searched()
    {
        var c = Vanished();
        c.Decides().ThenNothing("mail is not started yet: it waits for rainbowdash to search for it", alarm: false);
        c.Later(11).Decides().ThenNothing("mail waits for rainbowdash to search for it", alarm: true);
        Assert.Equal([typeof(VmSearchEnded), typeof(VmStarting)], c.And(Finds(B)).Settle().Select(e => e.GetType()));
    }

    [Fact]
    public void Rule_20_only_a_search_that_began_after_the_entry_counts()
    {
        var c = Vanished().As(B);
        c.Decides().ThenRecords<VmSearched>(found => found is { Pid: 0 } && found.Host == B).ThenRecords<VmSearchEnded>();
        c.Sees(Mail, seen => seen with { SearchedSince = c.State.Vm(Mail).Search!.Index - 1 }).Decides().ThenRecordsNo<VmSearched>();
        c.Sees(Mail, VmCondition.Unknown).Decides().ThenRecordsNo<VmSearched>();
    }

    [Fact]
    public void Rule_20_a_permission_from_before_the_search_starts_nothing()
    {
        var c = TheSite().As(A).AndMine(new VmStarting(Mail, E(1), I(1), RunOf(A)));
        Assert.Equal(VmMode.Start, c.Orders().Vms[Mail].Mode);
        var order = c.And(SearchForMail).Orders().Vms[Mail];
        Assert.Equal((VmMode.Watch, c.Index), (order.Mode, order.Search));
    }

    [Fact]
    public void Rule_20_a_silent_host_that_owns_nothing_is_fenced_for_its_answer_unless_it_may_be_rebooting()
    {
        Vanished().Sees(B, Verdict.Silent).Decides().ThenRecords<FenceRequested>(r => r.Host == B);
        Vanished().And(new HostLeaving(B, I(1))).Sees(B, Verdict.Silent).Decides().ThenNothing("may be rebooting", alarm: true);
        TheSite().And(SearchForMail, Finds(A)).As(A).Sees(B, Verdict.Silent).Decides().ThenNothing("it has no VMs to fail over");
    }

    [Fact]
    public void Rule_20_a_host_that_has_got_power_since_its_proof_is_waited_for()
    {
        var c = Vanished().And(Asks(B, A), Fenced(B));
        c.Later(11).Sees(B, Verdict.Silent, power: Power.On).Decides().ThenNothing("waits for the agent of rainbowdash", alarm: true);
        c.Sees(B, Verdict.PoweredOff, power: Power.Off).Decides().ThenRecords<VmSearchEnded>();
    }

    [Fact]
    public void Rule_20_a_single_copy_is_adopted_once_its_owner_has_released_the_vm()
    {
        var c = Vanished().As(B).Sees(Mail, VmCondition.Running);
        Assert.Equal([Finds(B, pid: 7)], c.Settle());
        c.As(A).Decides().ThenBecause("mail is stopped on applejack: it runs on rainbowdash");
        // A migration takes the mark of the former ownership along.
        c.And(new VmReleased(Mail, E(1), false)).As(B).Sees(Mail, VmCondition.Running, epoch: 1);
        Assert.Equal([new VmAdopted(Mail, B, I(1), E(5), 7)], c.Settle());
        Assert.True(c.State.Owns(B, Mail) && c.State.Vm(Mail) is { Active: true, Search: null });
    }

    [Fact]
    public void Rule_20_a_copy_is_killed_beside_the_running_vm_and_holds_a_start_back_if_it_is_alone()
    {
        var second = SiteOf("libvirt").And(SearchForMail).As(B).Sees(Mail, VmCondition.Running);
        second.Decides().ThenRecordsNo<VmStrayFound>();
        second.And(Finds(A)).Decides().ThenRecords<VmStrayFound>();
        var plain = Vanished("qemu").As(B).Sees(Mail, VmCondition.Running);
        Assert.DoesNotContain(plain.Settle(), e => e is VmStrayFound or VmAdopted);
        Assert.DoesNotContain(plain.As(A).Settle(), e => e is VmStarting);
    }

    [Fact]
    public void Rule_20_of_two_copies_that_of_the_last_host_goes_on()
    {
        var c = SiteOf("libvirt").And(new VmReleased(Mail, E(1), false), SearchForMail, Finds(A, 7), Finds(B, 7));
        c.As(A).Sees(Mail, VmCondition.Running).Decides().ThenRecordsNo<VmStrayFound>().ThenRecordsNo<VmAdopted>();
        c.As(B).Sees(Mail, VmCondition.Running).Decides().ThenRecords<VmStrayFound>();
    }

    [Fact]
    public void Rule_20_a_copy_whose_migration_was_never_committed_is_not_adopted()
    {
        var c = Vanished("proxmox").And(Finds(B, 7), new VmReleased(Mail, E(1), false), new VmDescribed(Mail, 0, A))
            .As(B).Sees(Mail, VmCondition.Running).Sees(new VmDescription(Mail, 0, A, ""))
            .Sees(Mail, seen => seen with { Activity = new() { CameByMigration = true } });
        c.Decides().ThenRecordsNo<VmAdopted>().ThenRecordsNo<VmStrayFound>();
        c.Later(16).Decides().ThenRecords<VmStrayFound>();
        c.Sees(new VmDescription(Mail, 0, B, "")).Decides().ThenRecords<VmAdopted>();
    }

    [Fact]
    public void Rule_20_a_stopped_vm_that_was_started_under_maintenance_is_wanted_until_it_is_stopped_again()
    {
        var c = SiteOf("libvirt")
            .And(new VmWanted(Mail, false, "operator"), new VmReleased(Mail, E(1), false), new VmSearchBegan(Mail, true), Finds(A))
            .As(B).Sees(Mail, VmCondition.Running);
        Assert.Equal([typeof(VmSearched), typeof(VmAdopted), typeof(VmWanted)], c.Settle().Select(e => e.GetType()));
        c.After(new WantVm(Mail, false, "operator")).Decides().ThenRecords<VmStopping>();
    }

    [Fact]
    public void Rule_20_a_rebooted_owner_does_not_take_its_vm_back_beside_a_host_without_an_agent()
    {
        var c = SiteOf("libvirt").And(Joins(A, 2), Admits(A, 2), new HostReported(A, I(2), [])).As(A, life: 2);
        c.Decides().ThenRecords<VmAssigned>();
        Assert.DoesNotContain(c.Sees(B, Verdict.AgentSilent).Settle(), e => e is VmAssigned);
    }

    [Fact]
    public void Rule_20_a_configuration_is_taken_only_from_a_host_that_has_released_the_vm_or_searched_for_it()
    {
        var moved = SiteOf("proxmox").And(new VmMoveOrdered(Mail, B, "operator"), new VmReleased(Mail, E(1), false)).As(B);
        moved.Settle();
        Assert.Equal([A], moved.Orders().Vms[Mail].ClearHosts!);

        var c = SiteOf("proxmox").As(A).AndMine(new VmFailed(Mail, E(1), ""), new VmStarting(Mail, E(1), I(1), RunOf(A)));
        Assert.Empty(c.Orders().Vms[Mail].ClearHosts!);
        Case Refused() => c.Sees(Mail, VmCondition.StartFailed, 1, c.Index).Sees(Mail, seen => seen with { MayHaveMoved = true });
        Refused().Decides().ThenRecords<VmSearchBegan>().ThenRecordsNo<VmFailed>();
        c.And(SearchForMail, Finds(A), Finds(B)).Settle();
        Assert.Contains(B, c.Orders().Vms[Mail].ClearHosts!);
        Refused().Decides().ThenRecords<VmFailed>().ThenRecordsNo<VmSearchBegan>();
    }

    [Fact]
    public void Rule_20_every_member_refuses_an_entry_that_cuts_a_search_short()
    {
        var before = Vanished().State;
        Event[] wrong = [new VmStarting(Mail, E(1), I(1), RunOf(A)), new VmSearchEnded(Mail), new VmAdopted(Mail, B, I(1), E(5), 7)];
        foreach (var entry in wrong.Select(e => new JournalLine().Entry(A, e)))
            Assert.StartsWith("I2", Invariants.Breach(before, entry, before.Evolve(entry)), StringComparison.Ordinal);
    }
}
