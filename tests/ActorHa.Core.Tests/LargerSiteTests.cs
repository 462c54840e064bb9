using ActorHa.World;
using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rules that matter with more than two hosts, and others that the simulation of such sites has found.</summary>
public sealed class LargerSiteTests
{
    private static readonly MemberName C = new("twilight"), D = new("rarity");

    [Fact]
    public void The_second_of_four_hosts_is_fenced_by_a_request_that_says_so() =>
        OneOfFourIsOff().Sees(A, Verdict.Silent).Decides().ThenRecords<FenceRequested>(r => r.Host == A && r.LeavesHalf);

    [Fact]
    public void A_request_that_leaves_a_majority_does_not_say_so() =>
        FourHosts().Sees(A, Verdict.Silent).Decides().ThenRecords<FenceRequested>(r => r.Host == A && !r.LeavesHalf);

    [Fact]
    public void A_host_that_still_responds_is_fenced_only_if_a_majority_stays() =>
        OneOfFourIsOff(b => b.Policies = b.Policies with { FenceWhenAgentLost = true })
            .Sees(A, Verdict.AgentSilent, 60).Decides().ThenNothing("only 2 other host(s) eligible to take over, 3 needed");

    [Fact]
    public void The_third_of_four_hosts_is_not_fenced() =>
        OneOfFourIsOff().And(Asks(C, B, 21), Fenced(C, 21)).Sees(A, Verdict.Silent)
            .Decides().ThenNothing("only 1 other host(s) eligible to take over, 2 needed");

    [Fact]
    public void Of_four_hosts_the_second_is_fenced_only_after_the_first() =>
        FourHosts().And(Asks(D, C, 20)).Sees(D, Verdict.Silent).Sees(A, Verdict.Silent)
            .Decides().ThenNothing("applejack may not be fenced yet: the fence of rarity must end first");

