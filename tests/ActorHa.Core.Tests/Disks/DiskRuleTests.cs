using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A VM starts on the disks that it last wrote to, or it waits and says why (cases 67 and 68).</summary>
public sealed class DiskRuleTests
{
    private const string Copying = "a block copy is running";

    /// <summary>Another definition with the same writable disks as <c>@base</c>.</summary>
    private const string SameDisks = "@base@base";

    private static Case Site() => SiteOf("libvirt", (Mail, "@base")).As(A);

    private static Case Has(Case c, string definition, string unsettled = "", string records = "", long epoch = 1) => c.Sees(Mail, seen => seen with
    {
        Disks = new(7, c.State.Config.Vms[Mail].Definition, definition) { Unsettled = unsettled, Records = records },
        DisksEpoch = E(epoch),
    });

    private static Case Followed(string definition = "@overlay")
    {
        var c = Has(Site(), definition);
        Assert.IsType<VmDisksChanged>(Assert.Single(c.Settle()));
        return c;
    }

    private static ApplyConfig File(Case c, string definition) => FileWith(c, Defined("libvirt", (Mail, definition)));

    private static string InForce(Case c) => c.State.Config.Vms[Mail].Definition;

    [Fact]
    public void A_failover_uses_the_disk_and_the_snapshot_records_that_the_guest_had_last()
    {
        var c = Has(Site(), "@overlay", records: "snapshots");
        c.Settle();
        c.And(Asks(A, B), Fenced(A)).As(B).Settle();
        Assert.Equal(("@overlay", "snapshots"), (c.Orders().Vms[Mail].Definition, c.Orders().Vms[Mail].Records));
    }

    [Fact]
    public void A_change_just_before_the_end_is_recorded_before_the_restart()
    {
        var c = Has(Site().Sees(Mail, VmCondition.Ended, 1), "@overlay");
        Assert.Equal([typeof(VmDisksChanged), typeof(VmFailed), typeof(VmStarting)], c.Settle().Select(e => e.GetType()));
        Assert.Equal("@overlay", c.Orders().Vms[Mail].Definition);
    }

    [Fact]
    public void A_process_of_an_earlier_ownership_on_this_host_is_not_followed() => Has(Site(), "@older", epoch: 0).Decides().ThenQuiet();

    [Fact]
    public void A_running_vm_does_not_undo_the_new_disk_that_a_file_gives_it()
    {
        var c = Site();
        Has(c.After(File(c, "@other")), "@base").Decides().ThenQuiet();
    }

