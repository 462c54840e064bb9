using static ActorHa.Core.Tests.Cast;
using static ActorHa.Core.Tests.Ruled;

namespace ActorHa.Core.Tests;

/// <summary>The start and stop order. Mail starts after tickets, which has a probe.</summary>
public sealed class OrderTests
{
    private static readonly HealthConfig Probed = new() { Probes = new HealthConfig().Probes.Add("db", new(ProbeKind.Tcp, "db:5432")) };

    private static Case Ordered(params VmName[] listsAfter) => Site(
        (Mail, vm => vm with { After = [Tickets] }),
        (Lists, vm => vm with { After = [.. listsAfter] }),
        (Tickets, vm => vm with { Health = Probed }));

    private static Case Answering(Case c) => c.With(s => s.With(Tickets, vm => vm with { Health = new() { Answers = true } }));

    /// <summary>Rainbowdash has taken all VMs, and the process of tickets runs.</summary>
    private static Case FailedOver(Case c)
    {
        c.Lost(A).Settle();
        Assert.Equal([Tickets], Started(c).Except([Lists]));
        c.Sees(Tickets, VmCondition.Running, c.State.Vm(Tickets).Epoch.Number).Settle();
        return c;
    }

    private static IEnumerable<VmName> Started(Case c) =>
        c.State.Vms.Keys.Where(vm => c.State.Owns(B, vm) && c.State.Vm(vm).Start is not null);

    private static Case ShuttingDown(Case c) => c.As(A).And(new HostLeaving(A, I(1)));

    private static VmName[] Stops(Case c) => [.. c.Settle().OfType<VmStopping>().Select(stop => stop.Vm)];

    [Fact]
    public void A_VM_starts_when_the_probes_of_the_other_answer_and_every_member_says_so_until_then()
    {
        var c = FailedOver(Ordered());
        c.Decides().ThenNothing("mail waits for tickets to answer", alarm: false);
        Answering(c).Decides().ThenRecords<VmStarting>(e => e.Vm == Mail);
        FailedOver(Ordered()).As(W).Decides().ThenSays("mail waits for tickets to answer");
    }

    [Fact]
    public void Waiting_does_not_use_up_starts_at_once() =>
        Ordered().With(s => s with { Config = s.Config with { Policies = new() { StartsAtOnce = 2 } } }).Lost(A).Decides()
            .ThenRecords<VmStarting>(e => e.Vm == Lists).ThenRecords<VmStarting>(e => e.Vm == Tickets)
            .ThenRecords<VmAssigned>(e => e.Vm == Mail);

    [Fact]
    public void A_restart_after_a_crash_waits_too() =>
        Ordered().As(A).Sees(Mail, VmCondition.Ended, 1).Decides().ThenRecords<VmFailed>().ThenRecordsNo<VmStarting>();

    [Fact]
    public void A_VM_that_an_operator_has_stopped_is_not_waited_for() =>
        Ordered().And(new VmWanted(Tickets, false, "ann")).Lost(A).Decides().ThenRecords<VmStarting>(e => e.Vm == Mail);

    [Fact]
    public void After_the_timeout_a_vm_starts_under_an_alarm_that_ends_when_the_other_answers()
    {
        var c = FailedOver(Ordered());
        Assert.Empty(c.Later(299).Settle());
        Assert.Contains(c.Later(2).Settle(), e => e is VmStarting start && start.Vm == Mail);
        Assert.Contains(c.Decides().Findings.Refusals, r => r is { Kind: AlarmKind.StartOrder, Subject: "mail" });
        Answering(c).Settle();
        Assert.False(c.State.Vm(Mail).IsOutOfOrder);
    }

    [Fact]
    public void In_a_chain_each_VM_has_its_own_timeout()
    {
        var c = FailedOver(Ordered(Mail));
        c.Later(301).Settle();
        Assert.Equal([Mail, Tickets], Started(c));
        c.Later(301).Settle();
        Assert.Equal([Lists, Mail, Tickets], Started(c));
    }

    [Fact]
    public void A_VM_that_keeps_crashing_prolongs_the_wait_only_once()
    {
        var c = FailedOver(Ordered());
        JustRestarted().ThenRecordsNo<VmOrderTimedOut>();
        JustRestarted().ThenRecords<VmOrderTimedOut>();

        Told JustRestarted() =>
            c.Later(301).With(s => s.With(Tickets, vm => vm with { Since = s.Index + 1 })).And(new VmSteady(Lists, E(0))).Decides();
    }

    [Fact]
    public void A_VM_that_is_about_to_be_stopped_does_not_count_as_answering()
    {
        Assert.Null(StartDependencies.WhyWait(Answering(Ordered()).State, Mail));
        Assert.NotNull(StartDependencies.WhyWait(ShuttingDown(Answering(Ordered())).State, Mail));
        Assert.NotNull(StartDependencies.WhyWait(Answering(Ordered()).And(Asks(A, B)).State, Mail));
    }

    [Fact]
    public void A_shutdown_stops_in_reverse_order_and_all_others_at_once()
    {
        var c = ShuttingDown(Ordered(Mail));
        Assert.Equal([Lists, MonitorVm], Stops(c));
        c.Decides().ThenSays("tickets is stopped on applejack after mail");
        Assert.Equal([Mail], Stops(c.Released(Lists).Sees(Lists, VmCondition.Absent)));
        Assert.Equal([Tickets], Stops(c.Released(Mail).Sees(Mail, VmCondition.Absent)));
    }

    [Fact]
    public void The_reverse_order_holds_through_a_VM_on_another_host() =>
        Assert.DoesNotContain(Tickets, Stops(ShuttingDown(Ordered(Mail).Moved(Mail, B))));

    [Fact]
    public void A_stuck_guest_is_waited_for_only_until_its_grace_and_its_kill_have_ended()
    {
        var c = ShuttingDown(Ordered());
        Assert.DoesNotContain(Tickets, Stops(c).Concat(Stops(c.Later(39))));
        Assert.Equal([Tickets], Stops(c.Later(2)));
    }

    [Fact]
    public void No_VM_waits_beyond_the_limit_of_a_shutdown()
    {
        var c = ShuttingDown(Site((Mail, vm => vm with { After = [Tickets], StopGrace = Sec(600) })));
        Assert.DoesNotContain(Tickets, Stops(c).Concat(Stops(c.Later(299))));
        Assert.Equal([Tickets], Stops(c.Later(2)));
    }

    [Fact]
    public void An_operators_stop_does_not_wait() =>
        Assert.Equal([Tickets], Stops(Ordered().As(A).And(new VmWanted(Tickets, false, "ann"))));

    [Fact]
    public void The_forecast_lists_VMs_in_their_order_and_says_what_each_waits_for()
    {
        var c = Ordered(MonitorVm);
        var forecast = Forecast.Of(c.State, c.View, A, new([A, B, W]));
        Assert.Equal([Lists, Tickets, Mail, MonitorVm], forecast.Vms.Select(vm => vm.Vm));
        Assert.Equal(("", "waits for tickets to answer"), (forecast.Vms[0].Reason, forecast.Vms[2].Reason));

        forecast = Forecast.Of(c.State, c.View, A, new([A, B, W]) { Lacks = (_, vm) => vm == Tickets ? "a bridge" : null });
        Assert.Equal("waits up to 5 min for tickets, which would not answer", forecast.Vms[1].Reason);
        var times = new FailoverTimes(c.State.Config, []).Of(forecast);
        Assert.Equal(Sec(300), times[Mail] - times[Lists]);
    }
}
