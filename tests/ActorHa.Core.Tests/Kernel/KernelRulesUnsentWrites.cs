using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rules 25 and 26: nothing destroys unsent writes unasked, and none are given up in vain.</summary>
public sealed partial class KernelRules
{
    private static ReplicationFacts MovedToB(DateTimeOffset? lastRun, bool isEnabled = true) =>
        ReplicaOf(100) with { Home = B, Jobs = [new("101-0", A, isEnabled) { LastRun = lastRun }] };

    private static VmReplication ReplicationOf(Case c) => c.State.Vm(Mail).Replication!;

    private static ApplyConfig WithoutMail(Case c) => FileWith(c, b => b.Vms.Remove(Mail)) with { Release = [Mail] };

    /// <summary>The cluster is stopped, and applejack has sent the last writes of mail.</summary>
    private static Case SentLast(double age)
    {
        var c = Replicated(ReplicaOf(1)).And(new ClusterStopBegan("ups", true, null), new VmReleased(Mail, E(1), false)).As(A);
        Assert.Equal(new(ReplicationAction.Send) { Peer = B }, Assert.Single(Steps(c)));
        Assert.True(ZfsReplicaHosts.IsToSend(c.State, Mail, B));
        Done(c, ReplicationAnswer.Done with { Snapshot = ReplicaOf(age).Snapshot }).Settle();
        return c;
    }

