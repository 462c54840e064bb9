using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Case 48: a host in standby is emptied one VM after the other, and takes one only where nobody else can.</summary>
public sealed class StandbyTests
{
    private const string Op = "operator";

    /// <summary>applejack runs all four, and is in standby: mail and lists find room on rainbowdash.</summary>
    private static Case Site(Action<World.Site.Builder>? change = null) => TheSite(change).And(new StandbyBegan(A, Op)).As(A);

    private static Case Moves(Case c, VmName vm, long epoch)
    {
        c.Decides().ThenBecause($"applejack is in standby: {vm} moves to rainbowdash").ThenRecords<VmMoveOrdered>(m => m == new VmMoveOrdered(vm, B, "operator (standby)"));
        c.And(new VmMoveOrdered(vm, B, Op)).Decides().ThenBecause($"{vm} is stopped on applejack: it moves to rainbowdash");
        c.And(new VmReleased(vm, c.State.Vm(vm).Epoch, false)).Sees(vm, VmCondition.Absent).Decides().ThenNothing($"the next VM leaves it when {vm} runs", alarm: false);
        return c.And(new VmAssigned(vm, B, I(1), E(epoch)));
    }

    [Fact]
    public void Vms_leave_a_standby_host_one_after_the_other_as_far_as_there_is_memory()
    {
        var c = Moves(Site(), Mail, 5);
        c.Decides().ThenNothing("the next VM leaves it when mail runs");
        Moves(c.And(new VmActive(Mail, E(5), 1)), Lists, 6).And(new VmActive(Lists, E(6), 1)).Decides()
            .ThenNothing("applejack is in standby, and keeps tickets (no other host can take it), monitor (not marked for failover)", alarm: false);
    }

    [Fact]
    public void A_vm_that_waits_is_stopped_or_fails_for_ever_delays_no_other()
    {
        var c = Site().And(new VmReleased(Mail, E(1), false)).Sees(Mail, VmCondition.Absent);
        c.Decides().ThenSays("the next VM leaves it when mail runs");
        foreach (var e in new Event[] { new VmWaiting(Mail, "waits for a host that may run it"), new VmWanted(Mail, false, Op) })
            Site().And(new VmReleased(Mail, E(1), false), e).Sees(Mail, VmCondition.Absent).Decides().ThenBecause("lists moves to rainbowdash");
        // Where one fails the next would fail, too: until it runs, or is released there.
        Site().And(new VmReleased(Mail, E(1), false)).Runs(Mail, B, 5).And(new VmFailed(Mail, E(5), "killed")).Sees(Mail, VmCondition.Absent).Decides().ThenNothing("the next VM leaves it when mail runs");
        Site(b => b.Vms[MonitorVm] = b.Vms[MonitorVm] with { Hosts = [B] }).And(new VmReleased(MonitorVm, E(4), false)).Runs(MonitorVm, B, 5).And(new VmFailed(MonitorVm, E(5), "killed")).Sees(MonitorVm, VmCondition.Absent)
            .Decides().ThenBecause("mail moves to rainbowdash");
    }

    [Fact]
    public void Of_equal_ones_the_first_by_name_leaves_first_and_none_that_an_operator_stops()
    {
        Site(b => b.Vms[Lists] = b.Vms[Lists] with { Priority = 100 }).Decides().ThenBecause("lists moves to rainbowdash");
        Site().And(new VmWanted(Mail, false, Op)).AndMine(new VmStopping(Mail, E(1), RunOf(A), "")).Sees(Mail, VmCondition.Stopping, 1).Decides().ThenBecause("lists moves to rainbowdash");
        // Room to the last MiB.
        Site(b => b.Hosts[B] = b.Hosts[B] with { MemoryMb = 96 }).Decides().ThenBecause("mail moves to rainbowdash");
        Site(b => b.Hosts[B] = b.Hosts[B] with { MemoryMb = 95 }).Decides().ThenNothing("keeps mail (no other host can take it)");
    }

    [Fact]
    public void Standby_moves_nothing_to_a_host_that_may_not_take_it()
    {
        const string Keeps = "applejack is in standby, and keeps mail (no other host can take it), lists";
        Site().Sees(B, Verdict.Silent).Decides().ThenRecordsNo<VmMoveOrdered>().ThenSays(Keeps);
        Site().And(new HostLeaving(B, I(1))).Decides().ThenNothing(Keeps);
        Site().And(new StandbyBegan(B, Op)).Decides().ThenNothing(Keeps);
        Site().And(Joins(B, 2)).Decides().ThenNothing(Keeps);
        Site(b => b.Vms[Mail] = b.Vms[Mail] with { Failover = false }).Decides().ThenBecause("lists moves");
        Site(b => b.Vms[Mail] = b.Vms[Mail] with { Hosts = [A] }).Decides().ThenBecause("lists moves");
        // It failed there too often: it would only come back.
        Site().And(new VmAssigned(Mail, B, I(1), E(5)), new VmReleased(Mail, E(5), true)).Runs(Mail, A, 6).As(A).Decides().ThenBecause("lists moves");
    }

