using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The guests that a host has besides the managed VMs.</summary>
public sealed class UnmanagedGuestTests
{
    private static readonly HostGuest Web = new("proxmox", "105", "web") { IsRunning = true, Disks = new(["base"]) };

    private static Case Listing(Case c, params HostGuest[] guests) => c.Sees(v => v with { Listed = new([.. guests], v.Now) });

    private static Case WithWebOn(MemberName host, HostGuest? guest = null) =>
        SiteOf("libvirt", (Mail, "@base")).And(new InventoryChanged(host, I(1), [guest ?? Web], []));

    [Fact]
    public void Only_changes_are_recorded()
    {
        var c = Listing(SiteOf("libvirt"), Web, Web with { Id = "100", Vm = Mail });
        Assert.Equal([Web], Assert.IsType<InventoryChanged>(Assert.Single(c.Settle())).Changed.ToArray());
        Assert.Empty(Listing(c, Web).Settle());
        Assert.Equal([Web.Key], Assert.IsType<InventoryChanged>(Assert.Single(Listing(c).Settle())).Removed.ToArray());
        Assert.Empty(HostInventory.Unmanaged(c.State, B));
    }

    [Fact]
    public void Unmanaged_guests_are_recorded_in_every_mode()
    {
        Event[] modes = [new MaintenanceBegan("ann", null), new ClusterStopBegan("ann", true, null), new ProtectionEnded("ann")];
        Assert.All(modes, mode => Listing(SiteOf("libvirt").And(mode), Web).Decides().ThenRecords<InventoryChanged>());
    }

    [Fact]
    public void A_thousand_unmanaged_guests_take_several_entries()
    {
        var c = Listing(
            SiteOf("libvirt"), [.. Enumerable.Range(0, 1000).Select(id => Web with { Id = $"{id}", Disks = new([$"disk{id}"]) })]);
        Assert.Equal(10, c.Settle().Count);
        Assert.Equal(1000, HostInventory.Unmanaged(c.State, B).Count());
    }

    [Fact]
    public void Unmanaged_guests_names_are_recorded_as_plain_text()
    {
        var listed = (GuestsListed)InputSanitizer.Plain(new GuestsListed([Web with { Name = "web\u001b[2J" }], At(1)));
        Assert.DoesNotContain('\u001b', listed.Guests[0].Name);
    }

    [Theory]
    [InlineData("libvirt", "web", "1", "overlay", true)]
    [InlineData("libvirt", "renamed", "1", "overlay", true)]
    [InlineData("libvirt", "web", "", "overlay", true)]
    [InlineData("libvirt", "web", "1", "base", false)]
    [InlineData("libvirt", "web", "2", "overlay", false)]
    [InlineData("proxmox", "web", "1", "overlay", false)]
    public void An_unmanaged_guest_whose_definitions_on_two_hosts_name_different_disks_is_not_added(
        string driver, string id, string identity, string disk, bool isRefused)
    {
        var here = new HostGuest(driver, "web", "web") { Identity = "1", Disks = new(["base"]) };
        var there = here with { Id = id, Identity = identity, Disks = new([disk]) };
        var why = NewGuests.WhyNotAdd(WithWebOn(A, here).And(new InventoryChanged(B, I(1), [there], [])).State, A, here);
        Assert.Equal(isRefused, why is not null);
        if (isRefused) Assert.Contains("on applejack has base, but that on rainbowdash has overlay", why);
    }

    [Fact]
    public void No_vm_starts_on_a_disk_that_an_unmanaged_guest_writes()
    {
        var c = WithWebOn(A).And(new VmReleased(Mail, E(1), false)).As(A);
        c.Decides().ThenRecordsNoAssignment(Mail).ThenBecause("the unmanaged guest web (105) may write to it on applejack");
        c.And(new InventoryChanged(A, I(1), [Web with { IsRunning = false }], [])).Decides().ThenRecords<VmAssigned>();
    }

    [Fact]
    public void A_guest_that_was_just_added_is_not_said_to_wait_for_itself()
    {
        var c = WithWebOn(B).And(new VmReleased(Mail, E(1), false)).With(s => s.With(Mail, vm => vm with { Added = s.Index }));
        c.And(new HostReported(A, I(1), [])).As(A).Decides().ThenRecordsNoAssignment(Mail).ThenBecause("waits for rainbowdash to look");
    }

    [Fact]
    public void No_vm_starts_on_an_unmanaged_guests_disk_under_another_name()
    {
        var claim = new ClaimDisks(Mail, new() { Identities = [new("base", "wwid-1", IsExact: true)] }, "agent");
        WithWebOn(A, Web with { Disks = new(["other"]), DiskIds = new(["wwid-1"]) })
            .Commands(claim).ThenNothing("its disk wwid-1: the unmanaged guest web (105) may write to it");
    }

    private static VmCopiesReported OtherHostHasTheDisk =>
        new(Mail, B, new(I(1), DiskSet.Empty, [], []) { Unrecorded = [new("base", IsThere: true, "wwid-1")] });