    [Fact]
    public void An_operator_may_power_off_the_second_of_four_hosts_only_if_it_is_silent()
    {
        var off = new PowerHost(A, false, true, "operator");
        OneOfFourIsOff().Commands(off).ThenNothing("3 needed");
        OneOfFourIsOff().Sees(A, Verdict.Silent).Commands(off).ThenRecords<FenceRequested>(r => r.LeavesHalf);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_request_that_leaves_half_of_the_hosts_is_a_breach_unless_it_says_so(bool leavesHalf)
    {
        var before = OneOfFourIsOff().State;
        Event[] events = [Asks(A, B, 21) with { LeavesHalf = leavesHalf }];
        var entry = new JournalEntry(1, before.Index + 1, "test", B, default, "request", "test", [], "", "", [.. events]);
        Assert.Equal(leavesHalf, Invariants.Breach(before, entry, before.Evolve(events, entry.Index)) is null);
    }

    [Fact]
    public void VMs_without_a_list_of_hosts_go_where_the_most_memory_is_free() =>
        Assert.Equal([B, D, C], TargetsAfterTheLoss(FourHosts(Anywhere)));

    [Fact]
    public void With_two_hosts_they_go_to_the_first_host_with_enough_memory()
    {
        var c = TheSite(b =>
        {
            b.Hosts[B] = b.Hosts[B] with { MemoryMb = 4096 };
            b.Vms[new("new")] = Site.Builder.Vm(1, 64, []);
        });
        Assert.Equal(A, Assert.Single(Placer.Place(c.State, new HashSet<MemberName> { A, B })).Host);
    }

    [Fact]
    public void A_VM_leaves_the_last_memory_to_a_more_important_one_whose_host_is_failing_too_but_not_for_long()
    {
        var minor = new VmName("minor");
        var c = FourHosts(b => b.Vms[minor] = Site.Builder.Vm(1, 256, [D, B])).Runs(minor, D, 10).And(Asks(D, B, 20), Fenced(D, 20));
        c.As(B).Sees(C, Verdict.Alive).Sees(A, Verdict.Looking, 1).Decides().ThenRecordsNoAssignment(minor);
        c.Sees(A, Verdict.Looking, 30).Decides().ThenRecords<VmAssigned>(a => a.Vm == minor);
    }

    [Fact]
    public void A_host_that_does_not_hear_the_first_one_replaces_its_reason_only_after_a_pause()
    {
        var large = new VmName("large");
        var c = TheSite(b => b.Vms[large] = Site.Builder.Vm(1, 4096, [])).And(new VmWaiting(large, "waits for memory, says applejack"));
        c.Sees(A, Verdict.Looking).Decides().ThenRecordsNo<VmWaiting>();
        c.Later(31).Sees(A, Verdict.Looking).Decides().ThenRecords<VmWaiting>();
    }

    [Fact]
    public void An_operation_ends_although_a_stop_was_recorded_whose_move_has_been_dropped()
    {
        var c = TheSite().And(
            new VmOperationBegan(Mail, A, I(1), Backup),
            new VmStopping(Mail, E(1), RunOf(A), "it moves to rainbowdash"),
            new VmMoveDropped(Mail, "rainbowdash may not take it"));
        c.As(A).Decides().ThenRecords<VmOperationEnded>();
    }

    [Fact]
    public void A_disk_that_a_lost_VM_may_have_left_is_not_given_to_another_VM_before_a_person_has_looked()
    {
        var c = SiteOf("qemu", (Mail, "@new"), (Lists, "@handed"));
        c.And(new VmDisksKept(Mail, DisksOf(Lists, c.State.Config.Vms[Lists])), new VmDisksUnsettled(Mail, "a block copy is running"));
        c.And(Asks(A, B), Fenced(A)).Sees(A, Verdict.PoweredOff);
        c.Decides().ThenRecordsNoAssignment(Lists).ThenBecause("lists waits for a person: mail may have left the disk handed");
        c.After(new WantVm(Mail, true, "operator")).Decides().ThenRecords<VmAssigned>(a => a.Vm == Lists);
    }

    private static void Anywhere(Site.Builder site)
    {
        foreach (var vm in new[] { Mail, Lists, Tickets }) site.Vms[vm] = site.Vms[vm] with { Hosts = [] };
    }

    private static IEnumerable<MemberName> TargetsAfterTheLoss(Case c) =>
        Placer.Place(c.And(Asks(A, B), Fenced(A)).State, new HashSet<MemberName> { B, C, D }).Select(p => p.Host).OfType<MemberName>();

    private static Case OneOfFourIsOff(Action<Site.Builder>? change = null) => FourHosts(change).And(Asks(D, B, 20), Fenced(D, 20));

    private static Case FourHosts(Action<Site.Builder>? change = null)
    {
        var c = TheSite(b =>
        {
            b.Hosts[C] = b.Hosts[D] = new HostConfig(256, []);
            change?.Invoke(b);
        });
        foreach (var host in new[] { C, D })
            c.And(new AgentStarted(host, RunOf(host), "1"), Joins(host), Admits(host)).Sees(host, Verdict.Alive);
        return c;
    }

    [Fact]
    public void A_fence_that_has_stalled_no_longer_holds_up_the_next_and_its_host_stays_ineligible()
    {
        var c = FourHosts().And(Asks(D, C, 20)).Sees(D, Verdict.Silent).Later(31).Sees(A, Verdict.Silent);
        var before = c.State;
        var events = c.Settle().ToList();
        Assert.Contains(events, e => e is FenceRequested r && r.Host == A);
        Assert.Null(Invariants.Breach(before, new JournalLine().Entry(B, [.. events]), c.State));
        Assert.False(c.State.Host(D).IsFit);
    }

    [Fact]
    public void The_search_after_a_live_move_asks_its_two_hosts_and_then_goes_on_with_an_earlier_one()
    {
        var ours = new VmMigration(B, I(1)) { IsOurs = true, WasSent = true };
        var began = new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", "")) { Migration = ours };
        var c = FourHosts().And(began);
        Assert.Equal([A, B], Searches.AfterMigration(c.State, Mail).Hosts);
        c = FourHosts().And(new VmSearchBegan(Mail, AfterMaintenance: true), new VmSearched(Mail, C, I(1), 0), began);
        c.Enter([.. MigrationEnd.Record(c.State, Mail, "done").Events]).And(new VmSearched(Mail, A, I(1), 0));
        c.Sees(Mail, VmCondition.Absent).Settle();
        Assert.Null(c.State.OperationOf(Mail));
        Assert.Equal([D], c.State.Vm(Mail).Search!.Hosts);
    }

    [Fact]
    public void A_failover_first_asks_the_hosts_that_could_have_received_the_vm()
    {
        var c = FourHosts(Defined("libvirt")).And([.. new[] { A, B, C, D }.Select(host => new HostReported(host, I(1), []))]);
        c.And(Asks(A, B, 20), Fenced(A, 20)).Sees(A, Verdict.PoweredOff).Sees(D, Verdict.Silent, 600).Decides()
            .ThenRecords<VmSearchBegan>(search => search.Vm == Mail && search.Hosts.SetEquals([B, C]));
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned);
        // The other VMs of that host are searched for too. They are waited for, but only for a moment.
        Assert.DoesNotContain(c.And(new VmSearched(Mail, C, I(1), 0)).Sees(Mail, VmCondition.Absent).Settle(), e => e is VmAssigned);
        Assert.Contains(c.Later(0.6).Settle(), e => e is VmAssigned { Vm: var vm } && vm == Mail);
    }
}
