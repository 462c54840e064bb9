using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A VM's first start on a disk, when the other host may have a disk of the same name.</summary>
public sealed class SameNamedDiskTests
{
    private const string Disk = "/dev/vg/mail";

    private static readonly DiskFacts Volume = new() { Identities = [new(Disk, "LVM-1", IsExact: true)] };

    private static readonly VmStorage OnTheOtherHost = new(B, Volume.Identities, DiskSet.Empty);

    private static Case Site() => SiteOf("libvirt", (Mail, $"@{Disk}")).As(A);

    private static VmCopiesReported OtherHostReports(bool isThere, string? id) =>
        new(Mail, B, new(I(1), DiskSet.Empty, [], []) { Unrecorded = [new(Disk, isThere, id)] });

    private static Told Claims(Case c, DiskFacts? facts = null) => c.Commands(new ClaimDisks(Mail, facts ?? Volume, "actorha"));

    [Fact]
    public void It_waits_for_the_other_hosts_look() => Claims(Site()).ThenNothing("waits until rainbowdash has looked");

    /// <summary>A host of 0.8.0 records no such volume, and any host may be lost just after a disk was added.</summary>
    [Fact]
    public void A_volume_of_Proxmox_waits_for_no_lost_host() =>
        Claims(SiteOf("proxmox").Lost(B).As(A)).ThenRecords<VmStorageRecorded>();

    [Fact]
    public void It_starts_on_a_disk_that_both_hosts_reach() =>
        Claims(Site().And(OtherHostReports(isThere: true, "LVM-1"))).ThenRecords<VmStorageRecorded>();

    [Fact]
    public void It_starts_on_a_disk_that_the_other_host_lacks() =>
        Claims(Site().And(OtherHostReports(isThere: false, id: null))).ThenRecords<VmStorageRecorded>();

    [Fact]
    public void A_file_on_a_share_needs_no_report() =>
        Claims(Site(), new() { Identities = [new(Disk, "192.0.2.9:/mail", IsExact: false)] }).ThenRecords<VmStorageRecorded>();

    [Fact]
    public void A_vm_with_one_host_needs_no_report()
    {
        var c = Site();
        c.After(FileWith(c, Defined("libvirt", (Mail, $"@{Disk}")) + (site => site.Vms[Mail] = site.Vms[Mail] with { Hosts = [A] })));
        Claims(c).ThenRecords<VmStorageRecorded>();
    }

    [Fact]
    public void It_waits_for_a_person_if_each_host_has_its_own_volume() =>
        Claims(Site().And(OtherHostReports(isThere: true, "LVM-2"))).ThenNothing("actorha vm start mail --use-copy-on HOST");

    [Fact]
    public void It_waits_for_a_person_if_neither_device_has_an_id() =>
        Claims(Site().And(OtherHostReports(isThere: true, id: null)), new() { Doubts = [new(Disk, "has no ID", Remedy: null)] })
            .ThenNothing("waits for a person");

    [Fact]
    public void It_waits_for_a_person_if_a_host_was_lost_before_it_had_looked() =>
        Claims(Site().And(Asks(B, A), Fenced(B))).ThenNothing("rainbowdash may have another disk");

    [Fact]
    public void The_report_of_a_lost_host_still_counts() =>
        Claims(Site().And(OtherHostReports(isThere: true, "LVM-1"), Asks(B, A), Fenced(B))).ThenRecords<VmStorageRecorded>();

    [Fact]
    public void A_host_that_runs_although_it_is_recorded_as_fenced_reports_no_disks()
    {
        var c = Site();
        var view = c.View with { Storage = c.View.Storage.SetItem(Mail, Volume) };
        Assert.IsType<VmCopiesReported>(Assert.Single(DiskFactRules.RecordChanges(c.State, view, new())!.Events));
        Assert.Null(DiskFactRules.RecordChanges(c.And(Asks(A, B), Fenced(A)).State, view, new()));
    }

    [Fact]
    public void The_record_that_0_7_0_kept_of_an_unused_disk_goes_to_its_next_vm()
    {
        var c = SiteOf("libvirt", (Mail, "@other")).As(A).And(new UnusedDisksRecorded([OnTheOtherHost]));
        c.After(FileWith(c, Defined("libvirt", (Mail, "@other"), (Lists, $"@{Disk}"))));
        Assert.Equal(B, c.State.Vm(Lists).Storage?.Host);
        Assert.Empty(c.State.UnusedDisks);
    }

    [Fact]
    public void That_record_does_not_count_if_people_have_a_guest_with_the_disk_on_another_host()
    {
        var guest = new HostGuest("libvirt", "moved", "moved") { Disks = new([Disk]) };
        var c = SiteOf("libvirt", (Mail, "@other")).As(A)
            .And(new UnusedDisksRecorded([OnTheOtherHost]), new InventoryChanged(A, I(1), [guest], []));
        c.After(FileWith(c, Defined("libvirt", (Mail, "@other"), (Lists, $"@{Disk}"))));
        Assert.Null(c.State.Vm(Lists).Storage);
    }
}
