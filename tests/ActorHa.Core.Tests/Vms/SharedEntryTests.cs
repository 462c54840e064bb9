using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>VMs that are ready together share an entry, and no start gets past an obstacle that way.</summary>
public sealed class SharedEntryTests
{
    /// <summary>Mail and lists were assigned to rainbowdash, and wait for their starts.</summary>
    private static Case Assigned(int startsAtOnce) => TheSite(site => site.Policies = site.Policies with { StartsAtOnce = startsAtOnce })
        .And(new VmReleased(Mail, E(1), false), new VmReleased(Lists, E(2), false))
        .AndMine(new VmAssigned(Mail, B, I(1), E(5)), new VmAssigned(Lists, B, I(1), E(6)));

    /// <summary>Mail has had the only turn, and its process has just appeared.</summary>
    private static Case MailRuns() =>
        Assigned(startsAtOnce: 1).AndMine(new VmStarting(Mail, E(5), I(1), RunOf(B))).Sees(Mail, VmCondition.Running, 5);

    private static IEnumerable<VmName> Started(Case c) => c.Decides().Findings.Next!.Events.OfType<VmStarting>().Select(start => start.Vm);

    [Fact]
    public void Starts_share_an_entry_up_to_starts_at_once()
    {
        Assert.Equal([Mail, Lists], Started(Assigned(startsAtOnce: 2)));
        Assert.Equal([Mail], Started(Assigned(startsAtOnce: 1)));
    }

    [Fact]
    public void Vms_that_run_share_an_entry() => Assigned(startsAtOnce: 2)
        .AndMine(new VmStarting(Mail, E(5), I(1), RunOf(B)), new VmStarting(Lists, E(6), I(1), RunOf(B)))
        .Sees(Mail, VmCondition.Running, 5).Sees(Lists, VmCondition.Running, 6)
        .Decides().ThenRecords<VmActive>(active => active.Vm == Mail).ThenRecords<VmActive>(active => active.Vm == Lists);

    [Fact]
    public void A_start_that_has_ended_shares_its_entry_with_the_next() =>
        MailRuns().Decides().ThenRecords<VmActive>(active => active.Vm == Mail).ThenRecords<VmStarting>(start => start.Vm == Lists);

    [Fact]
    public void That_entry_starts_nothing_under_maintenance() =>
        MailRuns().And(new MaintenanceBegan("operator", null)).Decides().ThenRecords<VmActive>().ThenRecordsNo<VmStarting>();

    [Fact]
    public void That_entry_starts_nothing_with_a_fence_pending() =>
        MailRuns().And(Asks(B, A, person: "operator")).Decides().ThenRecords<VmActive>().ThenRecordsNo<VmStarting>();

    [Fact]
    public void That_entry_has_no_start_that_another_entry_would_have_preceded()
    {
        var c = MailRuns().Sees(new VmDescription(Lists, 0, B, "") { LocalDisk = "its disk is on storage that is not shared" });
        var first = c.Decides().ThenRecords<VmActive>().ThenRecordsNo<VmStarting>().Findings.Next!;
        c.AndMine([.. first.Events]);
        Assert.Contains(c.Settle(), e => e is VmStarting);
    }
}
