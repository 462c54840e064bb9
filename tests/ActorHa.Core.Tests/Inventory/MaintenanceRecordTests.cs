using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Maintenance suspends actions, never recording. mail has ended on applejack, and a person runs it on rainbowdash.</summary>
public sealed class MaintenanceRecordTests
{
    private static readonly HypervisorTask Hibernation = new(OperationKind.Hibernate, "ann", "");

    private static Case RunByHand(params Event[] before)
    {
        var c = SiteOf("libvirt", (Mail, "@base")).And(new VmExited(Mail, E(1), false)).And(before).And(new MaintenanceBegan("ann", null));
        c.Sees(Mail, VmCondition.Running).Settle();
        return c;
    }

    [Fact]
    public void The_process_is_present_until_it_ends()
    {
        var c = RunByHand();
        Assert.Equal(PresenceReason.Reported, Presence.Of(c.State, Mail, B).Reason);
        c.Sees(Mail, VmCondition.Ended).Settle();
        Assert.Null(Presence.Of(c.State, Mail, B).IsThere);
    }

    [Fact]
    public void A_snapshot_of_a_manually_started_vm_is_followed_even_if_it_is_first_seen_with_the_end()
    {
        var c = RunByHand().Sees(Mail, VmCondition.Ended).Sees(Mail, seen => seen with { Disks = new(7, "@base", "@overlay") });
        c.Settle();
        Assert.Equal("@overlay", c.State.Config.Vms[Mail].Definition);
        // The owner's last process still had the base.
        c.As(A).Sees(Mail, VmCondition.Ended, 1).Sees(Mail, seen => seen with { Disks = new(7, "@base", "@base"), DisksEpoch = E(1) })
            .Settle();
        c.After(new SetMaintenance(false, null, "ann")).And(new VmSearched(Mail, B, I(1), 0));
        c.Sees(Mail, seen => seen with { SearchedSince = c.Index }).Settle();
        Assert.Equal("@overlay", c.State.Config.Vms[Mail].Definition);
    }

    [Fact]
    public void A_manual_start_makes_memory_that_was_saved_before_out_of_date() =>
        Assert.Null(RunByHand(new VmHibernated(Mail, A)).State.Vm(Mail).SavedOn);

    [Fact]
    public void The_hibernation_of_a_manually_started_vm_is_recorded()
    {
        var c = RunByHand().Sees(Mail, VmCondition.Ended).Sees(Mail, seen => seen with { EndedBy = Hibernation });
        c.Settle();
        Assert.Equal((false, B), (c.State.Vm(Mail).Wanted, c.State.Vm(Mail).SavedOn));
    }

    [Fact]
    public void A_manual_start_makes_a_stopped_vm_wanted() =>
        Assert.True(RunByHand(new VmWanted(Mail, false, "bob")).State.Vm(Mail).Wanted);

    [Fact]
    public void A_file_that_renames_a_manually_started_vm_is_refused()
    {
        var c = RunByHand(new VmReleased(Mail, E(1), false));
        var renamed = FileWith(c, Defined("libvirt", (new("post"), "@base")) + (site => site.Vms.Remove(Mail)));
        c.Commands(renamed).ThenNothing("the file gives post a disk of mail, which runs on rainbowdash");
    }

    [Fact]
    public void A_snapshot_in_observe_mode_is_followed_too()
    {
        var c = Observed.Site(change: Defined("libvirt", (Mail, "@base"))).As(A).Sees(Mail, VmCondition.Running);
        c.Sees(Mail, seen => seen with { Disks = new(7, "@base", "@overlay") }).Settle();
        Assert.Equal("@overlay", c.State.Config.Vms[Mail].Definition);
    }

    [Fact]
    public void A_vm_in_maintenance_may_have_the_disks_of_any_file_that_was_applied_meanwhile()
    {
        var c = SiteOf("libvirt", (Mail, "@first")).And(new MaintenanceBegan("ann", null));
        c.After(FileWith(c, Defined("libvirt", (Mail, "@second"))));
        c.After(FileWith(c, Defined("libvirt", (Mail, "@third"))));
        Assert.Equal(new(["first", "second"]), c.State.Vm(Mail).Writes);
    }
}
