using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rules 25 and 26: replicas that lag.</summary>
public sealed partial class KernelRules
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 14, 12, 0, 0, TimeSpan.Zero);

    private static ReplicationFacts ReplicaOf(double age) =>
        new() { Home = A, Jobs = [new("101-0", B, IsEnabled: true)], Snapshot = new("run", Noon - Sec(age)) };

    private static void Bounded(ActorHa.World.Site.Builder b) =>
        (b.Vms[Mail], b.Hosts[B]) = (b.Vms[Mail] with { MaxDataLoss = Sec(600) }, b.Hosts[B] with { MemoryMb = 100_000 });

    private static Case Looks(Case c, ReplicationFacts facts) =>
        c.Sees(v => v with { Wall = Noon, Storage = v.Storage.SetItem(Mail, new() { AsOf = c.Index, Replication = facts }) });

    private static Case Replicated(ReplicationFacts facts)
    {
        var c = Looks(Case.TheSite(Bounded), facts);
        c.Settle();
        return c;
    }

    private static List<ReplicationStep> Steps(Case c) => [.. c.Settle().OfType<ReplicationStepBegan>().Select(began => began.Step)];

    private static Case SourceLost(Case c) => c.And(Asks(A, B), Switches(A, B), Fenced(A)).Sees(A, Verdict.PoweredOff);

    private static Case TakenOver()
    {
        var c = SourceLost(Replicated(ReplicaOf(100)));
        c.Settle();
        var done = new VmReplicated(
            c.Orders().Vms[Mail].Replication!.Index, ReplicationAnswer.Done with { Snapshot = ReplicaOf(90.5).Snapshot });
        return c.Sees(Mail, seen => seen with { Replicated = done });
    }

    [Fact]
    public void Rule_25_a_replica_is_prepared_after_the_proof_and_the_driver_is_given_the_bound()
    {
        var c = Replicated(ReplicaOf(100));
        Assert.Null(c.Orders().Vms[Mail].Replication);
        var step = Assert.Single(Steps(SourceLost(c)));
        Assert.Equal((ReplicationAction.TakeOver, Noon - Sec(600), null), (step.Action, step.NotBefore, step.RollsBackFrom));
        Assert.Equal(VmPhase.Assigned, c.State.PhaseOf(Mail));
    }

    [Fact]
    public void Rule_25_the_entry_names_the_snapshot_that_was_used_and_counts_the_loss_until_the_proof()
    {
        var events = TakenOver().Sees(v => v with { Wall = Noon + Sec(50), Now = v.Now + Sec(50) }).Settle();
        Assert.Equal(Sec(91), Assert.Single(events.OfType<VmSourceChanged>()).Loss);
        Assert.Contains(events, e => e is VmStarting start && start.Vm == Mail);
    }

    [Theory]
    [InlineData(VmCondition.StartFailed, true)]
    [InlineData(VmCondition.Running, false)]
    [InlineData(VmCondition.Ended, false)]
    [InlineData(VmCondition.Unknown, false)]
    public void Rule_25_a_failover_can_be_undone_only_while_its_guest_is_known_not_to_have_run(VmCondition seen, bool isUndoable)
    {
        var c = TakenOver();
        c.Settle();
        var report = new VmStatusReported(Mail, c.View.Vms[Mail] with { Condition = seen });
        Assert.Equal(isUndoable, new LocalReports().Apply(report, c.State, c.View, c.View.Now).UnusedReplicas.ContainsKey(Mail));
    }

    [Theory]
    [InlineData("too old")]
    [InlineData("no common snapshot")]
    [InlineData("mixed")]
    [InlineData("unreplicated")]
    [InlineData("clock ahead")]
    public void Rule_25_a_replica_that_will_not_do_is_an_alarm_beforehand_and_needs_an_operator(string fault)
    {
        var c = Replicated(fault switch
        {
            "too old" => ReplicaOf(601),
            "no common snapshot" => ReplicaOf(1) with { Snapshot = null },
            "mixed" => ReplicaOf(1) with { HasSharedDisks = true },
            "unreplicated" => ReplicaOf(1) with { Unreplicated = "scsi1 has replicate=0" },
            _ => ReplicaOf(-60),
        });
        c.Decides().ThenSays("mail could not fail over", alarm: true);
        Assert.Empty(Steps(SourceLost(c)));
        c.Decides().ThenSays("--use-copy-on", alarm: true);
        Assert.Null(Assert.Single(Steps(c.After(new UseCopy(Mail, B, "ann")))).NotBefore);
    }

    [Fact]
    public void Rule_25_no_operator_uses_a_replica_while_its_source_could_overwrite_it() => Replicated(ReplicaOf(1))
        .And(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, E(1), false))
        .Commands(new UseCopy(Mail, B, "ann")).ThenNothing("not proven off");

    [Fact]
    public void Rule_25_a_shutdown_loses_nothing_even_if_its_last_replication_fails()
    {
        var c = Replicated(ReplicaOf(1)).And(new HostLeaving(A, I(1)));
        c.Settle();
        Assert.True(ZfsReplicaHosts.IsToSend(c.State, Mail, A));
        Assert.Empty(Steps(SourceLost(c)));
    }

    [Fact]
    public void Rule_25_nothing_is_taken_over_under_maintenance() =>
        Assert.Empty(Steps(SourceLost(Replicated(ReplicaOf(1)))
            .And(new VmAssigned(Mail, B, I(1), E(9)), new MaintenanceBegan("ann", null))));

    [Fact]
    public void Rule_25_a_takeover_whose_agent_has_died_is_no_migration_even_if_the_source_is_back()
    {
        var c = SourceLost(Replicated(ReplicaOf(100)));
        c.Settle();
        c.And(new ReplicationStepEnded(Mail, B, "restarted"), Joins(A, 2), Admits(A, 2)).Sees(A, Verdict.Alive);
        Assert.Equal(Sec(100), Assert.Single(Looks(c, ReplicaOf(100) with { Home = B }).Settle().OfType<VmSourceChanged>()).Loss);
    }

    [Fact]
    public void Rule_25_the_forecast_gives_the_loss_by_the_newest_snapshot()
    {
        var c = Replicated(ReplicaOf(500));
        var mail = Forecast.Of(c.State, c.View, A, new([A, B, W]) { Snapshot = (_, _) => ReplicaOf(70).Snapshot })
            .Vms.Single(vm => vm.Vm == Mail);
        Assert.Equal((B, Sec(70)), (mail.Target, mail.Loss));
    }

    [Fact]
    public void Rule_25_after_a_restore_a_replica_counts_only_once_its_job_has_run_again()
    {
        var c = Replicated(ReplicaOf(100)).And(new JournalRestored("ann"));
        IEnumerable<MemberName> Candidates() => ZfsReplicaHosts.ForFailover(c.State, c.State.Config.Vms[Mail], c.State.Vm(Mail).Replication!);
        Assert.Empty(Candidates());
        Looks(c, ReplicaOf(100)).Settle();
        Assert.Empty(Candidates());
        Looks(c, ReplicaOf(0)).Settle();
        Assert.Equal([B], Candidates());
    }

    [Fact]
    public void Rule_25_a_newer_snapshot_alone_is_no_entry() => Assert.Empty(Looks(Replicated(ReplicaOf(100)), ReplicaOf(1)).Settle());

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Rule_26_the_job_stays_disabled_while_the_old_host_has_unsent_writes(bool wasEnabledByHand)
    {
        var c = TakenOver();
        c.Settle();
        c.And(Joins(A, 2), Admits(A, 2), new VmReplicaReported(Mail, A, new(I(2), ReplicaUse.None, "old", null), []))
            .Sees(A, Verdict.Alive);
        var steps = Steps(Looks(c, ReplicaOf(100) with { Home = B, Jobs = [new("101-0", A, wasEnabledByHand)] }));
        Assert.Equal(wasEnabledByHand ? [ReplicationAction.DisableJobs] : [], steps.Select(step => step.Action));
    }

    [Fact]
    public void Rule_26_nothing_starts_on_the_outdated_copy_even_if_its_host_gets_the_configuration()
    {
        var c = TakenOver();
        c.Settle();
        c.And(Joins(A, 2), Admits(A, 2), new VmWanted(Mail, false, "ann"), new VmReleased(Mail, c.State.Vm(Mail).Epoch, false));
        Looks(c.Sees(A, Verdict.Alive), ReplicaOf(100)).Settle();
        Assert.Equal(B, c.State.Vm(Mail).Replication!.Source);
        c.As(A, life: 2).Commands(new RequestStart(Mail, new(OperationKind.Start, "ann", "task"))).ThenNothing("may have newer data");
    }

    [Fact]
    public void Rule_25_a_start_away_from_the_current_data_breaks_an_invariant()
    {
        static string? Breach(ClusterState s, Event e) =>
            Invariants.Breach(s, new(1, s.Index + 1, "x", B, Noon, "", "", [], "", "", [e]), s.Evolve([e], s.Index + 1));
        var c = Replicated(ReplicaOf(100));
        Assert.Null(Breach(c.State, new VmStarting(Mail, E(1), I(1), RunOf(A))));
        c.And(new VmReleased(Mail, E(1), false), new VmAssigned(Mail, B, I(1), E(9)));
        Assert.StartsWith("I8", Breach(c.State, new VmStarting(Mail, E(9), I(1), RunOf(B))), StringComparison.Ordinal);
    }

    [Fact]
    public void Rule_25_the_snapshot_is_the_newest_that_all_disks_have()
    {
        ReplicaSnapshot first = new("first", Noon), second = new("second", Noon + Sec(60)), third = new("third", Noon + Sec(120));
        Assert.Equal(second, ReplicaSnapshot.NewestCommon([[first, second, third], [first, second]]));
        Assert.Null(ReplicaSnapshot.NewestCommon([[first], [second]]));
        Assert.Null(ReplicaSnapshot.NewestCommon([]));
    }

    [Fact]
    public void Rule_25_the_snapshot_that_arrived_last_is_the_newest_whatever_the_senders_clocks_say()
    {
        ReplicaSnapshot ofFormerSource = new("former", Noon + Sec(7200)), last = new("last", Noon);
        Assert.Equal(last, ReplicaSnapshot.NewestCommon([[ofFormerSource, last], [ofFormerSource, last]]));
    }

    [Fact]
    public void Rule_25_the_driver_refuses_a_snapshot_beyond_the_bound_or_none()
    {
        var step = new ReplicationStep(ReplicationAction.TakeOver) { NotBefore = Noon };
        Assert.Null(step.WhyNot(new("run", Noon)));
        Assert.NotNull(step.WhyNot(new("run", Noon - Sec(1))));
        Assert.NotNull(step.WhyNot(null));
    }

    [Fact]
    public void Rule_25_no_rollback_discards_a_hosts_own_unsent_writes()
    {
        var step = new ReplicationStep(ReplicationAction.TakeOver) { RollsBackFrom = Noon };
        Assert.Null(step.RollbackTarget(new("run", Noon - Sec(1))));
        Assert.Equal(new("run", Noon), step.RollbackTarget(new("run", Noon)));
    }
}
