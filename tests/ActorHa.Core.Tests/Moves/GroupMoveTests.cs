using static ActorHa.Core.Tests.Cast;
using static ActorHa.Core.Tests.Ruled;

namespace ActorHa.Core.Tests;

/// <summary>The placement rules in <c>vm move</c>, standby and a shutdown with migration.</summary>
public sealed class GroupMoveTests
{
    private static Case Apart() => Site((Lists, vm => vm with { ApartFrom = [Mail] })).Moved(Lists, B);

    private static Case Together() => Site((Tickets, vm => vm with { With = [Mail] }));

    private static MoveVm Move(VmName vm, MemberName? target) => new(vm, target, "ann") { Mode = MoveMode.PreferLive };

    [Fact]
    public void A_move_to_the_host_of_a_VM_that_must_be_apart_is_refused()
    {
        Apart().Commands(Move(Mail, B)).ThenNothing("mail must run apart from lists, which is on rainbowdash");
        Apart().Commands(Move(Mail, null)).ThenNothing("no other host can take mail now: mail must run apart from lists");
    }

    [Fact]
    public void Without_a_target_a_vm_goes_to_a_host_that_the_rules_allow_or_prefer()
    {
        var strict = Apart().WithThirdHost();
        Assert.Equal("mail to twilight", strict.Commands(Move(Mail, null)).Moves());
        Assert.Equal(C, MoveTargets.Best(strict.State, strict.View, Mail));
        Assert.Null(MoveTargets.Best(strict.State, strict.Sees(C, Verdict.Silent).View, Mail));
        var preferred = Site((Lists, vm => vm with { PreferApartFrom = [Mail] })).Moved(Lists, B).WithThirdHost();
        Assert.Equal("mail to twilight", preferred.Commands(Move(Mail, null)).Moves());
        Assert.Equal("mail to rainbowdash", preferred.Commands(Move(Mail, B)).Moves());
    }

    [Fact]
    public void One_entry_moves_the_whole_group() => Assert.Equal(
        "tickets to rainbowdash, mail to rainbowdash", Together().Commands(Move(Tickets, B)).ThenBecause(", with mail").Moves());

    [Fact]
    public void A_split_group_is_joined_by_moving_only_what_is_missing() =>
        Assert.Equal("tickets to rainbowdash", Together().Moved(Mail, B).Commands(Move(Tickets, B)).Moves());

    [Fact]
    public void A_group_moves_only_if_all_of_it_can()
    {
        Together().WithMemory(B, 100).Commands(Move(Mail, B)).ThenNothing("together they need 128 MiB, rainbowdash has 100");
        Site((MonitorVm, vm => vm with { With = [Mail] })).Commands(Move(Mail, B)).ThenNothing("monitor is not marked for failover");
        Site((Tickets, vm => vm with { With = [Mail], ApartFrom = [Lists] })).Moved(Lists, B)
            .Commands(Move(Mail, B)).ThenNothing("mail must run with tickets, and tickets must run apart from lists");
        var busy = Together().And(new VmOperationBegan(Tickets, A, I(1), Backup));
        busy.Commands(Move(Mail, B)).ThenNothing("tickets is busy with a backup");
        busy.Commands(Move(Mail, B) with { Force = true }).ThenRecords<VmOperationOverridden>(e => e.Vm == Tickets);
    }

    [Fact]
    public void The_first_of_a_group_to_be_released_goes_to_the_target_and_not_back_to_the_others() =>
        Assert.Equal(B, Together().After(new MoveVm(Mail, B, "ann")).Released(Mail).Place(Mail).Host);

    [Fact]
    public void Cancelling_one_move_cancels_those_of_the_group() =>
        Assert.Null(Together().After(Move(Mail, B)).After(new CancelMove(Mail, "ann")).State.Vm(Tickets).MoveTo);

    [Fact]
    public void When_one_migration_fails_the_others_are_cancelled() =>
        Together().After(Move(Mail, B)).And(new VmMoveFailed(Mail, "it does not converge")).As(A)
            .Decides().ThenRecords<VmMoveFailed>(e => e.Vm == Tickets);

    [Fact]
    public void A_VM_of_a_failed_group_move_that_has_arrived_is_migrated_back_once_and_then_there_is_an_alarm()
    {
        var c = Together().After(Move(Mail, B)).Moved(Mail, B).And(new VmMoveFailed(Tickets, "it does not converge"));
        c.Decides().ThenBecause("mail is migrated back to applejack").ThenRecords<VmMovePlanned>(e => e.Mode == MoveMode.Live);
        c.Settle();
        c.And(new VmMoveFailed(Mail, "it does not converge")).As(A).Settle();
        c.As(B).Decides().ThenNothing("tickets must run with mail", alarm: true);
    }

    [Fact]
    public void A_live_move_does_not_begin_against_a_rule_that_came_after_its_order()
    {
        var c = Apart().Enter(new VmMoveOrdered(Mail, B, "ann"), new VmMovePlanned(Mail, MoveMode.Live, "ann")).As(A);
        var canBeLive = new MigrationReport(c.Index, MigrationReport.None.Steps.Add(MigrationStep.Check, MigrationAnswer.Done));
        c.Sees(Mail, seen => seen with { Migration = canBeLive });
        c.Decides().ThenRecords<VmMoveFailed>().ThenBecause("it must run apart from lists");
    }

    [Fact]
    public void Standby_moves_a_group_at_once_and_waits_for_the_backup_of_any_of_it()
    {
        var c = Together().And(new StandbyBegan(A, "ann")).As(A);
        Assert.Equal("mail to rainbowdash, tickets to rainbowdash", c.Decides().Moves());
        c.And(new VmOperationBegan(Tickets, A, I(1), Backup)).Sees(Tickets, seen => seen with { Activity = new() { IsBusy = true } });
        Assert.Equal("lists to rainbowdash", c.Decides().Moves());
    }

    [Fact]
    public void Standby_keeps_a_VM_that_no_other_host_may_take_and_says_why() =>
        Apart().Moved(Tickets, B).And(new StandbyBegan(A, "ann")).As(A)
            .Decides().ThenNothing("keeps mail (mail must run apart from lists, which is on rainbowdash)");

    [Fact]
    public void At_a_shutdown_the_rest_of_a_group_follows_the_first_that_was_migrated()
    {
        var c = Together().Moved(Lists, B).WithThirdHost().Moved(Mail, C).And(new HostLeaving(A, I(1))).As(A).Sees(C, Verdict.Alive)
            .With(s => s with { Config = s.Config with { Policies = new() { Shutdown = ShutdownPolicy.Migrate } } })
            .Sees(v => v with { CanMigrate = true, LeavingSince = v.Now });
        Assert.Equal("tickets to twilight", c.Decides().Moves());
    }

    [Fact]
    public void A_VM_that_waits_for_the_end_of_its_groups_move_is_still_waited_for()
    {
        var c = Site(
            (Tickets, vm => vm with { With = [Mail], ApartFrom = [Lists] }), (MonitorVm, vm => vm with { After = [Tickets] }));
        c.Moved(Lists, B).And(new VmReleased(Tickets, c.State.Vm(Tickets).Epoch, false), new VmMoveOrdered(Mail, B, "ann"));
        Assert.Equal([Tickets], StartDependencies.Missing(c.State, MonitorVm));
    }
}
