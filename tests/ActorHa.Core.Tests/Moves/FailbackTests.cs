using static ActorHa.Core.Tests.Cast;
using static ActorHa.Core.Tests.Ruled;

namespace ActorHa.Core.Tests;

/// <summary>Mail prefers applejack, runs on rainbowdash, and fails back after 5 minutes.</summary>
public sealed class FailbackTests
{
    private static VmConfig Back(VmConfig vm) => vm with { Failback = true };

    private static Case Away(params (VmName, Func<VmConfig, VmConfig>)[] more) =>
        Site([(Mail, Back), .. more]).Moved(Mail, B).Sees(v => v with { CanMigrate = true });

    [Fact]
    public void Failback_is_off_by_default() =>
        Site().Moved(Mail, B).Sees(v => v with { CanMigrate = true }).Later(9999).Decides().ThenQuiet();

    [Fact]
    public void Failback_is_live_or_not_at_all_and_waits_until_the_host_has_been_healthy_long_enough()
    {
        var c = Away();
        c.Later(299).Decides().ThenNothing("applejack has been healthy for less than 5 min");
        c.Later(2).Decides().ThenRecords<VmMovePlanned>(e => e.Mode == MoveMode.Live).ThenBecause("mail fails back");
        c.Sees(v => v with { CanMigrate = false }).Decides().ThenNothing("cannot migrate VMs live");
    }

    [Fact]
    public void A_break_in_the_hosts_health_begins_the_wait_again_and_a_missed_heartbeat_does_not()
    {
        Hears(Verdict.Degraded).Decides().ThenNothing("healthy for less");
        Hears(Verdict.Looking).Decides().ThenRecords<VmFailbackBegan>();

        static Case Hears(Verdict gap) =>
            Away().Later(301).Sees(A, gap).Sees(v => HostRecovery.Hear(v, A, Verdict.Alive, v.Now)).Sees(A, Verdict.Alive);
    }

    [Fact]
    public void Failback_waits_for_the_end_of_standby_and_of_maintenance()
    {
        var c = Away().And(new StandbyBegan(A, "ann")).Later(301);
        Assert.Equal("", c.Decides().Moves());
        c.And(new StandbyEnded(A, "ann")).Decides().ThenNothing("healthy for less");
        Assert.Equal("mail to applejack", c.Later(301).Decides().Moves());
        c.And(new MaintenanceBegan("ann", null)).Decides().ThenNothing("yet: maintenance");
    }

    [Fact]
    public void Failback_does_not_undo_an_operators_move_until_the_VM_has_had_another_host()
    {
        var c = Site((Mail, Back)).After(new MoveVm(Mail, B, "ann")).Moved(Mail, B).Sees(v => v with { CanMigrate = true });
        c.Later(301).Decides().ThenQuiet();
        c.Moved(Mail, B).Decides().ThenQuiet();
        c.Moved(Mail, A).Moved(Mail, B).Decides().ThenRecords<VmFailbackBegan>();
    }

    [Fact]
    public void Failback_does_not_undo_a_migration_in_the_hypervisor() =>
        Site((Mail, Back)).Released(Mail).And(new VmAdopted(Mail, B, I(1), E(9), 7)).As(B).Sees(v => v with { CanMigrate = true })
            .Later(301).Decides().ThenQuiet();

    [Fact]
    public void Failback_breaks_no_strict_or_preferred_rule()
    {
        Away((Lists, vm => vm with { ApartFrom = [Mail] })).Later(301).Decides().ThenNothing("mail must run apart from lists");
        Away((Lists, vm => vm with { PreferApartFrom = [Mail] })).Later(301).Decides().ThenNothing("mail should run apart from lists");
        Away((Lists, vm => vm with { PreferWith = [Mail] })).Moved(Lists, B).Later(301).Decides().ThenNothing("mail should run with lists");
        Away((Lists, vm => vm with { With = [Mail] })).Moved(Lists, B).Later(301).Decides().ThenNothing("lists, which does not fail back");
    }

    [Fact]
    public void A_group_fails_back_together_and_other_VMs_one_at_a_time()
    {
        var group = Away((Lists, vm => Back(vm) with { With = [Mail] })).Moved(Lists, B).Later(301);
        Assert.Equal("lists to applejack, mail to applejack", group.Decides().Moves());
        var pair = Away((Lists, vm => Back(vm) with { PreferWith = [Mail] })).Moved(Lists, B).Later(301);
        Assert.Single(pair.Settle().OfType<VmMoveOrdered>());
    }

    [Fact]
    public void Failback_is_tried_three_times_with_growing_pauses_and_then_raises_an_alarm()
    {
        var c = Away();
        foreach (var pause in new[] { 300, 300, 600 })
        {
            Assert.Empty(c.Later(pause - 1).Settle());
            Assert.Single(c.Later(2).Settle().OfType<VmFailbackBegan>());
            c.And(new VmMoveFailed(Mail, "it uses a host device"));
        }
        c.Later(80_000).Decides()
            .ThenNothing("after 3 attempts to fail back to applejack (last failure: it uses a host device)", alarm: true);
        Assert.Null(c.After(new MoveVm(Mail, A, "ann")).State.Vm(Mail).Failbacks);
    }

    [Fact]
    public void The_attempts_are_forgotten_only_when_it_has_run_steadily_on_its_preferred_host()
    {
        var c = Away().And(new VmFailbackBegan(Mail)).Moved(Mail, A).As(A);
        c.Decides().ThenQuiet();
        c.Later(601).Decides().ThenRecords<VmFailbackEnded>();
    }

    [Fact]
    public void Failback_does_not_go_back_to_where_its_guest_has_failed_until_that_host_has_rebooted()
    {
        var c = Away().And(new VmLeftHost(Mail, A, LeaveCause.GuestFailed)).Later(9999);
        c.Decides().ThenNothing("mail has left applejack because its guest failed there", alarm: true);
        Assert.Contains(
            c.And(Joins(A, 2), Admits(A, 2)).And([.. new[] { Lists, Tickets, MonitorVm }.Select(vm => new VmWanted(vm, false, "ann"))])
            .Later(301).Settle(), e => e is VmFailbackBegan);
    }
}
