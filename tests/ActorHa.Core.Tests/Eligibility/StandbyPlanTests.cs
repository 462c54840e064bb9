using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What an update and a terminal need to know before they empty a host.</summary>
public sealed class StandbyPlanTests
{
    [Fact]
    public void A_backup_delays_a_move_but_does_not_change_the_plan()
    {
        var c = Case.TheSite();
        var s = c.State.With(Mail, vm => vm with { Operation = new(c.Index, new(OperationKind.Backup, "ann", "1"), A, I(1)) });
        Assert.Null(PlanOfMail(s, c.View).Target);
        Assert.Equal(B, PlanOfMail(StandbyPlan.WithoutDelays(s), c.View).Target);
    }

    [Fact]
    public void A_vm_stays_as_configured_while_its_counterpart_is_on_the_other_host()
    {
        var c = Ruled.Site((Mail, vm => vm with { ApartFrom = [Lists] })).Released(Lists);
        Assert.False(StandbyPlan.StaysAsConfigured(c.State, Mail, A));
        Assert.True(StandbyPlan.StaysAsConfigured(c.And(new VmAssigned(Lists, B, I(1), E(9))).State, Mail, A));
    }

    [Fact]
    public void A_refusal_says_whether_a_restart_would_help()
    {
        var c = Ruled.Site((Mail, vm => vm with { Driver = "proxmox-lxc" }));
        var move = new MoveVm(Mail, B, "ann") { Mode = MoveMode.Live };
        Assert.True(CommandDecider.Decide(c.State, c.View, move).NeedsRestart);
        Assert.False(CommandDecider.Decide(c.State, c.View, move with { Target = W }).NeedsRestart);
    }

    [Fact]
    public void A_live_standby_keeps_a_vm_whose_move_has_failed_until_restarts_are_allowed()
    {
        var c = Case.TheSite().After(new SetStandby(A, true, "ann") { IsLive = true }).And(new VmMoveFailed(Mail, "a host device"));
        Assert.True(PlanOfMail(c.State, c.View).NeedsRestart);
        c = c.After(new SetStandby(A, true, "ann"));
        Assert.Equal(B, PlanOfMail(c.State, c.View).Target);
    }

    private static PlannedMove PlanOfMail(ClusterState s, View v) => StandbyPlan.Of(s, v, A).Single(move => move.Vm == Mail);
}
