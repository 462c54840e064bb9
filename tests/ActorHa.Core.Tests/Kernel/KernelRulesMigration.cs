using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rule 22: in a live migration a guest is resumed only after an entry that excludes the other host (case 79).</summary>
public sealed partial class KernelRules
{
    private static readonly VmHandedOver HandOver = new(Mail, B, I(1), E(9), 7);

    private static VmMigrationAdvanced Advances(MemberName host, MigrationPhase phase) => new(Mail, host, RunOf(host), phase);

    /// <summary>Mail is being copied from applejack to rainbowdash. Both permissions count as the viewer's own entries.</summary>
    private static Case Copying(MemberName viewer, string driver = "qemu")
    {
        var migration = new VmMigration(B, I(1)) { IsOurs = true, SourceWaits = driver == "qemu" };
        return SiteOf(driver).As(viewer)
            .And(new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "operator", "")) { Migration = migration })
            .AndMine(Advances(B, MigrationPhase.Receiving)).And(Advances(B, MigrationPhase.Ready))
            .AndMine(Advances(A, MigrationPhase.Sending)).Sees(Mail, VmCondition.Running, 1);
    }

    private static Case Answered(Case c, MigrationStep step, MigrationAnswer answer) => c.Sees(Mail, seen => seen with
    {
        Migration = new(c.State.OperationOf(Mail)!.Migration!.Id, MigrationReport.None.Steps.Add(step, answer)),
        MigrationSince = c.View.Now,
    });

    private static Case HasArrived(Case c) => Answered(c, MigrationStep.Await, MigrationAnswer.Done with { Pid = 7 });

    private static MigrationStep? StepOf(Case c) => c.Orders().Vms[Mail].Migration?.Step;

    [Fact]
    public void Rule_22_the_target_resumes_only_after_its_own_hand_over()
    {
        var c = HasArrived(Copying(B));
        Assert.Null(StepOf(c));
        c.Decides().ThenRecordsNo<VmHandedOver>();
        Assert.Equal(MigrationStep.Await, StepOf(c.And(Advances(A, MigrationPhase.Sent))));
        c.Decides().ThenRecords<VmHandedOver>(h => h.Pid == 7);
        // The entry is there, but this process has not learned that it is its own.
        Assert.Null(StepOf(c.Enter(HandOver, Advances(B, MigrationPhase.HandedOver))));
        c.Settle();
        Assert.Equal(MigrationStep.Resume, StepOf(c));
    }

    [Fact]
    public void Rule_22_the_source_resumes_only_after_its_own_cancellation()
    {
        var c = Answered(Copying(A), MigrationStep.Finish, MigrationAnswer.Done);
        c.Settle();
        Assert.Equal(MigrationPhase.Sent, c.State.OperationOf(Mail)!.Migration!.Phase);
        Assert.Null(StepOf(c.Later(16)));
        c.Decides().ThenRecords<VmMigrationFailed>().ThenBecause("rainbowdash did not take it over");
        c.Settle();
        Assert.Equal(MigrationStep.Cancel, StepOf(c));
    }

    [Fact]
    public void Rule_22_a_source_that_has_given_the_guest_up_cancels_nothing()
    {
        var c = Copying(A).Enter(new VmMigrationFailed(Mail, "too late", false), Advances(A, MigrationPhase.Cancelling));
        Answered(c, MigrationStep.Finish, MigrationAnswer.Done with { HasLeft = true }).Settle();
        Assert.True(c.State.OperationOf(Mail)!.Migration is { Phase: MigrationPhase.Sent, Failure: null });
    }

    [Fact]
    public void Rule_22_a_cancellation_excludes_the_hand_over()
    {
        var c = HasArrived(Copying(B)).And(Advances(A, MigrationPhase.Sent))
            .Enter(new VmMigrationFailed(Mail, "too late", false), Advances(A, MigrationPhase.Cancelling));
        c.Decides().ThenRecordsNo<VmHandedOver>();
        var entry = new JournalLine().Entry(B, HandOver);
        Assert.Contains("though its source may still run it", Invariants.Breach(c.State, entry, c.State.Evolve([HandOver], c.Index + 1)));
    }

    [Fact]
    public void Rule_22_a_hand_over_excludes_the_cancellation()
    {
        var c = Copying(A).And(Advances(A, MigrationPhase.Sent)).Enter(HandOver, Advances(B, MigrationPhase.HandedOver)).Later(60);
        c.Decides().ThenRecordsNo<VmMigrationAdvanced>();
        c.Commands(new CancelMove(Mail, "operator")).ThenNothing("it is too late");
        Assert.Null(StepOf(c));
    }

    [Fact]
    public void Rule_22_the_copy_of_a_lost_source_is_taken_only_if_the_source_cannot_have_run_since()
    {
        static Case Lost(string driver) =>
            HasArrived(Copying(B, driver)).And(Asks(A, B), Fenced(A)).Sees(A, Verdict.PoweredOff, power: Power.Off);
        Assert.Contains(Lost("qemu").Settle(), e => e is VmHandedOver);
        var libvirt = Lost("libvirt");
        Assert.DoesNotContain(libvirt.Settle(), e => e is VmHandedOver or VmAdopted);
        Assert.Equal(VmMode.StopStray, libvirt.Orders().Vms[Mail].Mode);
    }

    [Fact]
    public void Rule_22_a_silent_target_is_fenced_although_it_owns_nothing() =>
        Copying(A).Sees(B, Verdict.Silent).Decides().ThenRecords<FenceRequested>(r => r.Host == B);

    [Fact]
    public void Rule_22_a_silent_host_is_fenced_if_a_migration_cannot_end_without_its_search() => Copying(A)
        .And(Joins(B, 2), Admits(B, 2), new VmMigrationEnded(Mail), SearchForMail, Finds(A)).Later(600).As(A).Sees(B, Verdict.Silent)
        .Decides().ThenRecords<FenceRequested>(r => r.Host == B);

    [Fact]
    public void Rule_22_a_copy_completes_only_while_both_hosts_have_quorum()
    {
        var order = new MigrationOrder(1, MigrationStep.Send, B) { FinishBy = At(10) };
        static IEnumerable<MigrationStep?> AtSwitchover(MigrationOrder order, double seconds)
        {
            var (steps, todo) = (new MigrationSteps(), new List<VmEffect>());
            steps.Work(order, At(1), todo);
            steps.Answer(new VmMigrated(1, MigrationStep.Send, new(MigrationOutcome.AtSwitchover)));
            steps.Work(order, At(seconds), todo);
            return todo.Cast<MigrateVm>().Select(effect => effect.Order.Step);
        }

        Assert.Equal([MigrationStep.Send, MigrationStep.Finish], AtSwitchover(order, 9));
        Assert.Equal([MigrationStep.Send], AtSwitchover(order, 11));
        Assert.Equal([MigrationStep.Send, MigrationStep.Close], AtSwitchover(order, 13));
    }

    [Fact]
    public void A_file_that_redefines_a_vm_is_refused_while_the_vm_is_migrated()
    {
        var c = Copying(A);
        c.Commands(FileWith(c, Defined("qemu", (Mail, "@new")))).ThenNothing("mail is being migrated, and the file changes its definition");
        c.Commands(FileWith(c, Defined("qemu", (Lists, "@new")))).ThenRecords<ConfigurationApplied>();
    }

    [Theory]
    [InlineData(999, 1000)]
    [InlineData(1000, 999)]
    public void Rule_22_a_copy_completes_only_within_a_second_of_both_hosts_last_writes(double source, double target)
    {
        var c = Copying(A).Sees(v => v with { WroteAfter = v.WroteAfter.SetItem(A, At(source)).SetItem(B, At(target)) });
        Assert.Equal(At(1000), c.Orders().Vms[Mail].Migration!.FinishBy);
    }

    [Fact]
    public void Rule_22_a_third_host_searches_too_if_the_source_ended_before_it_had_sent_anything()
    {
        var c = SiteOf("libvirt").WithThirdHost().Migrating(Mail, B);
        Assert.Equal([A, B], Searches.AfterMigration(c.State, Mail).Hosts);
        Assert.Equal(new VmSearchBegan(Mail, false), Searches.AfterMigration(c.And(new VmExited(Mail, E(1), false)).State, Mail));
    }

    [Fact]
    public void Rule_20_a_third_host_searches_for_a_guest_that_was_being_stopped_when_its_host_was_lost()
    {
        var c = SiteOf("libvirt").WithThirdHost().And(new VmStopping(Mail, E(1), RunOf(A), "shutdown")).Lost(A)
            .Sees(Ruled.C, Verdict.Alive);
        Assert.True(Searches.IsDue(c.State, c.View, Mail));
    }

    [Fact]
    public void Rule_20_the_forecast_promises_no_failover_that_would_wait_for_a_silent_agent()
    {
        var c = SiteOf("libvirt").WithThirdHost().Sees(Ruled.C, Verdict.AgentSilent);
        var mail = Forecast.Of(c.State, c.View, A, new([A, B, Ruled.C, W])).Vms.Single(vm => vm.Vm == Mail);
        Assert.Null(mail.Target);
        Assert.Contains($"the agent of {Ruled.C}", mail.Reason);
    }
}
