using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The only copy of a VM that a person has started is adopted and wanted, also without the hook.</summary>
public sealed class OnlyCopyTests
{
    private static Case StartedByHand(string driver = "proxmox") =>
        Runs(SiteOf(driver).And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false)));

    /// <summary>This host has a process of mail, and answers every search at once.</summary>
    private static Case Runs(Case c) => c.Sees(Mail, VmCondition.Running).Sees(Mail, seen => seen with { SearchedSince = long.MaxValue });

    [Fact]
    public void The_only_process_of_a_manually_started_vm_is_adopted_and_wanted()
    {
        var c = StartedByHand();
        c.Settle();
        Assert.True(c.State.Owns(B, Mail) && c.State.Vm(Mail) is { Active: true, Wanted: true });
    }

    [Fact]
    public void A_process_whose_configuration_is_on_another_host_is_left_to_a_person()
    {
        var c = StartedByHand().Sees(new VmDescription(Mail, 0, A, ""));
        Assert.DoesNotContain(c.Settle(), e => e is VmAdopted or VmStrayFound);
        c.Later(16).Decides().ThenRecordsNo<VmStrayFound>().ThenSays("its configuration is on applejack", alarm: true);
    }

    [Fact]
    public void The_process_of_a_backup_is_adopted_and_not_wanted()
    {
        var c = StartedByHand().Sees(Mail, seen => seen with { Activity = new() { Task = Backup, IsBusy = true } });
        Assert.DoesNotContain(c.Settle(), e => e is VmWanted or VmStopping or VmStrayFound);
        Assert.True(c.State.Owns(B, Mail));
    }

    [Fact]
    public void A_second_copy_is_killed() => SiteOf("proxmox").Sees(Mail, VmCondition.Running).Decides().ThenRecords<VmStrayFound>();

    [Fact]
    public void A_plain_QEMU_is_neither_adopted_nor_killed() =>
        Assert.DoesNotContain(StartedByHand("qemu").Settle(), e => e is VmAdopted or VmStrayFound);

    [Fact]
    public void A_process_on_a_disk_that_another_guest_writes_is_killed() => StartedByHand()
        .Sees(new VmDescription(Mail, 0, null, "") { Disks = new(["base"]) })
        .And(new InventoryChanged(A, I(1), [new("proxmox", "105", "web") { IsRunning = true, Disks = new(["base"]) }], []))
        .Decides().ThenRecords<VmStrayFound>();

    [Fact]
    public void A_start_just_after_a_stop_whose_task_is_still_open_is_wanted() => SiteOf("proxmox")
        .And(new VmOperationBegan(Mail, A, I(1), new(OperationKind.Stop, "ann", "")), new VmExited(Mail, E(1), false))
        .And(new VmWanted(Mail, false, "ann")).As(A).Sees(Mail, VmCondition.Running)
        .Decides().ThenRecords<VmProcessAdopted>().ThenRecords<VmWanted>(e => e.Running);

    [Fact]
    public void A_stop_that_a_reboot_of_its_host_has_interrupted_does_not_count()
    {
        var c = SiteOf("proxmox")
            .And(new VmWanted(Mail, false, "ann"), new VmStopping(Mail, E(1), RunOf(A), "stop"), Joins(A, life: 2), Admits(A, life: 2))
            .And(new HostReported(A, I(2), []));
        Assert.Contains(Runs(c).Settle(), e => e is VmWanted { Running: true });
    }
}
