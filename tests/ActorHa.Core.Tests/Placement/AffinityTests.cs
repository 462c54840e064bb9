using static ActorHa.Core.Tests.Cast;
using static ActorHa.Core.Tests.Ruled;

namespace ActorHa.Core.Tests;

/// <summary>Where the placement rules put VMs that have no host. By priority: mail, lists, tickets, monitor.</summary>
public sealed class AffinityTests
{
    private static Case Apart() => Site((Lists, vm => vm with { ApartFrom = [Mail] }));

    private static Case Together() => Site((Tickets, vm => vm with { With = [Mail] }));

    [Fact]
    public void Of_two_that_must_be_apart_the_last_host_takes_the_more_important_and_the_other_says_why() =>
        Apart().Lost(A).Decides()
            .ThenRecords<VmAssigned>(e => e.Vm == Mail).ThenRecordsNoAssignment(Lists)
            .ThenBecause("lists waits for a host: it must run apart from mail, which is on rainbowdash");

    [Fact]
    public void A_running_VM_is_not_stopped_for_a_more_important_one_that_must_be_apart()
    {
        var c = Apart().Moved(Lists, B).Lost(A);
        Assert.DoesNotContain(c.Settle(), e => e is VmStopping);
        Assert.Contains("must run apart from lists", c.State.Vm(Mail).Waiting, StringComparison.Ordinal);
    }

    [Fact]
    public void A_preemptible_VM_is_stopped_for_a_more_important_one_that_must_be_apart_and_then_waits()
    {
        var c = Site((Lists, vm => vm with { ApartFrom = [Mail], Preemptible = true })).Moved(Lists, B).Lost(A);
        Assert.Contains(c.Settle(), e => e is VmStopping stop && stop.Vm == Lists);
        Assert.Null(c.Place(Mail).Host);
        c.Released(Lists);
        Assert.Equal((B, null), (c.Place(Mail).Host, c.Place(Lists).Host));
    }

    [Fact]
    public void Nothing_is_preempted_on_a_host_that_a_rule_bars()
    {
        var c = Site((Lists, vm => vm with { ApartFrom = [Mail] }), (Tickets, vm => vm with { Preemptible = true }));
        Assert.Empty(c.Moved(Lists, B).Moved(Tickets, B).WithMemory(B, 128).Lost(A).Plan().Displaced);
        c = Site((Lists, vm => vm with { With = [Mail] }), (Tickets, vm => vm with { Preemptible = true }));
        Assert.Empty(c.Moved(Tickets, B).WithMemory(B, 64).Released(Mail).WithMemory(A, 128).Plan().Displaced);
    }

    [Fact]
    public void A_VM_that_is_being_migrated_counts_on_both_hosts() =>
        Assert.Null(Apart().Released(Lists).Migrating(Mail, B).Place(Lists).Host);

    [Fact]
    public void A_VM_whose_move_has_only_been_ordered_counts_on_both_hosts() =>
        Assert.Null(Apart().Released(Lists).And(new VmMoveOrdered(Mail, B, "ann")).Place(Lists).Host);

    [Fact]
    public void A_VM_leaves_the_only_host_of_one_that_must_be_apart_to_that_one()
    {
        var c = Site((MonitorVm, vm => vm with { ApartFrom = [Mail] })).Released(Mail, MonitorVm);
        Assert.Equal((B, A), (c.Place(Mail).Host, c.Place(MonitorVm).Host));
    }

    [Fact]
    public void The_last_host_is_held_for_the_more_important_one_during_a_search_but_not_while_it_keeps_failing()
    {
        Assert.Null(Apart().Lost(A).And(new VmSearchBegan(Mail, false)).Place(Lists).Host);
        Assert.Equal(B, Apart().Moved(Mail, B).And(new VmReleased(Mail, E(5), GaveUp: true)).Lost(A).Place(Lists).Host);
    }

    [Fact]
    public void A_VM_joins_its_group_on_a_host_that_it_does_not_prefer() =>
        Assert.Equal(B, Together().Moved(Tickets, B).Released(Mail).Place(Mail).Host);

