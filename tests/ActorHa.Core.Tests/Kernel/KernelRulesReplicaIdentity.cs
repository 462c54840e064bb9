using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rules 25 and 26: which volumes are a guest's replica, how old that is, and whether a new one has room.</summary>
public sealed partial class KernelRules
{
    private const string Disk = "tank/vm-101-disk-0";

    private static ReplicaVolume Volume(string id, params string[] snapshots) =>
        new(Disk, VolumeRole.Written, new("tank", 50, 100, "tank", 50)) { Id = id, Snapshots = [.. snapshots], NewestAt = Noon - Sec(100) };

    private static Case Has(Case c, MemberName host, params ReplicaVolume[] volumes)
    {
        c = Looks(c.As(host), ReplicaOf(100) with { Volumes = [.. volumes] });
        c.Settle();
        return c;
    }

    private static Case Vouched() => Has(Has(Case.TheSite(Bounded), A, Volume("a", "run")), B, Volume("b", "run"));

    private static ReplicaReport ReportOfB(Case c) => c.State.Vm(Mail).Replication!.ReportOf(c.State, B)!;

    [Fact]
    public void Rule_25_a_volume_stays_a_replica_through_later_runs_without_an_entry()
    {
        var c = Vouched();

        Assert.Empty(Looks(c.As(A), ReplicaOf(1) with { Volumes = [Volume("a", "next")] }).Settle());
        Assert.Empty(Looks(c.As(B), ReplicaOf(1) with { Volumes = [Volume("b", "next")] }).Settle());
        Assert.Equal(ReplicaUse.Failover, ReportOfB(c).Use);
    }

    [Theory]
    [InlineData("new", "b", "run")]
    [InlineData("a", "new", "other")]
    public void Rule_25_a_volume_without_a_vouched_snapshot_is_named_and_not_taken_over(string own, string replica, string guid)
    {
        var c = Has(Has(Vouched(), A, Volume(own, "next")), B, Volume(replica, guid));

        c.Decides().ThenSays($"applejack shares no snapshot with its {Disk}", alarm: true);
        Assert.Empty(Steps(SourceLost(c)));
        c.Commands(new UseCopy(Mail, B, "ann")).ThenNothing("lacks a disk");
    }

    [Fact]
    public void Rule_25_a_replica_whose_source_has_never_vouched_needs_an_operator_and_its_loss_is_not_known()
    {
        var c = SourceLost(Has(Case.TheSite(Bounded), B, Volume("b", "run")));
        Assert.Empty(Steps(c));

        Assert.Single(Steps(c.After(new UseCopy(Mail, B, "ann"))));

        var events = Done(c, ReplicationAnswer.Done with { Snapshot = ReplicaOf(100).Snapshot }).Settle();
        Assert.Null(Assert.Single(events.OfType<VmSourceChanged>()).Loss);
    }

    [Fact]
    public void Rule_25_a_replica_of_the_previous_release_counts_until_its_source_has_vouched()
    {
        var c = Has(Case.TheSite(Bounded).And(new VmReplicationBegan(Mail, A, null)), B, Volume("b", "run"));

        Assert.Equal(ReplicationAction.TakeOver, Assert.Single(Steps(SourceLost(c))).Action);
    }

    [Fact]
    public void Rule_25_a_source_without_its_pool_takes_back_nothing_that_it_has_vouched_for()
    {
        var c = Has(Vouched(), A, new ReplicaVolume(Disk, VolumeRole.Written, null));

        Assert.Equal(ReplicaUse.Failover, ReportOfB(Has(c, B, Volume("b", "next"))).Use);
    }

    [Fact]
    public void Rule_25_a_missing_detached_disk_is_named_and_does_not_prevent_a_failover()
    {
        var detached = Volume("") with { Name = "tank/vm-101-disk-1", Role = VolumeRole.Detached, Id = null, IsMissing = true };

        var report = ReportOfB(Has(Vouched(), B, Volume("b", "run"), detached));

        Assert.Equal(ReplicaUse.Failover, report.Use);
        Assert.Equal("rainbowdash has no copy yet of the detached disk tank/vm-101-disk-1", report.Problem);
    }

    [Fact]
    public void Rule_25_the_entry_of_a_takeover_names_what_the_configuration_has_lost()
    {
        var c = SourceLost(Replicated(ReplicaOf(100)));
        c.Settle();

        var entry = Done(c, ReplicationAnswer.Done with { LostSnapshots = ["late"], LostDisks = [Disk] }).Decides().Findings.Next!;

        const string Lost = $"it also loses the snapshot late, the detached disk {Disk}, which only applejack has";
        Assert.EndsWith(Lost, entry.Because, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(40, ReplicaUse.None)]
    [InlineData(41, ReplicaUse.NoRoom)]
    public void Rule_26_a_first_replica_needs_the_room_that_its_source_names(long bytes, ReplicaUse use)
    {
        var c = Has(Case.TheSite(Bounded), A, Volume("a") with { WholeBytes = bytes });

        Looks(c.As(B), ReplicaOf(1) with { Snapshot = null, Volumes = [Volume("") with { Id = null, IsMissing = true }] }).Settle();

        Assert.Equal(use, ReportOfB(c).Use);
    }

    [Fact]
    public void Rule_26_a_replica_that_cannot_fit_takes_no_room_from_others()
    {
        var missing = Volume("") with { IsMissing = true, WholeBytes = 30 };

        Assert.Equal("tank", ReplicaRoom.FullPool([missing], [[missing]]));
        Assert.Null(ReplicaRoom.FullPool([missing], [[missing with { WholeBytes = 500 }]]));
    }

    [Fact]
    public void Rule_26_outdated_disks_are_held_and_observe_mode_does_not_end_that()
    {
        var c = OldHostIsBack();

        Assert.Equal(HoldNeed.Held, DiskHolds.Of(c.State, Mail, A));
        Assert.Equal(HoldNeed.Unchanged, DiskHolds.Of(c.And(new ProtectionEnded("ann")).State, Mail, A));
    }

    [Fact]
    public void Rule_26_a_job_without_room_names_the_copy_that_an_operator_can_give_up()
    {
        var c = Looks(WithKeptCopy(ReplicaUse.NoRoom), AtItsNewHome);
        c.Settle();

        c.Decides().ThenSays("or give up 1 MiB with the unsent writes: actorha replica discard mail 1", alarm: true);
    }

    [Theory]
    [InlineData(1200, 1210)]
    [InlineData(4, 0)]
    [InlineData(-1200, 0)]
    public void Rule_25_a_snapshot_is_no_newer_than_its_arrival(double ahead, double correction)
    {
        var c = Replicated(ReplicaOf(100));

        Looks(c, ReplicaOf(-ahead) with { Arrived = c.View.Now }).Settle();

        var (_, snapshot) = Assert.Single(SenderClocks.Replicas(c.State, c.View));
        Assert.Equal(Noon + Sec(ahead - correction), snapshot.TakenAt);
    }

    [Fact]
    public void Rule_25_a_senders_clock_that_is_put_right_no_longer_ages_its_replica()
    {
        var c = Replicated(ReplicaOf(100)).And(new SenderClockMeasured(Mail, B, new(A, Sec(1200))));
        Looks(c, ReplicaOf(100)).Settle();
        Assert.Equal(ReplicaUse.Move, ReportOfB(c).Use);

        Looks(c, ReplicaOf(2) with { Arrived = c.View.Now }).Settle();

        Assert.Equal(ReplicaUse.Failover, ReportOfB(c).Use);
    }
}