    [Fact]
    public void A_shorter_backing_chain_is_followed_and_the_same_file_does_not_undo_that()
    {
        var c = Followed(SameDisks);
        Assert.Equal(SameDisks, InForce(c.After(File(c, "@base"))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_running_vm_does_not_undo_the_read_only_disk_that_a_file_gives_it(bool isAdopted)
    {
        var c = isAdopted ? Site().And(new VmAdopted(Mail, A, Site().State.Host(A).Joined, E(9), 7)) : Site();
        Has(c.After(File(c, SameDisks)), "@base", epoch: isAdopted ? 9 : 1).Decides().ThenQuiet();
    }

    [Fact]
    public void A_report_that_was_made_from_an_older_definition_waits_for_the_next()
    {
        var c = Has(Site(), "@overlay");
        c.After(File(c, "@base@data")).Decides().ThenQuiet();
        Has(c, "@overlay").Decides().ThenRecords<VmDisksChanged>();
    }

    [Fact]
    public void The_same_definition_again_keeps_the_new_disk_and_says_so()
    {
        var c = Followed();
        c.Commands(File(c, "@base")).ThenBecause("mail keeps the disks that it has now (overlay)");
        Assert.Equal("@overlay", InForce(c.After(File(c, "@base")).After(File(c, "@base"))));
    }

    [Fact]
    public void An_edited_file_must_name_the_disks_that_the_vm_has_gained()
    {
        var c = Followed("@base@attached");
        c.Commands(File(c, "@base@more")).ThenNothing("mail now writes to attached, which the file does not name");
        Assert.Null(c.After(File(c, "@attached@base@more")).State.Vm(Mail).File);
    }

    [Fact]
    public void The_disk_before_a_snapshot_stays_refused_after_the_file_has_caught_up_and_under_another_name()
    {
        var c = Followed();
        c.After(File(c, "@overlay")).Commands(File(c, "@base")).ThenNothing("--allow-old-disks mail");
        c.Commands(FileWith(c, Defined("libvirt", (Mail, "@overlay"), (Lists, "@base")))).ThenNothing("--allow-old-disks lists");
    }

    [Fact]
    public void A_disk_that_a_block_copy_may_have_replaced_is_not_given_to_another_vm()
    {
        var c = Site().And(new VmDisksUnsettled(Mail, Copying));
        var file = FileWith(c, Defined("libvirt", (Mail, "@other"), (Lists, "@base")));
        c.Commands(file).ThenNothing("the file gives lists a disk that mail may have left for a newer one");
        c.Commands(file with { AllowOldDisks = [Lists] }).ThenRecords<ConfigurationApplied>();
    }

    [Fact]
    public void A_person_goes_back_on_purpose_for_the_vm_that_is_named()
    {
        var c = Followed();
        c.Commands(File(c, "@base") with { AllowOldDisks = [new("nobody")] }).ThenNothing("there is no VM nobody");
        Assert.Equal("@overlay", InForce(c.After(File(c, "@base") with { AllowOldDisks = [Lists] })));
        Assert.Equal("@base", InForce(c.After(File(c, "@base") with { Sha256 = c.State.ConfigSha256, AllowOldDisks = [Mail] })));
        Assert.Empty(c.State.ReplacedDisks);
    }

    [Fact]
    public void Nightly_overlays_do_not_fill_the_state_or_push_out_a_disk_of_the_file()
    {
        var c = Followed("@moved");
        for (var night = 0; night < 100; night++)
        {
            Has(c, $"@night{night}").Settle();
            Has(c, "@moved").Settle();
        }
        Assert.Equal(65, c.State.ReplacedDisks.Length);
        Assert.Contains(c.State.ReplacedDisks, disk => disk.Name == "base");
    }

    [Fact]
    public void After_a_loss_during_a_block_job_a_vm_waits_for_a_person()
    {
        var c = Has(Site(), "@base", Copying);
        c.Settle();
        Assert.DoesNotContain(c.And(Asks(A, B), Fenced(A)).As(B).Settle(), e => e is VmAssigned a && a.Vm == Mail);
        c.As(W).Decides().ThenSays("mail waits for a person", alarm: true);
        c.After(new WantVm(Mail, true, "operator")).As(B).Decides().ThenRecords<VmStarting>(s => s.Vm == Mail);
    }

    [Fact]
    public void A_persons_start_after_a_crash_during_a_block_job_is_not_taken_back()
    {
        var c = Has(Site().Sees(Mail, VmCondition.Ended, 1), "@base", Copying);
        Assert.DoesNotContain(c.Settle(), e => e is VmStarting);
        c.After(new WantVm(Mail, true, "operator")).Decides().ThenRecords<VmStarting>();
    }

    private static Case Pinned()
    {
        var c = SiteOf("proxmox").As(A).Sees(new VmDescription(Mail, 0, A, "") { LocalDisk = "scsi0 is on tank" });
        c.Settle();
        return c;
    }

    [Fact]
    public void A_vm_with_a_local_disk_is_not_moved_by_an_order_a_standby_or_a_failover()
    {
        Pinned().As(W).Decides().ThenSays("mail is neither moved from applejack nor failed over: scsi0 is on tank", alarm: true);
        Pinned().Commands(new MoveVm(Mail, B, "operator")).ThenNothing("mail cannot leave applejack");
        Pinned().And(new StandbyBegan(A, "operator")).Decides().ThenRecords<VmMoveOrdered>(move => move.Vm == Lists);
        Pinned().And(Asks(A, B), Fenced(A)).As(B).Decides().ThenRecords<VmAssigned>().ThenRecordsNoAssignment(Mail);
    }

    [Fact]
    public void A_pinned_vm_is_free_again_when_its_disks_are_known_to_be_shared_and_not_before()
    {
        Pinned().Sees(new VmDescription(Mail, 0, A, "")).Decides().ThenRecordsNo<VmPinned>();
        Pinned().Sees(new VmDescription(Mail, 0, A, "") { LocalDisk = "" }).Decides().ThenRecords<VmPinned>(p => p.Pin is null);
    }

    [Fact]
    public void A_host_that_took_it_before_the_disk_was_known_gives_it_back() => SiteOf("proxmox")
        .And(new VmReleased(Mail, E(1), false), new VmAssigned(Mail, B, I(1), E(5)), new VmPinned(Mail, new(A, "scsi0 is on tank")))
        .As(B).Decides().ThenBecause("mail is stopped on rainbowdash: it has a disk that only applejack has");

    [Fact]
    public void The_disks_of_a_copy_that_waits_for_its_adoption_are_followed()
    {
        var c = Site().As(B).Sees(A, Verdict.Unheard).Sees(Mail, VmCondition.Running)
            .And(new VmExited(Mail, E(1), false), new VmSearchBegan(Mail, false), new VmSearched(Mail, B, I(1), 7));
        Assert.Contains(Has(c, "@overlay", epoch: 0).Settle(), e => e is VmDisksChanged);
    }

    [Theory]
    [InlineData(Verdict.AgentSilent, true)]
    [InlineData(Verdict.Alive, false)]
    public void In_observe_mode_the_old_report_of_a_silent_agent_hides_no_change_of_disks(Verdict source, bool isRecorded)
    {
        var c = Site().And(new ObservationBegan("root"), RunsMail(A), RunsMail(B)).As(B).Sees(A, source).Sees(Mail, VmCondition.Running);
        Assert.Equal(isRecorded, Has(c, "@overlay", epoch: 0).Settle().Any(e => e is VmDisksChanged));

        static VmsObserved RunsMail(MemberName host) => new(host, 1, [Mail], ImmutableSortedDictionary<VmName, bool>.Empty);
    }

    [Fact]
    public void After_a_second_copy_is_gone_the_last_disks_of_the_owners_process_count_again()
    {
        var c = Site().And(new InventoryChanged(B, I(1), [], []) { Processes = [Mail] }, new InventoryChanged(B, I(1), [], []));
        c.Settle();
        Has(c.Sees(Mail, VmCondition.Stopping, epoch: 1), "@overlay").Decides().ThenRecords<VmDisksChanged>();
    }

    [Fact]
    public void A_migration_of_another_vm_does_not_let_an_old_disk_through()
    {
        var c = Followed().Migrating(Lists, B);
        c.Commands(FileWith(c, Defined("libvirt", (Mail, "@overlay"), (Tickets, "@base")))).ThenNothing("--allow-old-disks tickets");
    }

    [Fact]
    public void One_of_several_unsettled_disks_is_not_given_to_another_vm()
    {
        var c = SiteOf("libvirt", (Mail, "@base@data")).And(new VmDisksUnsettled(Mail, Copying));
        c.Commands(FileWith(c, Defined("libvirt", (Mail, "@base"), (Lists, "@data")))).ThenNothing("mail may have left");
    }

    [Fact]
    public void A_detached_disk_is_not_an_old_one() =>
        Assert.Empty(Followed("@base@attached").Sees(Mail, seen => seen with { Disks = new(7, "@base@attached", "@base") })
            .Settle().OfType<VmDisksChanged>().Single().Replaced);

    [Fact]
    public void A_file_frees_a_vm_from_its_local_disk_only_if_it_changes_the_definition()
    {
        var c = Pinned();
        c.Commands(FileWith(c, Defined("proxmox"))).ThenRecords<ConfigurationApplied>().ThenRecordsNo<VmPinned>();
        c.Commands(FileWith(c, Defined("proxmox", (Mail, "102")))).ThenRecords<VmPinned>(p => p.Vm == Mail && p.Pin is null);
    }
}
