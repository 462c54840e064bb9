using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A VM that failed on every host is tried again: no fault that passes keeps it down for good.</summary>
public sealed class RetryRuleTests
{
    [Fact]
    public void A_vm_that_failed_everywhere_is_tried_again_after_a_pause_that_grows()
    {
        GivenUp().Later(14).Decides().ThenRecordsNo<VmTriedAgain>();
        GivenUp().Later(16).Decides().ThenRecords<VmTriedAgain>(e => e.Vm == Mail && e.Tries == 1);
        var third = GivenUp(tries: 2);
        third.Later(59).Decides().ThenRecordsNo<VmTriedAgain>();
        third.Later(2).Decides().ThenRecords<VmTriedAgain>(e => e.Tries == 3);
        GivenUp(tries: 60).Later(3601).Decides().ThenRecords<VmTriedAgain>();
    }

    /// <summary>Else it would wait for room on the other for good, beside a host that was mended long ago.</summary>
    [Fact]
    public void A_vm_that_failed_on_the_only_host_with_memory_is_tried_there_again()
    {
        static Case Failed(long size) => TheSite(b => b.Vms[Mail] = b.Vms[Mail] with { MemoryMb = size }).And(new VmReleased(Mail, E(1), true)).As(A);
        Failed(300).Later(14).Decides().ThenRecordsNo<VmTriedAgain>();
        Failed(300).Later(16).Decides().ThenRecords<VmTriedAgain>(e => e.Vm == Mail);
        Failed(100).Later(16).Decides().ThenRecordsNo<VmTriedAgain>();
    }

    /// <summary>The reason names the other host's free memory.</summary>
    [Fact]
    public void A_reason_that_keeps_changing_begins_no_pause_again()
    {
        var c = TheSite(b => b.Vms[Mail] = b.Vms[Mail] with { MemoryMb = 300 }).And(new VmReleased(Mail, E(1), true)).As(A);
        c.Settle();
        var recorded = new List<Event>();
        for (var i = 0; i < 3; i++) recorded.AddRange(c.Later(6).Runs(Lists, i % 2 == 0 ? B : A, 20 + i).As(A).Settle());
        Assert.Contains(recorded, e => e is VmWaiting w && w.Vm == Mail);
        Assert.Contains(recorded, e => e is VmTriedAgain t && t.Vm == Mail);
    }

    [Fact]
    public void A_retried_vm_is_placed_again_and_a_steady_run_resets_its_backoff()
    {
        var again = GivenUp().And(new VmTriedAgain(Mail, 1));
        again.Decides().ThenRecords<VmAssigned>(e => e.Vm == Mail);
        Assert.Equal(0, again.Runs(Mail, B, 9).And(new VmSteady(Mail, E(9))).State.Vm(Mail).Tries);
    }

    /// <summary>It failed on rainbowdash once, ran on applejack since, and applejack is lost.</summary>
    [Fact]
    public void An_old_failure_keeps_nobody_from_recovering_it()
    {
        var lost = TheSite().And(new VmReleased(Mail, E(1), false)).Runs(Mail, B, 6).And(new VmReleased(Mail, E(6), true)).Runs(Mail, A, 7)
            .Later(120).And(Asks(A, B), Switches(A, B), Fenced(A)).As(B).Sees(A, Verdict.PoweredOff);
        lost.Decides().ThenRecords<VmTriedAgain>(e => e.Vm == Mail);
    }

    /// <summary>Storage that is up a minute after the hosts: nobody waits for the end of a pause.</summary>
    [Fact]
    public void A_failed_vm_is_tried_at_once_when_its_missing_prerequisite_is_back()
    {
        static Case Looked(Case site, string missing)
        {
            var lacks = System.Collections.Immutable.ImmutableSortedDictionary<VmName, string>.Empty.Add(Mail, missing);
            return site.Sees(v => v with { Lacks = v.Lacks.Looked(lacks, v.Now) });
        }
        var late = Looked(GivenUp(tries: 9).Later(1), "/dev/mapper/mail");
        late.Decides().ThenRecordsNo<VmTriedAgain>().ThenSays("mail lacks on applejack: /dev/mapper/mail");
        Looked(late.Later(5), "").Decides()
            .ThenRecords<VmTriedAgain>(e => e.Vm == Mail)
            .ThenBecause("what was missing on applejack is available again");
        // It was there all the time, and the VM fails for another reason.
        Looked(Looked(GivenUp(tries: 9).Later(1), "").Later(5), "").Decides().ThenRecordsNo<VmTriedAgain>();
    }

    /// <summary>One of those that failed together runs again: their host is mended, and nobody sits out a pause of an hour.</summary>
    [Fact]
    public void A_vm_that_failed_with_others_is_tried_when_one_of_them_runs_again()
    {
        var both = GivenUp(tries: 9)
            .And(new VmReleased(Lists, E(2), true)).Runs(Lists, B, 7)
            .And(new VmReleased(Lists, E(7), true)).Later(30).As(A);
        both.Decides().ThenRecords<VmTriedAgain>(e => e.Vm == Lists);
        both.And(new VmTriedAgain(Lists, 1)).Runs(Lists, A, 8).As(A).Decides().ThenRecords<VmTriedAgain>(e => e.Vm == Mail)
            .ThenBecause("lists, which had failed there as well, runs again");
    }

    /// <summary>Steady elsewhere, it is told no more that it failed: a host that was mended since counts again.</summary>
    [Fact]
    public void A_failure_counts_against_a_host_only_for_a_while()
    {
        var moved = TheSite().And(new VmReleased(Mail, E(1), GaveUp: true)).Runs(Mail, B, 5).As(B);
        moved.Sees(Mail, VmCondition.Running, 5, sinceAgo: 599).Decides().ThenRecordsNo<VmSteady>();
        moved.Sees(Mail, VmCondition.Running, 5, sinceAgo: 601).Decides().ThenRecords<VmSteady>(e => e.Vm == Mail);
        Assert.Empty(moved.And(new VmSteady(Mail, E(5))).State.Vm(Mail).GaveUpOn);
    }

    [Fact]
    public void One_host_records_a_retry_and_only_if_it_could_start_a_vm()
    {
        GivenUp().As(B).Later(60).Decides().ThenRecordsNo<VmTriedAgain>();
        GivenUp().As(W).Later(60).Decides().ThenRecordsNo<VmTriedAgain>();
        GivenUp().Later(60).And(new MaintenanceBegan("operator", null)).Decides().ThenRecordsNo<VmTriedAgain>();
        GivenUp().Later(60).Sees(v => v with { Well = false }).Decides().ThenRecordsNo<VmTriedAgain>();
        GivenUp().Later(60).And(new VmWanted(Mail, false, "operator")).Decides().ThenRecordsNo<VmTriedAgain>();
    }

    /// <summary>mail failed on applejack, then on rainbowdash; applejack looks.</summary>
    private static Case GivenUp(int tries = 0)
    {
        var site = TheSite();
        if (tries > 0) site.And(new VmTriedAgain(Mail, tries));
        return site.And(new VmReleased(Mail, E(1), true)).Runs(Mail, B, 6).And(new VmReleased(Mail, E(6), true)).As(A);
    }
}
