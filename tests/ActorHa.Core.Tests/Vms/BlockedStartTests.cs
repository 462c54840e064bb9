using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What holds a start up without being the VM's failure, and what is kept for it meanwhile (cases 69 to 71).</summary>
public sealed class BlockedStartTests
{
    private static Case Blocked(Case c, int tries = 1)
    {
        c.As(A).AndMine(new VmStarting(Mail, E(1), I(1), RunOf(A)));
        return c.Sees(Mail, VmCondition.StartFailed, 1, c.Index).Sees(Mail, seen => seen with { Blocked = tries, Detail = "it is locked" });
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(40, 3)]
    [InlineData(41, 30)]
    public void A_blocked_start_is_an_alarm_with_its_reason_and_is_tried_again_without_counting(int tries, double pause)
    {
        var c = Blocked(TheSite(), tries);
        Assert.IsType<VmWaiting>(Assert.Single(c.Settle()));
        c.Later(pause - 0.1).Decides().ThenNothing("mail waits on applejack, and is tried again: it is locked", alarm: true);
        c.Later(0.2).Decides().ThenRecords<VmStarting>().ThenRecordsNo<VmFailed>();
    }

    [Fact]
    public void A_blocked_start_keeps_no_other_vm_from_starting()
    {
        var c = Blocked(TheSite(b => b.Policies = b.Policies with { StartsAtOnce = 1 }).And(new VmFailed(Lists, E(2), "killed")));
        Assert.Contains(c.Settle(), e => e is VmStarting s && s.Vm == Lists);
    }

    [Theory]
    [InlineData(Verdict.PoweredOff, false, true)]
    [InlineData(Verdict.PoweredOff, true, true)]
    [InlineData(Verdict.Silent, false, true)]
    [InlineData(Verdict.Silent, true, false)]
    [InlineData(Verdict.Alive, false, false)]
    [InlineData(Verdict.AgentSilent, false, false)]
    public void A_start_that_waits_for_the_hypervisors_quorum_has_the_other_host_proven_off(Verdict verdict, bool isShutDown, bool isAsked)
    {
        var c = Blocked(isShutDown ? TheSite().And(new HostLeaving(B, I(1))) : TheSite()).Sees(B, verdict);
        Assert.DoesNotContain(c.Settle(), e => e is FenceRequested);
        c.Sees(new VmDescription(Mail, 0, null, "") { NeedsOthersOff = true });
        Assert.Equal(isAsked, c.Decides().Findings.Next?.Events.Any(e => e is FenceRequested) == true);
    }

    [Fact]
    public void A_missing_quorum_that_no_start_waits_for_fences_nobody() => TheSite()
        .As(A).Sees(B, Verdict.PoweredOff).Sees(new VmDescription(Mail, 0, null, "") { NeedsOthersOff = true })
        .Decides().ThenNothing("it has no VMs to fail over");

    [Fact]
    public void Memory_is_kept_for_a_more_important_vm_that_failed_until_an_operator_stops_it()
    {
        var c = TheSite().And(Asks(A, B), Fenced(A)).Runs(Lists, B, 6).Runs(Mail, B, 7).And(new VmReleased(Mail, E(7), GaveUp: true)).As(B);
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned);
        Assert.Contains("room is kept for mail", c.State.Vm(Tickets).Waiting, StringComparison.Ordinal);
        c.And(new VmWanted(Mail, false, "operator")).Decides().ThenRecords<VmAssigned>(a => a.Vm == Tickets);
    }

    [Fact]
    public void Memory_is_kept_for_a_vm_whose_copy_is_still_being_killed() => TheSite()
        .And(new VmStrayFound(Mail, B, I(1), RunOf(B), 7), Asks(A, B), Fenced(A)).As(B).Sees(Mail, VmCondition.Stopping)
        .Decides().ThenRecords<VmAssigned>(a => a.Vm == Lists).ThenRecordsNoAssignment(Tickets);

    [Fact]
    public void The_last_host_is_tried_at_once_whatever_failed_there_before()
    {
        static Case Moved() => TheSite().And(new VmReleased(Mail, E(1), GaveUp: true)).Runs(Mail, B, 5);
        Moved().And(Asks(B, A, 6), Fenced(B, 6)).As(A).Decides().ThenRecords<VmStarting>(s => s.Vm == Mail);
        Moved().And(new HostLeaving(B, I(1)), new VmReleased(Mail, E(5), false)).As(A).Decides().ThenRecords<VmStarting>(s => s.Vm == Mail);
    }
}