    [Fact]
    public void A_VM_waits_and_says_why_if_the_host_that_its_rule_requires_is_full() => Assert.Equal(
        "waits for memory: needs 64 MiB, rainbowdash has 0; it must run with tickets, which is on rainbowdash",
        Together().Moved(Tickets, B).WithMemory(B, 64).Released(Mail).Place(Mail).Reason);

    [Fact]
    public void A_group_goes_to_a_host_with_memory_for_all_of_it()
    {
        var c = Together().WithThirdHost().WithMemory(B, 64).Lost(A);
        Assert.Equal((C, C), (c.Place(Mail).Host, c.Place(Tickets).Host));
    }

    [Fact]
    public void A_VM_with_another_choice_leaves_a_group_its_memory()
    {
        var c = Together().WithThirdHost().WithMemory(B, 128).Lost(A);
        Assert.Equal((B, C, B), (c.Place(Mail).Host, c.Place(Lists).Host, c.Place(Tickets).Host));
    }

    [Fact]
    public void Where_the_group_fits_nowhere_priority_decides()
    {
        var c = Together().WithMemory(B, 128).Lost(A);
        Assert.Equal((B, B, null), (c.Place(Mail).Host, c.Place(Lists).Host, c.Place(Tickets).Host));
    }

    [Fact]
    public void A_group_stays_with_a_member_that_cannot_fail_over_unless_that_is_stopped()
    {
        var c = Site((MonitorVm, vm => vm with { With = [Mail] })).Lost(A);
        Assert.Equal("waits for a host: it must run with monitor, which cannot run on rainbowdash", c.Place(Mail).Reason);
        Assert.Equal(B, c.And(new VmWanted(MonitorVm, false, "ann")).Place(Mail).Host);
    }

    [Fact]
    public void A_VM_that_failed_on_the_host_of_its_group_is_tried_there_again() =>
        Together().And(new VmReleased(Tickets, E(3), GaveUp: true), new VmWaiting(Tickets, "failed")).As(A).Later(20)
            .Decides().ThenRecords<VmTriedAgain>();

    [Fact]
    public void A_stopped_VM_is_not_started_again_on_a_host_that_its_group_has_left()
    {
        var c = Together().Moved(Mail, B).As(A).AndMine(new VmStopping(Tickets, E(3), RunOf(A), "it moves"));
        c.Sees(Tickets, VmCondition.Absent, order: c.Index).Decides().ThenRecords<VmReleased>().ThenBecause("it must run with mail");
    }

    [Fact]
    public void Preferred_rules_come_before_the_order_of_hosts()
    {
        Assert.Equal(B, Site((Lists, vm => vm with { PreferApartFrom = [Mail] })).Released(Mail).Place(Mail).Host);
        Assert.Equal(B, Site((Lists, vm => vm with { PreferWith = [Mail] })).Moved(Lists, B).Released(Mail).Place(Mail).Host);
    }

    [Fact]
    public void Preferred_rules_keep_no_VM_down_and_give_way_to_standby()
    {
        Assert.Equal(B, Site((Lists, vm => vm with { PreferApartFrom = [Mail] })).Lost(A).Place(Lists).Host);
        var c = Site((Lists, vm => vm with { PreferWith = [Mail] }));
        Assert.Equal(B, c.And(new StandbyBegan(A, "ann")).Released(Mail).Place(Mail).Host);
    }

    [Fact]
    public void A_strict_rule_that_is_broken_raises_an_alarm_and_stops_nothing()
    {
        Apart().As(A).Decides()
            .ThenNothing("lists must run apart from mail, but both are on applejack: actorha vm move lists", alarm: true);
        Together().Moved(Tickets, B).Decides().ThenNothing("actorha vm move tickets applejack", alarm: true);
        Site((Lists, vm => vm with { PreferApartFrom = [Mail] })).Decides().ThenNothing("should run apart from mail", alarm: false);
    }

    [Fact]
    public void The_forecast_names_the_rule_and_does_not_count_it_as_a_fault()
    {
        var c = Apart().Moved(Lists, B);
        var mail = Forecast.Of(c.State, c.View, A, new([A, B, W])).Vms.Single(vm => vm.Vm == Mail);
        Assert.Equal((null, true), (mail.Target, mail.IsIntended));
        Assert.Contains("must run apart from lists", mail.Reason, StringComparison.Ordinal);
    }
}
