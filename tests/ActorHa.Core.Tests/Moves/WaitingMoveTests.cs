using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A move that was ordered is held against the same obstacles as the command, until the guest has left.</summary>
public sealed class WaitingMoveTests
{
    private static Case Ordered(MoveMode mode = MoveMode.Offline) =>
        SiteOf("libvirt").After(new MoveVm(Mail, B, "ann") { Mode = mode }).As(A);

    [Theory]
    [InlineData(MoveMode.Offline)]
    [InlineData(MoveMode.Live)]
    public void A_move_is_dropped_when_its_target_goes_into_standby(MoveMode mode)
    {
        var events = Ordered(mode).And(new StandbyBegan(B, "bob")).Settle();
        Assert.Contains(events, e => e is VmMoveDropped or VmMoveFailed);
        Assert.DoesNotContain(events, e => e is VmStopping);
    }

    [Fact]
    public void A_guest_is_not_shut_down_for_a_target_that_is_being_shut_down() =>
        Ordered().And(new HostLeaving(B, I(1))).Decides().ThenBecause("mail stays on applejack: rainbowdash is being shut down");

    [Fact]
    public void A_guest_is_not_shut_down_for_a_target_that_has_filled_up()
    {
        var c = Ordered().And(new VmReleased(Lists, E(2), false), new VmReleased(Tickets, E(3), false));
        c.Runs(Lists, B, 5).Runs(Tickets, B, 6).As(A).Decides().ThenRecords<VmMoveDropped>().ThenBecause("mail needs 96 MiB");
    }

    private static Case Answers(Case c, MigrationStep step, MigrationOutcome outcome) => c.Sees(Mail, seen => seen with
    {
        Migration = new(c.State.Vm(Mail).Move!.Index, MigrationReport.None.Steps.Add(step, new(outcome, "as the driver says"))),
    });

    [Fact]
    public void A_check_that_merely_failed_is_no_reason_for_a_reboot() =>
        Answers(Ordered(MoveMode.PreferLive), MigrationStep.Check, MigrationOutcome.Failed).Decides().ThenRecords<VmMoveFailed>();

    [Theory]
    [InlineData(MigrationOutcome.Done, typeof(VmMovePlanned))]
    [InlineData(MigrationOutcome.Failed, typeof(VmMoveFailed))]
    public void A_lasting_obstacle_leads_to_a_reboot_only_if_the_target_could_start_the_vm(MigrationOutcome target, Type outcome)
    {
        var c = Answers(Ordered(MoveMode.PreferLive), MigrationStep.Check, MigrationOutcome.Impossible);
        Assert.IsType<VmMoveNeedsRestart>(Assert.Single(c.Settle()));
        Assert.Equal(MigrationStep.CheckStart, c.As(B).Orders().Vms[Mail].Migration?.Step);
        Assert.IsType(outcome, Assert.Single(Answers(c, MigrationStep.CheckStart, target).Settle()));
    }

    [Fact]
    public void A_move_does_not_fall_back_to_a_restart_on_a_target_where_the_last_start_failed() =>
        Answers(
            Ordered(MoveMode.PreferLive)
                .And(new VmLeftHost(Mail, B, LeaveCause.StartFailed)), MigrationStep.Check, MigrationOutcome.Impossible)
            .Decides().ThenRecords<VmMoveFailed>();

    [Theory]
    [InlineData(MoveMode.Offline)]
    [InlineData(MoveMode.PreferLive)]
    public void A_move_waits_for_a_block_job(MoveMode mode) =>
        Ordered(mode).And(new VmDisksUnsettled(Mail, "a block commit is running")).Later(3600)
            .Decides().ThenNothing("waits, because a block commit is running");

    [Fact]
    public void A_move_that_cannot_begin_says_why_and_fails_in_the_end()
    {
        var c = Ordered(MoveMode.Live).And(new VmSearchBegan(Mail, AfterMaintenance: false), new VmSearched(Mail, A, I(1), 0));
        c.Decides().ThenNothing("the move of mail to rainbowdash has not begun: it waits for rainbowdash to search");
        c.Later(61).Decides().ThenRecords<VmMoveFailed>();
    }

    [Fact]
    public void Standby_orders_a_move_that_waits_for_a_block_job_only_once()
    {
        var c = Ordered(MoveMode.PreferLive).And(new VmDisksUnsettled(Mail, "a block commit is running"), new StandbyBegan(A, "bob"));
        Assert.DoesNotContain(c.Settle(), e => e is VmMoveOrdered move && move.Vm == Mail);
    }
}
