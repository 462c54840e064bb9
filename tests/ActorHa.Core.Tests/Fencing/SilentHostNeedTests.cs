using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>When a silent host without VMs is fenced, and what becomes of a request whose need has gone. applejack judges.</summary>
public sealed class SilentHostNeedTests
{
    private static readonly VmName Wiki = new("wiki");

    [Theory]
    [InlineData(Verdict.Silent)]
    [InlineData(Verdict.PoweredOff)]
    public void A_new_vm_is_no_reason_to_fence_a_host_that_was_shut_down(Verdict verdict) =>
        LookedFor(Added()).And(new HostLeaving(B, I(1))).Sees(B, verdict).Decides()
            .ThenRecordsNo<FenceRequested>()
            .ThenSays("wiki waits for rainbowdash, which was shut down", alarm: true);

    [Fact]
    public void A_new_vm_that_runs_nowhere_else_is_a_reason_to_fence_a_silent_host() =>
        LookedFor(Added()).Sees(B, Verdict.Silent).Decides().ThenRecords<FenceRequested>();

    [Fact]
    public void A_new_vm_is_no_reason_while_another_host_may_still_find_it() =>
        Added().As(W).Sees(B, Verdict.Silent, heardAgo: 60).Decides().ThenRecordsNo<FenceRequested>();

    [Fact]
    public void A_new_vm_that_is_to_stay_stopped_is_no_reason() =>
        LookedFor(Added()).And(new VmWanted(Wiki, false, "ann")).Sees(B, Verdict.Silent).Decides().ThenRecordsNo<FenceRequested>();

    [Fact]
    public void The_asker_withdraws_a_request_whose_need_has_gone() =>
        Unneeded(Asks(B, A)).Decides().ThenRecords<FenceWithdrawn>();

    [Fact]
    public void Another_member_neither_withdraws_such_a_request_nor_carries_it_out() =>
        Unneeded(Asks(B, W)).Later(60).Decides().ThenRecordsNo<FenceWithdrawn>().ThenRecordsNo<FenceSwitching>();

    [Fact]
    public void After_a_power_off_was_authorised_the_executor_stops_and_the_request_stays_open()
    {
        var c = Unneeded(Asks(B, A)).AndMine(Switches(B, A));
        Assert.Contains(B, c.Orders().Fences.Keys);

        c.Settle();

        Assert.Empty(c.Orders().Fences);
        Assert.NotEmpty(c.State.Host(B).OpenSwitches);
        c.Later(600).And(new PowerOffsExpired(B)).Decides().ThenNothing("no further power-off command is sent", alarm: true);
    }

    [Fact]
    public void An_operator_can_have_such_a_request_carried_out()
    {
        var c = Unneeded(Asks(B, A)).AndMine(Switches(B, A));
        c.Settle();

        c.After(new PowerHost(B, On: false, Force: false, "ann"));

        Assert.Equal((FenceReason.Operator, A), (c.State.Host(B).Request!.Reason, c.State.Host(B).Request!.Executor));
    }

    [Fact]
    public void The_witness_steps_in_for_a_need_that_only_the_asker_can_see()
    {
        var c = SiteOf("proxmox").And(new VmFailed(Mail, E(1), "no quorum"), Asks(B, A)).As(W).Later(60);

        c.Sees(B, Verdict.Silent, heardAgo: 60).Decides().ThenRecords<FenceSwitching>();
    }

    [Fact]
    public void No_policy_powers_a_host_on_that_was_shut_down()
    {
        var c = Case.TheSite(site => site.Policies = site.Policies with { PowerOnAfterFence = PowerOnPolicy.On });
        c.And(new HostLeaving(B, I(1)), Asks(B, A));
        c.And(new HostFenced(E(5), B, I(1), new Proof(Proof.Device, [])).Marked(c.State));

        c.As(A).Later(600).Sees(B, Verdict.PoweredOff).Decides().ThenRecordsNo<PowerOnOrdered>();
    }

    private static Case Added() => SiteOf("libvirt").And(Configures(Defined("libvirt", (Wiki, "[]")), number: 2)).As(A);

    private static Case LookedFor(Case c) => c.And(new HostReported(A, I(1), []));

    private static Case Unneeded(FenceRequested request) => Case.TheSite().And(request).As(A).Sees(B, Verdict.Silent);
}
