using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rules 25 and 26: an operator's choice of a copy, the hold on the current data, and the time that counts as loss.</summary>
public sealed partial class KernelRules
{
    /// <summary>Mail is stopped on A, which is running. B has an outdated copy.</summary>
    private static Case StoppedBesideOutdatedCopy() => Replicated(ReplicaOf(100))
        .And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false), new VmCopyOutdated(Mail, B, "1", []));

    private static Case OutdatedCopyChosen() => StoppedBesideOutdatedCopy().After(new UseCopy(Mail, B, "ann"));

    [Fact]
    public void Rule_25_a_chosen_copy_is_used_as_it_is_while_the_source_keeps_running()
    {
        var step = Assert.Single(Steps(OutdatedCopyChosen()));

        Assert.Equal((ReplicationAction.TakeOver, true, null), (step.Action, step.IsPeerRunning, step.NotBefore));
        Assert.Null(step.RollbackTarget(ReplicaOf(100).Snapshot));
    }

    [Fact]
    public void Rule_25_the_witness_accepts_a_choice_too() =>
        Assert.Equal(B, StoppedBesideOutdatedCopy().As(W).After(new UseCopy(Mail, B, "ann")).State.Vm(Mail).Replication!.Chosen);

    [Fact]
    public void Rule_25_the_source_gets_no_vm_whose_other_copy_was_chosen()
    {
        var c = OutdatedCopyChosen();

        Assert.Equal([B], HostCapacity.Allowed(c.State, Mail));
        c.As(A).Commands(new RequestStart(Mail, new(OperationKind.Start, "ann", "task"))).ThenNothing("is to start on the copy");
    }

    [Fact]
    public void Rule_25_the_source_sends_nothing_to_a_chosen_replica()
    {
        var c = Replicated(ReplicaOf(100))
            .And(new VmReleased(Mail, E(1), false), new ReplicaChosen(Mail) { Host = B }, new VmAssigned(Mail, B, I(1), E(9)))
            .As(A)
            .Sees(Mail, seen => seen with { Condition = VmCondition.Absent });

        Assert.Equal([ReplicationAction.DisableJobs], Steps(Looks(c, ReplicaOf(100))).Select(step => step.Action));
    }

    [Fact]
    public void Rule_25_no_configuration_is_taken_from_a_silent_source() =>
        Assert.Empty(Steps(OutdatedCopyChosen().Sees(A, Verdict.Silent)));

    [Fact]
    public void Rule_25_choosing_the_source_takes_a_choice_back() =>
        Assert.Null(OutdatedCopyChosen().After(new UseCopy(Mail, A, "ann")).State.Vm(Mail).Replication!.Chosen);

    [Fact]
    public void Rule_25_no_other_copy_is_chosen_during_a_takeover()
    {
        var c = OutdatedCopyChosen();
        c.Settle();

        c.Commands(new UseCopy(Mail, A, "ann")).ThenNothing("is preparing its copy");
    }

    [Fact]
    public void Rule_25_a_choice_ends_when_people_run_the_vm_on_its_source()
    {
        var c = OutdatedCopyChosen().And(new MaintenanceBegan("ann", null), new InventoryChanged(A, I(1), [], []) { Processes = [Mail] });
        c.Settle();

        Assert.Null(c.State.Vm(Mail).Replication!.Chosen);
    }

    [Fact]
    public void Rule_25_a_takeover_from_a_running_source_that_nobody_has_chosen_breaks_an_invariant()
    {
        var began = new ReplicationStepBegan(Mail, B, RunOf(B), new(ReplicationAction.TakeOver) { Peer = A, IsPeerRunning = true });
        string? Breach(ClusterState s) =>
            Invariants.Breach(s, new(1, s.Index + 1, "x", B, Noon, "", "", [], "", "", [began]), s.Evolve([began], s.Index + 1));

        Assert.Null(Breach(OutdatedCopyChosen().State));
        Assert.StartsWith("I8", Breach(StoppedBesideOutdatedCopy().State), StringComparison.Ordinal);
    }

    [Fact]
    public void Rule_25_a_stop_that_0_6_0_has_recorded_does_not_keep_a_replica_young()
    {
        var c = Replicated(ReplicaOf(100))
            .And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false))
            .And(new VmWritesStopped(Mail, new(I(1), Noon - Sec(700))));

        Looks(c, ReplicaOf(710)).Settle();

        Assert.Equal(ReplicaUse.Move, c.State.Vm(Mail).Replication!.On(B).Report!.Use);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(500, false)]
    [InlineData(null, false)]
    public void Rule_25_a_replica_is_complete_only_while_the_source_has_the_last_runs_snapshot(int? age, bool isComplete)
    {
        var c = Replicated(ReplicaOf(100))
            .And(new ClusterStopBegan("ann", true, Sec(60)), new VmReleased(Mail, E(1), false))
            .And(new VmReplicaCompleted(Mail, new(B, I(1), ReplicaOf(100).Snapshot!)))
            .As(A)
            .Sees(Mail, seen => seen with { Condition = VmCondition.Absent });

        Looks(c, age is { } seconds ? ReplicaOf(seconds) : ReplicaOf(0) with { Snapshot = null }).Settle();

        Assert.Equal(isComplete, c.State.Vm(Mail).Replication!.CompleteIn(c.State) is not null);
    }

    [Theory]
    [InlineData(-7200)]
    [InlineData(7200)]
    public void Rule_25_a_wrong_clock_of_the_host_that_records_the_sources_end_does_not_count(int error)
    {
        var c = SourceLost(Replicated(ReplicaOf(100))).And(new VmSourceEnded(Mail, new(I(1), false, Noon + Sec(error))));

        var limit = Assert.Single(Steps(c)).NotBefore!.Value;

        Assert.InRange(limit, Noon - Sec(610), Noon - Sec(600));
    }

    [Fact]
    public void Rule_26_the_current_data_is_held_until_the_outdated_copy_is_kept()
    {
        var c = SourceLost(Replicated(ReplicaOf(100)));
        Assert.Equal(HoldNeed.None, DiskHolds.Of(c.State, Mail, B));

        c.Settle();
        Assert.Equal(HoldNeed.Unchanged, DiskHolds.Of(c.State, Mail, B));

        c = TakenOver();
        c.Settle();
        Assert.Equal(HoldNeed.Held, DiskHolds.Of(c.State, Mail, B));
        Assert.Equal(HoldNeed.None, DiskHolds.Of(c.And(new VmCopyOutdated(Mail, A, null, [])).State, Mail, B));
    }

    [Fact]
    public void Rule_26_a_restored_journal_ends_no_hold_but_observe_mode_does()
    {
        var c = TakenOver();
        c.Settle();

        Assert.Equal(HoldNeed.Unchanged, DiskHolds.Of(c.And(new JournalRestored("ann")).State, Mail, B));
        Assert.Equal(HoldNeed.None, DiskHolds.Of(c.And(new ProtectionEnded("ann")).State, Mail, B));
    }

    [Theory]
    [InlineData(-10, true)]
    [InlineData(10, false)]
    public void Rule_26_only_a_run_after_a_copy_was_outdated_has_overwritten_it(int runAfter, bool staysOutdated)
    {
        var c = Case.TheSite(Bounded)
            .And(new VmReplicationBegan(Mail, A, Noon - Sec(3600)), new VmCopyOutdated(Mail, B, KeptCopy.NameAt(Noon), []))
            .And(new VmReplicaReported(Mail, A, new(I(1), ReplicaUse.None, null, null), []))
            .As(A);

        Looks(c, ReplicaOf(10) with { Jobs = [new("101-0", B, IsEnabled: false) { LastRun = Noon + Sec(runAfter) }] }).Settle();

        Assert.Equal(staysOutdated, c.State.Vm(Mail).Replication!.On(B).Outdated is not null);
    }

    [Fact]
    public void Rule_26_a_chosen_copy_is_held() => Assert.Equal(HoldNeed.Held, DiskHolds.Of(OutdatedCopyChosen().State, Mail, B));

    [Fact]
    public void Rule_23_chosen_disks_are_the_only_ones_until_the_vm_has_claimed_them()
    {
        var c = Case.TheSite()
            .And(new VmStorageRecorded(Mail, new(A, [new("/dev/mail", "old", IsExact: true)], DiskSet.Empty)))
            .And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false))
            .After(new UseCopy(Mail, B, "ann"));

        Assert.Equal((false, true), (NewestData.Of(c.State, Mail, A).IsThere, NewestData.Of(c.State, Mail, B).IsThere));
    }

    [Fact]
    public void Rule_23_a_vm_that_does_not_fit_on_the_chosen_host_names_the_choice()
    {
        var c = Case.TheSite().WithMemory(B, 1)
            .And(new VmStorageRecorded(Mail, new(A, [], DiskSet.Empty)))
            .And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false))
            .After(new UseCopy(Mail, B, "ann"));

        var mail = Placer.Place(c.State, new HashSet<MemberName> { A, B }).Single(placed => placed.Vm == Mail);

        Assert.Contains("an operator has chosen that host's copy", mail.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Rule_23_no_disks_are_chosen_on_a_host_that_would_not_start_the_vm() =>
        Case.TheSite(b => b.Vms[Mail] = b.Vms[Mail] with { Hosts = [A] })
            .And(new VmStorageRecorded(Mail, new(A, [], DiskSet.Empty)))
            .And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false))
            .Commands(new UseCopy(Mail, B, "ann"))
            .ThenNothing("runs only on");
}
