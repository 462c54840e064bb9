using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rule 26: what becomes of the writes that a lost host had not replicated.</summary>
public sealed partial class KernelRules
{
    /// <summary>Mail has failed over to rainbowdash, and applejack is back with its outdated disks.</summary>
    private static Case OldHostIsBack()
    {
        var c = TakenOver();
        c.Settle();
        c = c.And(new VmActive(Mail, c.State.Vm(Mail).Epoch, Pid: 1));
        c = c.And(new VmReplicaReported(Mail, B, new(I(1), ReplicaUse.None, null, null), []));
        return c.And(Joins(A, 2), Admits(A, 2), new HostReported(A, I(2), [])).Sees(A, Verdict.Alive);
    }

    private static ReplicationFacts AtItsNewHome => ReplicaOf(100) with { Home = B, Jobs = [new("101-0", A, IsEnabled: false)] };

    private static Case Done(Case c, ReplicationAnswer answer) =>
        c.Sees(Mail, seen => seen with { Replicated = new(c.Orders().Vms[Mail].Replication!.Index, answer) });

    private static Case WithKeptCopy(ReplicaUse use = ReplicaUse.None)
    {
        var c = OldHostIsBack();
        var keep = new ReplicationStep(ReplicationAction.Keep) { Copy = c.State.Vm(Mail).Replication!.On(A).Outdated };
        return c.And(
            new ReplicationStepBegan(Mail, A, RunOf(A), keep),
            new ReplicationStepEnded(Mail, A, null),
            new VmReplicaReported(Mail, A, new(I(2), use, null, null), [new("1", DiskSet.Empty, 1), new("2", DiskSet.Empty, 1)]));
    }

    [Fact]
    public void Rule_26_the_old_host_keeps_its_disks_once_it_sees_the_configuration_on_the_new_host()
    {
        static Case Old(ReplicationFacts facts) => Looks(OldHostIsBack().As(A, life: 2), facts);
        Assert.Equal(ReplicationAction.Keep, Assert.Single(Steps(Old(AtItsNewHome))).Action);
        Assert.Empty(Steps(Old(AtItsNewHome with { Home = null })));
        Assert.Empty(Steps(Old(AtItsNewHome).Sees(B, Verdict.AgentSilent)));
    }

    [Theory]
    [InlineData(ReplicaUse.None, true)]
    [InlineData(ReplicaUse.NoRoom, false)]
    public void Rule_26_the_job_is_enabled_again_when_the_writes_are_kept_and_a_replica_has_room(ReplicaUse use, bool isEnabled) =>
        Assert.Equal(isEnabled ? [ReplicationAction.EnableJobs] : [], Steps(Looks(WithKeptCopy(use), AtItsNewHome)).Select(s => s.Action));

    [Fact]
    public void Rule_26_only_the_copy_that_an_operator_has_given_up_is_discarded()
    {
        Assert.Empty(Steps(WithKeptCopy().As(A, life: 2)));
        WithKeptCopy().Commands(new DiscardCopy(Mail, "3", "ann")).ThenNothing("no host keeps a copy 3");
        var step = Assert.Single(Steps(WithKeptCopy().After(new DiscardCopy(Mail, "2", "ann")).As(A, life: 2)));
        Assert.Equal((ReplicationAction.Discard, "2"), (step.Action, step.Copy));
    }

    [Fact]
    public void Rule_26_no_copy_is_discarded_while_it_may_be_the_last() =>
        WithKeptCopy().Lost(B).Commands(new DiscardCopy(Mail, "1", "ann")).ThenNothing("may be the last copy");

    [Fact]
    public void Rule_26_no_copy_is_discarded_while_the_source_lacks_its_pool()
    {
        var withoutPool = new VmSourceEnded(Mail, new(I(1), IsOrderly: false, Noon) { LacksDisks = true });
        WithKeptCopy().And(withoutPool).Commands(new DiscardCopy(Mail, "1", "ann")).ThenNothing("may be the last copy");
    }

    [Fact]
    public void Rule_25_a_host_that_lacks_a_disk_cannot_be_chosen_and_its_kept_copy_is_named()
    {
        var report = new ReplicaReport(I(2), ReplicaUse.None, null, null) { LacksDisk = true };
        var c = WithKeptCopy().And(new VmReplicaReported(Mail, A, report, [new("1", DiskSet.Empty, 1)]));
        c = c.And(Asks(B, A), Switches(B, A), Fenced(B)).As(A, life: 2).Sees(B, Verdict.PoweredOff);
        c.Commands(new UseCopy(Mail, A, "ann")).ThenNothing("applejack lacks a disk of mail, and has only its kept copy 1");
    }

    [Fact]
    public void Rule_26_an_outdated_copy_that_an_operator_chooses_is_not_rolled_back()
    {
        var c = OldHostIsBack().And(Asks(B, A), Switches(B, A), Fenced(B)).As(A, life: 2).Sees(B, Verdict.PoweredOff);
        Assert.Empty(Steps(Looks(c, AtItsNewHome)));
        var step = Assert.Single(Steps(c.After(new UseCopy(Mail, A, "ann"))));
        Assert.Null(step.RollbackTarget(new("run", Noon + Sec(60))));
    }

    [Fact]
    public void Rule_25_a_planned_move_changes_the_source_only_when_the_last_writes_were_sent()
    {
        static Case Sending()
        {
            var c = Replicated(ReplicaOf(1)).And(new VmReleased(Mail, E(1), false), new VmAssigned(Mail, B, I(1), E(9))).As(A);
            Assert.Equal(new(ReplicationAction.Migrate) { Peer = B }, Assert.Single(Steps(c)));
            return c;
        }

        Done(Sending(), ReplicationAnswer.Done).Decides().ThenRecords<VmSourceMoved>(moved => moved.Host == B);
        Done(Sending(), new("no space")).Decides().ThenRecords<ReplicationStepEnded>().ThenRecordsNo<VmSourceMoved>();
    }

    [Fact]
    public void Rule_25_a_takeover_that_has_failed_is_tried_again_after_a_pause()
    {
        var c = SourceLost(Replicated(ReplicaOf(1)));
        c.Settle();
        Assert.Empty(Steps(Done(c, new("the pool is busy"))));
        Assert.Equal(A, c.State.Vm(Mail).Replication!.Source);
        var pause = c.State.Config.Timers.RetryFirst.TotalSeconds;
        Assert.Single(Steps(Looks(c.Later(pause + 0.1), ReplicaOf(1))));
    }
}