    [Fact]
    public void No_vm_starts_on_the_disk_of_a_running_vm_whose_identities_are_not_recorded_yet()
    {
        var claim = new ClaimDisks(Mail, FactsOf("base", "wwid-1"), "agent");
        var c = Case.TheSite().And(OtherHostHasTheDisk).As(A);
        Looked("wwid-1").Commands(claim).ThenNothing("its disk wwid-1: lists may write to it");
        Looked("wwid-2").Commands(claim).ThenRecords<VmStorageRecorded>();

        Case Looked(string id) => c.Sees(v => v with { Storage = v.Storage.SetItem(Lists, FactsOf("other", id)) });
        static DiskFacts FactsOf(string name, string id) => new() { Identities = [new(name, id, IsExact: true)] };
    }

    [Fact]
    public void A_start_waits_a_limited_time_for_the_first_look_at_a_new_running_vm()
    {
        var claim = new ClaimDisks(Mail, new() { Identities = [new("base", "wwid-1", IsExact: true)] }, "agent");
        var c = Case.TheSite().And(OtherHostHasTheDisk).As(A).Later(1).And(new HostReleased(A, "root"))
            .With(s => s.With(Lists, vm => vm with { Added = s.Index }));
        c.Commands(claim).ThenNothing("waits for the first look at the disks of lists");
        c.Later(16).Commands(claim).ThenRecords<VmStorageRecorded>();
    }

    [Fact]
    public void A_look_at_a_new_running_vm_does_not_count_if_it_is_older_than_the_record_of_its_process()
    {
        var claim = new ClaimDisks(Mail, new() { Identities = [new("base", "wwid-1", IsExact: true)] }, "agent");
        var c = Case.TheSite().And(OtherHostHasTheDisk).As(A).Later(1).And(new HostReleased(A, "root"))
            .With(s => s.With(Lists, vm => vm with { Added = s.Index, Since = s.Index }));
        LookedAt(c.State.Index - 1).Commands(claim).ThenNothing("waits for the first look at the disks of lists");
        LookedAt(c.State.Index).Commands(claim).ThenRecords<VmStorageRecorded>();

        Case LookedAt(long index) => c.Sees(v => v with { Storage = v.Storage.SetItem(Lists, new() { AsOf = index }) });
    }

    [Fact]
    public void A_look_at_a_new_vm_does_not_count_before_the_hosts_have_reported_its_process()
    {
        var claim = new ClaimDisks(Mail, new() { Identities = [new("base", "wwid-1", IsExact: true)] }, "agent");
        var c = Case.TheSite().And(OtherHostHasTheDisk).As(A).Later(1).And(new HostReleased(A, "root"))
            .With(s => s.With(Lists, _ => new VmState { Added = s.Index }));
        var looked = c.Sees(v => v with { Storage = v.Storage.SetItem(Lists, new() { AsOf = c.State.Index }) });
        looked.Commands(claim).ThenNothing("waits for the first look at the disks of lists");
    }

    [Fact]
    public void An_unmanaged_guests_disks_stay_recorded_while_it_runs_and_its_host_cannot_tell()
    {
        var c = WithWebOn(B, Web with { DiskIds = new(["wwid-1"]) });
        Assert.Empty(Listing(c, Web).Settle());
        Listing(c, Web with { IsRunning = false }).Decides().ThenRecords<InventoryChanged>(e => e.Changed[0].DiskIds is null);
    }

    [Fact]
    public void An_unmanaged_guest_that_declares_the_disk_shared_holds_it_against_a_vm_that_does_not()
    {
        var c = WithWebOn(B, Web with { Disks = DiskSet.Empty, SharedDisks = Web.Disks });
        c.Decides().ThenSays("mail and the unmanaged guest web (105) are running with the same disk base", alarm: true);
    }

    [Fact]
    public void The_proof_that_its_host_is_off_frees_the_disk() =>
        WithWebOn(A).And(Asks(A, B), Fenced(A)).Sees(A, Verdict.PoweredOff).Decides().ThenRecords<VmAssigned>(a => a.Vm == Mail);

    [Fact]
    public void Two_guests_on_one_drive_that_is_marked_as_shared_get_a_warning() =>
        WithWebOn(A, Web with { Disks = DiskSet.Empty, SharedDisks = new(["lun"]) })
            .Sees(new VmDescription(Mail, 0, null, "") { SharedDisks = new(["lun"]) })
            .Decides().ThenNothing("mail and web (105) have the same drive lun", alarm: false);

    [Fact]
    public void A_drill_and_a_power_off_need_force()
    {
        var c = WithWebOn(B).As(A);
        c.Commands(new DrillHost(B, "ann")).ThenNothing("does not manage: web (105)");
        c.Commands(new PowerHost(B, On: false, Force: false, "ann")).ThenNothing("does not manage: web (105)");
        c.Commands(new DrillHost(B, "ann") { Force = true }).ThenRecords<DrillBegan>().ThenBecause("web (105)");
        c.Commands(new PowerHost(B, On: false, Force: true, "ann")).ThenRecords<FenceSwitching>().ThenBecause("web (105)");
    }

    [Fact]
    public void Standby_and_a_removal_name_the_unmanaged_guests()
    {
        var c = WithWebOn(B).As(A);
        c.Commands(new SetStandby(B, true, "ann")).ThenBecause("web (105)");
        c.Commands(FileWith(c, Defined("libvirt", (Mail, "@base")) + (site => site.Remove(B)))).ThenBecause("web (105)");
    }
}