    [Theory]
    [InlineData(true, Verdict.Alive, true)]
    [InlineData(false, Verdict.Alive, false)]
    [InlineData(false, Verdict.AgentSilent, false)]
    [InlineData(true, Verdict.PoweredOff, false)]
    public void Rule_25_a_moved_configuration_is_a_migration_only_with_evidence(bool knowsTheRun, Verdict source, bool isMigration)
    {
        var c = Replicated(ReplicaOf(100)).And(new MaintenanceBegan("ann", null)).Sees(A, source);
        Looks(c, MovedToB(knowsTheRun ? Noon : null)).Settle();
        Assert.Equal((B, isMigration), (ReplicationOf(c).Source, ReplicationOf(c).On(A).Outdated is null));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(90, true)]
    public void Rule_25_a_source_that_was_out_of_reach_since_its_last_heartbeat_has_unsent_writes(double reachedAgo, bool isMigration)
    {
        var c = Replicated(ReplicaOf(100)).And(new MaintenanceBegan("ann", null)).Sees(A, Verdict.AgentSilent, heardAgo: 60);
        c.Sees(v => v with { Peers = v.Peers.SetItem(A, v.Peer(A) with { ReachedAt = v.Now - Sec(reachedAgo) }) });
        Looks(c, MovedToB(Noon)).Settle();
        Assert.Equal((B, isMigration), (ReplicationOf(c).Source, ReplicationOf(c).On(A).Outdated is null));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Rule_25_a_source_that_has_booted_since_its_last_report_has_unsent_writes(int reportedInBoot, bool isMigration)
    {
        var report = new VmReplicaReported(Mail, A, new(I(reportedInBoot), ReplicaUse.None, null, null), []);
        var c = Replicated(ReplicaOf(100)).And(new MaintenanceBegan("ann", null), Joins(A, 2), report).Sees(A, Verdict.Alive);
        Looks(c, MovedToB(Noon)).Settle();
        Assert.Equal((B, isMigration), (ReplicationOf(c).Source, ReplicationOf(c).On(A).Outdated is null));
    }

    [Fact]
    public void Rule_25_the_old_source_leaves_a_moved_configuration_to_its_new_home()
    {
        var c = Replicated(ReplicaOf(100)).And(new VmReleased(Mail, E(1), false), new VmAssigned(Mail, B, I(1), E(9))).As(A);
        Assert.Empty(Steps(Looks(c, MovedToB(null))));
        Assert.Equal(A, ReplicationOf(c).Source);
    }

    [Fact]
    public void Rule_25_no_takeover_begins_while_the_start_would_wait()
    {
        var c = Replicated(ReplicaOf(100)).And(new VmDisksUnsettled(Mail, "a block copy is running"));
        Assert.Empty(Steps(SourceLost(c).And(new VmAssigned(Mail, B, I(1), E(9)))));
    }

    [Fact]
    public void Rule_25_only_an_operator_takes_over_on_a_host_that_lacks_something_for_the_start()
    {
        var step = new ReplicationStep(ReplicationAction.TakeOver) { NotBefore = Noon };
        Assert.NotNull(step.WhyNoStart("bridge lan"));
        Assert.Null(step.WhyNoStart(null));
        Assert.Null((step with { NotBefore = null }).WhyNoStart("bridge lan"));
    }

    [Fact]
    public void Rule_25_no_takeover_is_ordered_on_a_host_whose_shared_folder_is_not_mounted()
    {
        var c = Replicated(ReplicaOf(100));
        c.Sees(v => v with { Storage = v.Storage.SetItem(Mail, v.Storage[Mail] with { Lack = "the mount of /srv/papers" }) });
        SourceLost(c).Settle();
        Assert.Null(c.Orders().Vms[Mail].Replication);
        c.Decides().ThenSays("its start would fail without the mount of /srv/papers", alarm: true);
    }

    [Fact]
    public void Rule_25_no_vm_leaves_the_configuration_during_its_takeover()
    {
        var c = SourceLost(Replicated(ReplicaOf(100)));
        c.Settle();
        c.Commands(WithoutMail(c)).ThenNothing("is preparing its replica");
        c.Commands(WithoutMail(c) with { Release = [] }).ThenNothing("is preparing its replica");
    }

    [Fact]
    public void Rule_25_after_a_restore_the_next_snapshot_counts_whatever_the_clock_said_then()
    {
        var c = Replicated(ReplicaOf(100)).And(new JournalRestored("ann"));
        Looks(c, ReplicaOf(100)).Sees(v => v with { Wall = Noon + Sec(7200) }).Settle();
        Looks(c, ReplicaOf(100)).Settle();
        Assert.Equal(ReplicaUse.None, ReplicationOf(c).On(B).Report!.Use);
        Looks(c, ReplicaOf(1)).Settle();
        Assert.Equal(ReplicaUse.Failover, ReplicationOf(c).On(B).Report!.Use);
    }

    [Fact]
    public void Rule_25_after_a_restore_an_old_snapshot_does_not_count_because_the_clock_was_behind()
    {
        var c = Replicated(ReplicaOf(100)).And(new JournalRestored("ann"));
        Looks(c, ReplicaOf(100)).Sees(v => v with { Wall = Noon - Sec(7200) }).Settle();
        Looks(c, ReplicaOf(100)).Settle();
        Assert.Equal(ReplicaUse.None, ReplicationOf(c).On(B).Report!.Use);
    }

    [Fact]
    public void Rule_25_a_replica_with_every_write_starts_at_any_age_and_loses_nothing()
    {
        var c = SentLast(age: 7200);
        c.And(new HostLeaving(A, I(1)), new ClusterStopEnded("boot")).As(B);
        var step = Assert.Single(Steps(Looks(SourceLost(c), ReplicaOf(7200))));
        Assert.Equal((ReplicationAction.TakeOver, Noon - Sec(7200)), (step.Action, step.NotBefore));
        var events = Done(c, ReplicationAnswer.Done with { Snapshot = ReplicaOf(7200).Snapshot }).Settle();
        Assert.Equal(TimeSpan.Zero, Assert.Single(events.OfType<VmSourceChanged>()).Loss);
    }

    [Fact]
    public void Rule_25_a_replica_is_not_complete_once_the_source_has_had_the_vm_again()
    {
        var c = SentLast(age: 7200).And(new ClusterStopEnded("ann"), new VmAssigned(Mail, A, I(1), E(4))).As(B);
        Looks(c.And(Asks(A, B), Switches(A, B), Fenced(A)).Sees(A, Verdict.PoweredOff), ReplicaOf(7200)).Settle();
        Assert.Null(ReplicationOf(c).CompleteIn(c.State));
    }

    [Fact]
    public void Rule_25_a_replica_is_not_complete_once_people_may_start_the_vm()
    {
        var c = SentLast(age: 1).And(new MaintenanceBegan("ann", null)).As(B);
        c.Settle();
        Assert.Null(ReplicationOf(c).CompleteIn(c.State));
    }

    [Fact]
    public void Rule_25_a_vm_that_waits_says_when_its_source_was_last_heard()
    {
        var c = SourceLost(Replicated(ReplicaOf(601)));
        c.Sees(v => v with { Peers = v.Peers.SetItem(A, v.Peer(A) with { HeardAt = v.Now - Sec(7), AnsweredAt = null }) }).Settle();
        c.Decides().ThenSays("applejack was last heard at 2027-01-14 11:59:53 UTC", alarm: true);
    }

    [Fact]
    public void Rule_25_members_of_the_previous_release_hold_up_no_failover()
    {
        var c = SourceLost(Replicated(ReplicaOf(100)).And(Starts(A, Readers.Previous), Starts(W, Readers.Previous)));
        Assert.Equal(ReplicationAction.TakeOver, Assert.Single(Steps(c)).Action);
        var events = Done(c, ReplicationAnswer.Done with { Snapshot = ReplicaOf(100).Snapshot }).Settle();
        Assert.Contains(events, e => e is VmStarting start && start.Vm == Mail);
        Assert.Contains(Looks(c, AtItsNewHome).Settle(), e => e is VmReplicaReported);
    }

    [Fact]
    public void Rule_26_a_host_with_old_cluster_files_disables_the_job_towards_the_current_data()
    {
        var c = OldHostIsBack().And(Asks(B, A), Switches(B, A), Fenced(B)).As(A, life: 2).Sees(B, Verdict.PoweredOff);
        Assert.Equal(ReplicationAction.DisableJobs, Assert.Single(Steps(Looks(c, ReplicaOf(100)))).Action);
    }

    [Fact]
    public void Rule_26_a_job_is_disabled_again_when_its_target_has_no_room() =>
        Assert.Equal(ReplicationAction.DisableJobs, Assert.Single(Steps(Looks(WithKeptCopy(ReplicaUse.NoRoom), MovedToB(null)))).Action);

    [Fact]
    public void Rule_26_a_pool_has_room_for_all_its_missing_replicas_and_a_reserve_or_for_none()
    {
        Assert.True(ReplicationFacts.HasRoom([20, 20], free: 50, size: 100));
        Assert.False(ReplicationFacts.HasRoom([20, 20], free: 49, size: 100));
    }

    [Fact]
    public void Rule_26_under_maintenance_disks_are_kept_but_no_job_is_enabled()
    {
        var maintenance = new MaintenanceBegan("ann", null);
        var old = Looks(OldHostIsBack().And(maintenance).As(A, life: 2), AtItsNewHome);
        Assert.Equal(ReplicationAction.Keep, Assert.Single(Steps(old)).Action);
        Assert.Empty(Steps(Looks(WithKeptCopy().And(maintenance), AtItsNewHome)));
    }

    [Fact]
    public void Rule_26_a_job_that_keeps_failing_is_run_again_once()
    {
        var failing = ReplicaOf(100) with { Jobs = [new("101-0", B, IsEnabled: true) { Failure = "no route to host" }] };
        var c = Looks(Replicated(ReplicaOf(100)).As(A), failing);
        Assert.Equal(ReplicationAction.EnableJobs, Assert.Single(Steps(c)).Action);
        Done(c, ReplicationAnswer.Done).Settle();
        Assert.Empty(Steps(Looks(c, failing)));
    }

    [Theory]
    [InlineData(-100, false)]
    [InlineData(60, true)]
    public void Rule_26_only_a_run_after_the_failover_has_overwritten_the_unsent_writes(int secondsLater, bool isOverwritten)
    {
        var c = OldHostIsBack();
        Looks(c, MovedToB(Noon + Sec(secondsLater), isEnabled: false)).Settle();
        Assert.Equal(isOverwritten, ReplicationOf(c).On(A).Outdated is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rule_26_a_restored_journal_knows_of_unsent_writes_whether_or_not_it_has_the_failover(bool hasTheFailover)
    {
        var c = (hasTheFailover ? OldHostIsBack() : Replicated(ReplicaOf(100))).And(new JournalRestored("ann"));
        Looks(c, AtItsNewHome).Settle();
        Assert.NotNull(ReplicationOf(c).On(A).Outdated);
        Assert.Equal("101-0", Assert.Single(ReplicationOf(c).HeldJobs));
    }

    [Fact]
    public void Rule_26_a_restored_journal_leaves_a_host_alone_whose_job_runs()
    {
        var c = Replicated(ReplicaOf(100)).And(new JournalRestored("ann"));
        Looks(c, MovedToB(Noon)).Settle();
        Assert.Null(ReplicationOf(c).On(A).Outdated);
    }

    [Fact]
    public void Rule_26_a_release_names_the_host_with_unsent_writes()
    {
        var c = OldHostIsBack();
        var (events, note) = UnsentWritesRules.Leave(c.State, c.View, WithoutMail(c).Config);
        Assert.Contains("applejack may have unsent writes of mail", note, StringComparison.Ordinal);
        Assert.Equal([A], Assert.Single(events.OfType<UnsentWritesNoted>()).Guest.Copies.Keys);
    }

    [Fact]
    public void A_replicated_vm_that_cannot_be_moved_has_an_alarm()
    {
        var c = Looks(Replicated(ReplicaOf(100)).As(A), ReplicaOf(100) with { Immovable = "scsi0 is a linked clone" });
        c.Settle();
        c.Decides().ThenSays("it cannot be moved: scsi0 is a linked clone", alarm: true);
    }

    [Fact]
    public void Rule_25_a_takeover_that_has_found_the_configuration_on_a_third_host_is_over()
    {
        var third = new MemberName("twilight");
        var c = SourceLost(Replicated(ReplicaOf(100)));
        c.Settle();
        c.And(new VmCopyOutdated(Mail, third, "old", []), new ReplicationStepEnded(Mail, B, "its configuration is on twilight"));
        Assert.Contains(Looks(c, ReplicaOf(100) with { Home = third }).Settle(), e => e is VmTakeoverDropped);
    }
}
