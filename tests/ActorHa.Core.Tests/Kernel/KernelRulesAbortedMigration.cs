using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rule 22 when a migration does not go as planned: who aborts it, who may resume the guest, and when it ends.</summary>
public sealed partial class KernelRules
{
    private static readonly MigrationAnswer Refusal = new(MigrationOutcome.Failed, "the link is down");

    private static Case Preparing(MemberName viewer, string driver = "qemu") => SiteOf(driver).As(viewer).And(
        new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "operator", ""))
        {
            Migration = new(B, I(1)) { IsOurs = true, IsCommittedByHypervisor = driver == "proxmox" },
        });

    private static Case SentByProxmox() => Preparing(A, "proxmox")
        .And(Advances(B, MigrationPhase.Receiving), Advances(B, MigrationPhase.Ready))
        .AndMine(Advances(A, MigrationPhase.Sending)).Sees(Mail, VmCondition.Running, 1);

    private static Case Busy(Case c, bool isBusy) => c.Sees(Mail, seen => seen with { Activity = new() { IsBusy = isBusy } });

    private static Case Restarted(Case c) => c.Sees(v => v with { OwnEntries = v.OwnEntries.Clear() });

    private static Case SawAll(Case c) => c.Sees(Mail, seen => seen with { SearchedSince = c.Index });

    [Fact]
    public void Rule_22_the_target_receives_only_after_its_own_entry()
    {
        var c = Preparing(B);
        Assert.Null(StepOf(c));
        c.Settle();
        Assert.Equal(MigrationStep.Receive, StepOf(c));
        Answered(c, MigrationStep.Receive, new(MigrationOutcome.Done, "port 1")).Decides()
            .ThenRecords<VmMigrationAdvanced>(e => e is { Phase: MigrationPhase.Ready, Endpoint: "port 1" });
        Restarted(c).Decides().ThenRecords<VmMigrationFailed>().ThenBecause("the agent of rainbowdash was restarted");
    }

    [Fact]
    public void Rule_22_the_target_does_not_receive_beside_a_process_of_the_vm() => Preparing(B).Sees(Mail, VmCondition.Running, 1)
        .Decides().ThenRecords<VmMigrationFailed>().ThenBecause("already has a process");

    [Fact]
    public void Rule_22_the_target_does_not_receive_for_a_migration_that_has_failed() =>
        Preparing(B).And(new VmMigrationFailed(Mail, "cancelled", false)).Decides().ThenRecordsNo<VmMigrationAdvanced>();

    [Theory]
    [InlineData(VmCondition.Running, 8)]
    [InlineData(VmCondition.Ended, 7)]
    public void Rule_22_only_the_process_that_has_received_the_guest_is_handed_over(VmCondition condition, int pid) =>
        HasArrived(Copying(B)).And(Advances(A, MigrationPhase.Sent)).Sees(Mail, seen => seen with { Condition = condition, Pid = pid })
            .Decides().ThenRecords<VmMigrationFailed>().ThenRecordsNo<VmHandedOver>();

    [Theory]
    [InlineData(999.5, true)]
    [InlineData(998.5, false)]
    public void Rule_22_a_copy_begins_only_while_both_hosts_have_quorum(double targetWroteAt, bool begins)
    {
        var c = Preparing(A).And(Advances(B, MigrationPhase.Receiving), Advances(B, MigrationPhase.Ready))
            .Sees(v => v with { WroteAfter = v.WroteAfter.SetItem(A, At(1000)).SetItem(B, At(targetWroteAt)) });
        Assert.Equal(begins, c.Settle().Any(e => e is VmMigrationAdvanced { Phase: MigrationPhase.Sending }));
    }

    [Fact]
    public void Rule_22_nothing_is_sent_before_the_target_is_ready_and_the_source_does_not_wait_for_ever()
    {
        var c = Preparing(A, "proxmox").Later(59);
        c.Decides().ThenRecordsNo<VmMigrationAdvanced>();
        c.Later(2).Decides().ThenRecords<VmMigrationFailed>().ThenBecause("rainbowdash was not ready");
    }

    [Fact]
    public void Rule_22_a_restarted_source_resumes_only_after_a_cancellation_of_its_own()
    {
        var c = Restarted(Copying(A));
        c.Decides().ThenRecords<VmMigrationFailed>().ThenBecause("the agent of applejack was restarted");
        c.Enter(new VmMigrationFailed(Mail, "restarted", false), Advances(A, MigrationPhase.Cancelling));
        Assert.Null(StepOf(c));
        c.Settle();
        Assert.Equal(MigrationStep.Cancel, StepOf(c));
    }

    [Fact]
    public void Rule_22_an_aborted_migration_ends_only_when_the_source_has_cancelled_it()
    {
        var c = Answered(Copying(A), MigrationStep.Send, Refusal);
        Assert.DoesNotContain(c.Settle(), e => e is VmMigrationEnded);
        Assert.Equal(Refusal.Text, c.State.OperationOf(Mail)!.Migration!.Failure);
        Answered(c, MigrationStep.Cancel, MigrationAnswer.Done).Decides().ThenRecords<VmMigrationEnded>().ThenRecords<VmSearchBegan>();
    }

    [Fact]
    public void Rule_22_an_aborted_task_of_the_hypervisor_is_waited_for()
    {
        var c = Answered(SentByProxmox(), MigrationStep.Send, Refusal);
        c.Settle();
        SawAll(Answered(c, MigrationStep.Cancel, MigrationAnswer.Done));
        Busy(c, true).Decides().ThenRecordsNo<VmMigrationEnded>();
        Busy(c, false).Decides().ThenRecords<VmMigrationEnded>();
    }

    [Fact]
    public void Rule_22_a_task_of_the_hypervisor_goes_on_without_the_agent_that_began_it()
    {
        SentByProxmox().Decides().ThenRecordsNo<VmMigrationEnded>();
        Answered(SentByProxmox(), MigrationStep.Send, MigrationAnswer.Done).Decides().ThenRecords<VmMigrationEnded>();
        Assert.Empty(Busy(Restarted(SentByProxmox()), true).Settle());
        Restarted(SentByProxmox()).Decides().ThenRecords<VmMigrationEnded>();
    }

    [Fact]
    public void Rule_22_a_failed_task_that_has_left_the_source_without_its_guest_lets_the_target_take_over()
    {
        static Case Inert(bool isBusy) => Answered(SentByProxmox(), MigrationStep.Send, Refusal)
            .Sees(Mail, seen => seen with { Activity = new() { IsInert = true, IsBusy = isBusy } });
        Inert(isBusy: false).Decides().ThenRecords<VmMigrationAdvanced>(e => e.Phase == MigrationPhase.Sent);
        Inert(isBusy: true).Decides().ThenRecords<VmMigrationAdvanced>(e => e.Phase == MigrationPhase.Cancelling);
    }

    [Fact]
    public void Rule_22_a_migration_by_an_operator_ends_when_its_task_does_and_not_by_another_members_entry()
    {
        static Case ByOperator(MemberName viewer) => SiteOf("proxmox")
            .And(new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", ""))).As(viewer);
        Busy(ByOperator(A), true).Decides().ThenRecordsNo<VmMigrationEnded>();
        ByOperator(B).Decides().ThenRecordsNo<VmMigrationEnded>();
        ByOperator(A).Decides().ThenRecords<VmMigrationEnded>().ThenRecords<VmSearchBegan>();
    }

    [Fact]
    public void Rule_22_after_a_migration_the_owner_kills_its_process_only_if_that_has_no_guest()
    {
        static Told Decided(bool? isInert, bool isFresh = true, params Event[] also) => Preparing(A, "proxmox")
            .And([new VmMigrationEnded(Mail), SearchForMail, .. also]).As(A)
            .Sees(Mail, seen => seen with { Activity = new() { IsInert = isInert }, SearchedSince = isFresh ? seen.SearchedSince : 0 })
            .Decides();
        Decided(true).ThenRecords<VmStrayFound>().ThenRecords<VmExited>(e => !e.ByGuest);
        Decided(false).ThenRecordsNo<VmStrayFound>();
        Decided(null).ThenRecordsNo<VmStrayFound>().ThenRecordsNo<VmSearched>();
        Decided(true, isFresh: false).ThenRecordsNo<VmStrayFound>();
        Decided(true, also: new MaintenanceBegan("ann", null)).ThenRecordsNo<VmStrayFound>();
    }
}