    [Fact]
    public void Only_the_host_itself_empties_itself_and_only_while_it_may_act()
    {
        Site().As(B).Decides().ThenQuiet();
        Site().As(W).Decides().ThenQuiet();
        Site().Sees(v => v with { Stopping = true }).Decides().ThenQuiet();
        Site().And(new MaintenanceBegan(Op, null)).Decides().ThenRecordsNo<VmMoveOrdered>();
        Site().And(new HostLeaving(A, I(1))).Decides().ThenRecordsNo<VmMoveOrdered>();
        Site().And(Asks(A, B)).Decides().ThenRecordsNo<VmMoveOrdered>();
        Site().And(new StandbyEnded(A, Op)).Decides().ThenQuiet();
    }

    [Fact]
    public void A_standby_host_takes_a_vm_only_where_no_other_host_can()
    {
        // Preferred, and yet the other one.
        var c = Site().And(new VmReleased(Mail, E(1), false));
        Assert.Equal(B, Placer.Place(c.State, new HashSet<MemberName> { A, B })[0].Host);
        Assert.Equal(A, Placer.Place(c.State, new HashSet<MemberName> { A })[0].Host);
        // No room there.
        c = Site().And(new VmReleased(Mail, E(1), false)).Runs(Lists, B, 5).Runs(Tickets, B, 6);
        Assert.Equal(A, Placer.Place(c.State, new HashSet<MemberName> { A, B })[0].Host);
        // The last one left, in standby, takes what fits.
        TheSite().And(new StandbyBegan(B, Op), Asks(A, B), Switches(A, B), Fenced(A)).As(B).Sees(A, Verdict.PoweredOff).Decides().ThenBecause("mail → rainbowdash (e6), lists → rainbowdash (e7)");
    }

    [Fact]
    public void A_vm_that_never_ran_does_not_wait_for_a_home_in_standby()
    {
        var c = Given(Configures(), Joins(A), Admits(A), new AgentStarted(B, RunOf(B), "1"), Joins(B), Admits(B)).Sees(A, Verdict.Silent).Sees(v => v with { Started = v.Now });
        Assert.DoesNotContain(Takeover.Takes(c.State, c.View).Events, e => e is VmAssigned);
        Assert.Contains(Takeover.Takes(c.And(new StandbyBegan(A, Op)).State, c.View).Events, e => e is VmAssigned);
    }

    [Fact]
    public void A_person_begins_and_ends_standby_and_moves_no_vm_to_a_standby_host()
    {
        TheSite().Commands(new SetStandby(A, true, Op)).ThenBecause("operator sets applejack to standby").ThenRecords<StandbyBegan>(s => s == new StandbyBegan(A, Op));
        TheSite().Commands(new SetStandby(A, false, Op)).ThenNothing("applejack is not in standby");
        TheSite().Commands(new SetStandby(W, true, Op)).ThenNothing("there is no host witness");
        Site().Commands(new SetStandby(A, true, "another")).ThenNothing("applejack is in standby already, set by operator");
        Site().Commands(new SetStandby(A, false, Op)).ThenBecause("operator ends standby of applejack").ThenRecords<StandbyEnded>();
        var c = TheSite().And(new StandbyBegan(B, Op));
        c.Commands(new MoveVm(Mail, B, Op)).ThenNothing("rainbowdash is in standby, set by operator: end it first (actorha standby off rainbowdash)");
        c.Commands(new MoveVm(Mail, null, Op)).ThenNothing("no other host can take mail now");
    }

    [Fact]
    public void Standby_outlives_a_reboot_and_a_journal_that_is_restored()
    {
        Assert.Equal(Op, Site().And(Joins(A, 2), Admits(A, 2)).State.Host(A).Standby);
        Assert.Equal(Op, Site().And(new JournalRestored(Op)).State.Host(A).Standby);
    }

    [Theory]
    [InlineData(LeaveCause.GuestFailed, "the guest of mail has failed on rainbowdash")]
    [InlineData(LeaveCause.StartFailed, "mail could not be started on rainbowdash")]
    public void Standby_does_not_reboot_a_guest_on_a_host_that_it_has_left_for_a_failure(LeaveCause cause, string why) =>
        Site(b => b.Vms[Lists] = b.Vms[Lists] with { Failover = false }).And(new VmLeftHost(Mail, B, cause))
            .And(new VmWanted(Tickets, false, Op), new VmReleased(Tickets, E(3), false))
            .Sees(Tickets, VmCondition.Absent).Decides().ThenNothing(why);
}
