using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What people and tools do through the hypervisor is recorded, and not undone (cases 72 to 77).</summary>
public sealed class OperationTests
{
    private static readonly HypervisorTask Start = new(OperationKind.Start, "ann", "task2");
    private static readonly HypervisorTask Stop = new(OperationKind.Stop, "ann", "task3");

    private static Case Stopped() => SiteOf("proxmox").And(new VmWanted(Mail, false, "operator"), new VmReleased(Mail, E(1), false)).As(B);

    private static Case InBackup() => SiteOf("proxmox").And(new VmOperationBegan(Mail, A, I(1), Backup)).As(A)
        .Sees(Mail, seen => seen with { Activity = new() { Task = Backup, IsBusy = true } });

    private static Case Migrated() => SiteOf("proxmox").And(
        new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", ""))
        {
            Migration = new(B, I(1)) { IsCommittedByHypervisor = true, Phase = MigrationPhase.Sending },
        },
        new VmExited(Mail, E(1), false), new VmMigrationEnded(Mail), new VmSearchBegan(Mail, false)).As(B);

    private static Case EndedBy(Case c, HypervisorTask by) =>
        c.As(A).Sees(Mail, VmCondition.Ended, 1).Sees(Mail, seen => seen with { EndedBy = by });

    [Fact]
    public void A_start_is_granted_where_the_cluster_can_give_the_vm_to_this_host() =>
        Stopped().Commands(new RequestStart(Mail, Start)).ThenRecords<VmAssigned>(a => a.Host == B).ThenRecords<VmStartGranted>();

    [Fact]
    public void A_start_on_the_folder_of_a_share_that_is_not_mounted_is_refused() => Stopped()
        .Commands(new RequestStart(Mail, Start) { UnmountedShare = "the share at /srv" })
        .ThenNothing("rainbowdash lacks the share at /srv");

    [Fact]
    public void A_failed_migration_may_start_a_container_on_its_source_unless_a_target_was_granted_a_start()
    {
        var began = new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", "task"));
        Restart(began).ThenRecords<VmStartGranted>(granted => granted.Host == A);
        Restart(began with { Migration = new(B, I(1)) { IsCommittedByHypervisor = true } }).ThenRecordsNo<VmStartGranted>();

        static Told Restart(VmOperationBegan began) =>
            SiteOf("proxmox-lxc").And(began, new VmExited(Mail, E(1), false)).As(A).Commands(new RequestStart(Mail, began.Task));
    }

    [Fact]
    public void A_start_beside_the_owner_is_refused() =>
        SiteOf("proxmox").Commands(new RequestStart(Mail, Start)).ThenNothing("mail is on applejack");

    [Fact]
    public void A_start_is_refused_during_a_search_and_without_memory()
    {
        Stopped().And(new VmSearchBegan(Mail, false)).Commands(new RequestStart(Mail, Start)).ThenNothing("to search for it");
        Stopped().And(new VmReleased(Lists, E(2), false), new VmReleased(Tickets, E(3), false)).Runs(Lists, B, 5).Runs(Tickets, B, 6)
            .Commands(new RequestStart(Mail, Start)).ThenNothing("mail needs 96 MiB, rainbowdash has 32");
    }

    [Fact]
    public void Saved_memory_is_restored_only_until_the_vm_has_run_again()
    {
        var restore = new RequestStart(Mail, Start) { RestoresMemory = true };
        var c = Stopped().And(new VmHibernated(Mail, B));
        c.Commands(restore).ThenRecords<VmStartGranted>();
        c.Runs(Mail, A, 5).And(new VmReleased(Mail, E(5), false)).Commands(restore).ThenNothing("has run since its memory was saved");
    }

    [Fact]
    public void Saved_memory_is_not_restored_again_if_its_host_was_lost_during_the_first_restore()
    {
        var restore = new RequestStart(Mail, Start) { RestoresMemory = true };
        var c = Stopped().And(new VmHibernated(Mail, B)).After(restore).And(Joins(B, 2), Admits(B, 2), new HostReported(B, I(2), []));
        c.As(B, life: 2).Commands(restore).ThenNothing("has run since its memory was saved");
        Assert.Null(c.And(new VmAssigned(Mail, B, I(2), E(9))).State.Vm(Mail).SavedOn);
    }

    [Fact]
    public void A_stop_through_the_hypervisor_stays_stopped() =>
        EndedBy(SiteOf("proxmox"), Stop).Decides()
            .ThenBecause("stopped by ann").ThenRecords<VmWanted>(w => !w.Running).ThenRecordsNo<VmFailed>();

    [Fact]
    public void A_host_that_is_being_shut_down_stops_nothing_for_good() =>
        EndedBy(SiteOf("proxmox").And(new HostLeaving(A, I(1))), Stop).Decides().ThenRecords<VmExited>().ThenRecordsNo<VmWanted>();

    [Fact]
    public void During_an_operation_an_end_is_no_failure_and_nothing_is_started()
    {
        var c = InBackup().Sees(Mail, seen => seen with { Condition = VmCondition.Ended });
        Assert.Equal([typeof(VmExited)], c.Settle().Select(e => e.GetType()));
        c.Decides().ThenNothing("it waits for a backup by ann");
        Assert.Equal(
            [typeof(VmOperationEnded), typeof(VmStarting)],
            c.Sees(Mail, seen => seen with { Activity = VmActivity.None }).Settle().Select(e => e.GetType()));
    }

