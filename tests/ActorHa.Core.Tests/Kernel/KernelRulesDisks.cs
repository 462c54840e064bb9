using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rule 21: no VM starts while another one's process may write to one of its disks (case 66).</summary>
public sealed partial class KernelRules
{
    private static readonly VmName Post = new("post");

    private static Case TwoDisks() => SiteOf("qemu", (Mail, "@one"), (Lists, "@two"));

    private static ApplyConfig HandsOver(Case c) => FileWith(c, Defined("qemu", (Mail, "@new"), (Lists, "@one")));

    private static ApplyConfig Renames(Case c) => FileWith(c, b =>
    {
        Defined("qemu", (Post, "@one"), (Lists, "@two"))(b);
        b.Vms.Remove(Mail);
    });

    /// <summary>Mail was renamed, and runs as post on rainbowdash.</summary>
    private static Case Renamed()
    {
        var c = TwoDisks();
        return c.After(Renames(c)).And(new VmReleased(Mail, E(1), false)).Runs(Post, B, 5);
    }

    private static ApplyConfig RenamesBack(Case c) => FileWith(c, Defined("qemu", (Mail, "@one"), (Lists, "@two")));

    [Fact]
    public void Rule_21_a_rename_that_is_taken_back_waits_for_the_process_of_the_other_name()
    {
        var c = Renamed();
        Assert.DoesNotContain(c.After(RenamesBack(c)).As(A).Settle(), e => e is VmAssigned);
        Assert.StartsWith("waits for its disk one: post may write to it on rainbowdash", c.State.Vm(Mail).Waiting, StringComparison.Ordinal);
        c.Sees(B, Verdict.Silent).Decides().ThenRecords<FenceRequested>(r => r.Host == B);
        c.And(new VmReleased(Post, E(5), false)).As(A).Decides().ThenRecords<VmStarting>(s => s.Vm == Mail);
    }

    [Fact]
    public void Rule_21_a_disk_that_a_running_vm_still_has_is_not_started_on_also_after_two_files()
    {
        var c = TwoDisks();
        c.After(FileWith(c, Defined("qemu", (Mail, "@new"), (Lists, "@two")))).After(HandsOver(c)).As(A).Sees(Lists, VmCondition.Ended, 2);
        Assert.Equal([typeof(VmFailed), typeof(VmStopping)], c.Settle().Select(e => e.GetType()));
    }

    [Fact]
    public void Rule_21_a_vm_keeps_its_former_disk_until_that_is_flushed()
    {
        var c = TwoDisks();
        c.After(HandsOver(c)).And(new VmReleased(Lists, E(2), false)).As(A).Sees(Mail, VmCondition.Ended, 1);
        Assert.DoesNotContain(c.Settle(), e => e is VmStarting);
        c.Sees(Mail, VmCondition.Absent, order: c.State.Vm(Mail).Stop!.Index);
        Assert.Equal([Mail, Lists], c.Settle().OfType<VmStarting>().Select(s => s.Vm));
    }

    [Fact]
    public void Rule_21_a_permission_from_before_the_file_does_not_start_on_the_others_disk()
    {
        var c = TwoDisks().As(A).AndMine(new VmStarting(Lists, E(2), I(1), RunOf(A)));
        Assert.Equal(VmMode.Watch, c.After(HandsOver(c)).Orders().Vms[Lists].Mode);
    }

    [Fact]
    public void Rule_21_of_two_vms_that_the_hypervisor_gives_one_volume_one_starts()
    {
        var c = SiteOf("proxmox");
        foreach (var vm in new[] { Mail, Lists }) c.Sees(new VmDescription(vm, 0, null, "") { Disks = new(["san:vm-101-disk-0"]) });
        c.Decides().ThenNothing("lists and mail are running with the same disk san:vm-101-disk-0", alarm: true);
        c.And(Asks(A, B), Fenced(A)).Decides().ThenRecords<VmAssigned>(a => a.Vm == Mail).ThenRecordsNoAssignment(Lists);
    }

    [Fact]
    public void Rule_21_a_removed_vm_without_a_record_of_its_disks_keeps_other_vms_from_getting_a_disk()
    {
        var c = TwoDisks();
        // A journal from before 0.3.0 has no record of a removed VM's disks.
        c.And(new ConfigurationApplied(c.State.ConfigNumber + 1, "sha", "text", Renames(c).Config, "operator"));
        var file = FileWith(c, b =>
        {
            Defined("qemu", (Lists, "@one"))(b);
            b.Vms.Remove(Mail);
        });
        c.Commands(file).ThenNothing("the file gives lists a disk that mail may still write to");
    }

    [Fact]
    public void Rule_21_a_file_that_leaves_all_disks_alone_records_nothing_new()
    {
        var c = TwoDisks();
        Assert.Null(c.After(RenamesBack(c)).State.Needs);
    }

    [Fact]
    public void Rule_21_a_vm_that_is_being_started_holds_the_disks_of_every_file_since()
    {
        var c = TwoDisks().And(new VmStarting(Mail, E(1), I(1), RunOf(A)));
        foreach (var disk in new[] { "@second", "@third" }) c.After(FileWith(c, Defined("qemu", (Mail, disk), (Lists, "@two"))));
        Assert.Equal<string>(["one", "second"], c.State.Vm(Mail).Writes!.Names);
    }

    [Fact]
    public void Rule_21_the_hook_refuses_a_start_on_a_disk_that_another_vm_has()
    {
        var c = SiteOf("libvirt", (Mail, "@one"), (Lists, "@two"))
            .And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false)).As(B);
        var start = new RequestStart(Mail, new(OperationKind.Start, "ann", "task"));
        c.Commands(start with { Disks = new(["one"]) }).ThenRecords<VmStartGranted>();
        c.Commands(start with { Disks = new(["two"]) }).ThenNothing("lists may write to it");
    }
}
