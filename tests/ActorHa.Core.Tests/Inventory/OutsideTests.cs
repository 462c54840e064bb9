using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A VM that was migrated to a machine outside the cluster waits for a person.</summary>
public sealed class OutsideTests
{
    private static readonly VmActivity Received = new() { CameByMigration = true };

    private static Case MigratedAway(params Event[] before)
    {
        var c = SiteOf("libvirt").And(before).As(A).Sees(Mail, VmCondition.Ended, 1);
        c.Sees(Mail, seen => seen with { MayHaveMoved = true, MigratedUnder = E(1) }).Settle();
        return c;
    }

    private static Case FoundNowhere()
    {
        var c = MigratedAway().And(new VmSearched(Mail, A, I(1), 0), new VmSearched(Mail, B, I(1), 0), new VmSearchEnded(Mail));
        return c.And(new VmReleased(Mail, E(1), false)).As(A);
    }

    [Fact]
    public void A_vm_migrated_out_of_the_cluster_is_not_started_until_a_person_says_so()
    {
        var c = FoundNowhere();
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned or VmStarting);
        c.Later(11).Decides().ThenNothing("mail may run outside the cluster", alarm: true);
        c.After(new WantVm(Mail, true, "ann")).Decides().ThenRecords<VmStarting>();
    }

    [Fact]
    public void A_migration_out_of_the_cluster_is_recorded_in_maintenance_too() =>
        Assert.NotNull(MigratedAway(new MaintenanceBegan("ann", null)).State.Vm(Mail).Outside);

    [Fact]
    public void A_restore_of_the_journal_does_not_hide_a_departure_that_the_source_remembers() =>
        Assert.NotNull(MigratedAway(new JournalRestored("ann")).State.Vm(Mail).Outside);

    [Fact]
    public void After_a_restore_a_process_with_a_newer_epoch_shows_that_the_vm_is_in_the_cluster()
    {
        var c = MigratedAway(new JournalRestored("ann")).As(B).Sees(Mail, VmCondition.Running, 9);
        c.Decides().ThenRecords<HostReported>().ThenRecords<VmReturned>();
    }

    [Fact]
    public void A_vm_is_no_longer_outside_once_a_member_has_received_it()
    {
        var c = MigratedAway().As(B).Sees(Mail, VmCondition.Running, 1).Sees(Mail, seen => seen with { Activity = Received });
        c.Settle();
        Assert.Null(c.State.Vm(Mail).Outside);
    }

    [Fact]
    public void A_vm_stays_outside_although_somebody_has_started_a_copy_on_a_member()
    {
        var c = FoundNowhere().Sees(Mail, VmCondition.Running);
        c.Decides().ThenRecords<VmStrayFound>();
        c.Settle();
        Assert.NotNull(c.State.Vm(Mail).Outside);
    }

    [Fact]
    public void Only_a_migration_that_ActorHa_leads_is_known_to_end_on_its_target()
    {
        var toB = new VmMigration(B, I(1)) { IsCommittedByHypervisor = true, Phase = MigrationPhase.Sending };
        var began = new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", "")) { Migration = toB };
        Assert.NotNull(MigratedAway(began).State.Vm(Mail).Outside);
        Assert.Null(MigratedAway(began with { Migration = toB with { IsOurs = true } }).State.Vm(Mail).Outside);
    }

    [Fact]
    public void A_source_that_is_lost_during_a_migration_to_an_unknown_target_may_have_sent_it() => SiteOf("libvirt")
        .And(new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", "")), Asks(A, B), Fenced(A))
        .Sees(A, Verdict.PoweredOff).Decides().ThenRecords<VmLeftCluster>();

    [Fact]
    public void The_supervisor_names_the_epoch_under_which_the_process_left()
    {
        var supervisor = new VmLifecycle(At(1), Sec(1));
        supervisor.Receive(new VmOrdered(VmOrder.Watch(E(1))), At(2));
        supervisor.Receive(new VmScanned(7, E(1), At(3)), At(3));
        supervisor.Receive(new VmEnded(7, false, "migrated") { WasMigrated = true }, At(4));
        supervisor.Receive(new VmOrdered(VmOrder.Watch(E(2))), At(5));
        supervisor.Receive(new VmScanned(null, null, At(6)) { Activity = new() { WasMigrated = true } }, At(6));
        Assert.Equal(E(1), supervisor.Seen.MigratedUnder);
    }
}
