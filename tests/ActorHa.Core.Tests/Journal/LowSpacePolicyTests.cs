using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>While the journal's store is nearly full the room that is left is for what keeps VMs running.</summary>
public sealed class LowSpacePolicyTests
{
    private const string Op = "operator";

    private static Case NearlyFull() => TheSite().Sees(v => v with { NearlyFull = "etcd's database on witness uses 83 % of its quota" });

    [Fact]
    public void A_command_that_can_wait_is_refused_with_the_reason()
    {
        const string why = "etcd's database on witness uses 83 % of its quota: "
            + "until there is room only fences, assignments, starts and stops are recorded";
        NearlyFull().Commands(new SetMaintenance(true, null, Op)).ThenNothing(why);
        NearlyFull().Commands(new SetStandby(A, true, Op)).ThenNothing(why);
        NearlyFull().Commands(new MoveVm(Mail, B, Op)).ThenNothing(why);
        NearlyFull().Commands(new ApplyConfig("text", "sha", NearlyFull().State.Config, null, Op)).ThenNothing(why);
    }

    [Fact]
    public void Fences_assignments_starts_and_stops_go_on_and_what_has_begun_may_end()
    {
        NearlyFull().Commands(new WantVm(Mail, false, Op)).ThenRecords<VmWanted>();
        NearlyFull().And(new MaintenanceBegan(Op, null)).Commands(new SetMaintenance(false, null, Op)).ThenRecords<MaintenanceEnded>();
        NearlyFull().Sees(A, Verdict.PoweredOff, 10, Power.Off).Decides().ThenRecords<FenceRequested>();
        NearlyFull().As(A).And(new VmReleased(Mail, E(1), false)).Sees(Mail, VmCondition.Absent).Decides().ThenRecords<VmAssigned>();
    }

    [Fact]
    public void A_full_journal_is_reported_as_such_and_not_as_a_missing_voter()
    {
        var full = TheSite().Sees(v => v with { Quorate = false, NotQuorateSince = v.Now, Full = true });
        full.Decides().ThenNothing(
            "not quorate: no fencing and no VM starts, running VMs keep running; "
            + "etcd is full and rejects writes: compact it, defragment it and disarm its alarm");
    }
}