    [Fact]
    public void An_operation_is_not_ended_by_a_search_from_before_it()
    {
        var c = InBackup().Sees(Mail, seen => seen with { Activity = VmActivity.None });
        c.Decides().ThenRecords<VmOperationEnded>();
        c.Sees(Mail, seen => seen with { SearchedSince = c.Index - 1 }).Decides().ThenRecordsNo<VmOperationEnded>();
    }

    [Fact]
    public void A_move_waits_for_a_backup_unless_it_is_forced()
    {
        static Case Moved(bool force) => InBackup().After(new MoveVm(Mail, B, "operator") { Force = force })
            .Sees(Mail, seen => seen with { SearchedSince = long.MaxValue });
        Moved(force: false).Decides().ThenNothing("mail waits for a backup by ann (--force does not wait)");
        Moved(force: true).Decides().ThenRecords<VmStopping>();
    }

    [Fact]
    public void A_forced_move_does_not_wait_for_a_backup_that_is_recorded_after_it() => SiteOf("proxmox").As(A)
        .After(new MoveVm(Mail, B, "operator") { Force = true }).And(new VmOperationBegan(Mail, A, I(1), Backup))
        .Sees(Mail, seen => seen with { SearchedSince = long.MaxValue, Activity = new() { Task = Backup, IsBusy = true } })
        .Decides().ThenRecords<VmStopping>();

    [Theory]
    [InlineData(null)]
    [InlineData(1L)]
    public void A_vm_that_a_rollback_starts_keeps_running_whichever_epoch_it_has(long? epoch)
    {
        var rollback = new HypervisorTask(OperationKind.Rollback, "ann", "task4");
        var c = EndedBy(SiteOf("libvirt"), rollback).Sees(Mail, seen => seen with { Activity = new() { IsBusy = true } });
        c.Settle();
        c.After(new RequestStart(Mail, rollback)).Sees(Mail, VmCondition.Running, epoch).Settle();
        Assert.True(c.State.Vm(Mail) is { Active: true, Wanted: true, Stop: null, Operation: null });
    }

    [Fact]
    public void A_granted_start_keeps_the_disks_that_a_file_takes_from_it_before_its_adoption()
    {
        var c = InBackup().And(new VmStartGranted(Mail, A, Backup), new VmDisksKept(Mail, new(["a"])), new VmProcessAdopted(Mail, E(1), 7));
        Assert.True(c.State.Vm(Mail).Writes?.Has("a"));
    }

    [Fact]
    public void After_a_migration_the_target_is_not_killed_for_what_an_earlier_search_saw()
    {
        var c = Migrated().Sees(Mail, VmCondition.Running)
            .Sees(Mail, seen => seen with { Activity = new() { CameByMigration = true, IsInert = true } });
        c.Decides().ThenRecords<VmStrayFound>();
        c.Sees(Mail, seen => seen with { SearchedSince = c.Index - 1 }).Decides().ThenRecordsNo<VmStrayFound>();
    }

    [Fact]
    public void A_vm_is_not_removed_before_its_migration_has_ended()
    {
        var c = Migrated();
        c.Commands(FileWith(c, b => b.Vms.Remove(Mail))).ThenNothing("mail is being migrated, and the file removes it");
    }

    [Fact]
    public void The_loss_of_its_host_ends_an_operation() =>
        InBackup().And(Asks(A, B), Fenced(A)).As(B).Decides().ThenRecords<VmAssigned>(a => a.Vm == Mail);

    [Fact]
    public void An_operation_that_takes_unusually_long_is_an_alarm() =>
        InBackup().Later(13 * 3600).Decides().ThenSays("a backup by ann has been running for more than", alarm: true);

    [Fact]
    public void A_stop_of_an_earlier_agent_process_causes_one_search_before_the_start()
    {
        var c = SiteOf("qemu").And(new VmFailed(Mail, E(1), "gone"), new VmStopping(Mail, E(1), RunOf(A, 0), "it runs elsewhere")).As(A);
        Assert.Contains(c.Sees(Mail, VmCondition.Absent, sinceAgo: 60).Settle(), e => e is VmSearchBegan);
        c.And(new VmSearched(Mail, A, I(1), 0), new VmSearched(Mail, B, I(1), 0), new VmSearchEnded(Mail))
            .Decides().ThenRecords<VmStarting>();
    }

    [Fact]
    public void A_migration_to_this_host_is_granted_only_for_a_vm_that_runs_undisturbed_on_another()
    {
        var migrate = new RequestStart(Mail, new(OperationKind.Migration, "ann", "task4"));
        SiteOf("proxmox").Commands(migrate).ThenRecords<VmStartGranted>()
            .ThenRecords<VmOperationBegan>(began => began.Migration is { IsCommittedByHypervisor: true } m && m.Target == B);
        Case[] refused =
        [
            SiteOf("proxmox").As(A),
            Stopped(),
            InBackup().As(B),
            SiteOf("proxmox").And(new VmStopping(Mail, E(1), RunOf(A), "an operator stops it")),
            SiteOf("proxmox").And(new VmStarting(Mail, E(1), I(1), RunOf(A))),
        ];
        Assert.All(refused, c => c.Commands(migrate).ThenRecordsNo<VmStartGranted>());
    }
}
