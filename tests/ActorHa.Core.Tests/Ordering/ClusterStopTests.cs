using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary><c>actorha cluster stop</c>, beside the stories in <c>cluster/</c>.</summary>
public sealed class ClusterStopTests
{
    private static readonly StopCluster Stop = new("ann");

    [Fact]
    public void Every_member_of_a_UPS_can_order_a_cluster_stop_and_only_a_hold_is_recorded_again()
    {
        var c = TheSite().After(Stop);
        c.Commands(Stop).ThenNothing("stopped already");
        c.Commands(Stop with { Hold = true }).ThenRecords<ClusterStopBegan>(e => e.IsHeld);
        c.After(Stop with { Hold = true }).Commands(Stop).ThenNothing("stopped already");
    }

    [Fact]
    public void A_cluster_stop_is_refused_in_maintenance() =>
        TheSite().And(new MaintenanceBegan("bob", null)).Commands(Stop).ThenNothing("maintenance, set by bob");

    [Fact]
    public void A_host_that_falls_silent_with_its_VMs_is_not_fenced()
    {
        TheSite().Sees(A, Verdict.PoweredOff, power: Power.Off).Decides().ThenRecords<FenceRequested>();
        TheSite().After(Stop).Sees(A, Verdict.PoweredOff, power: Power.Off).Decides().ThenNothing("has stopped the cluster", alarm: true);
    }

    [Fact]
    public void A_fence_that_was_under_way_frees_VMs_without_starting_them()
    {
        var c = TheSite().And(Asks(A, B)).AndMine(Switches(A, B));
        c.Sees(A, Reports(c.Index, FencerOutcome.Proven, proof: AProof)).After(Stop);
        c.Decides().ThenRecords<HostFenced>().ThenRecordsNo<VmAssigned>();
    }

    [Fact]
    public void A_guest_that_the_hypervisor_shuts_down_meanwhile_starts_again_later()
    {
        var c = SiteOf("proxmox").After(Stop).As(A).Sees(Mail, VmCondition.Ended, 1);
        c.Sees(Mail, seen => seen with { EndedBy = new(OperationKind.Stop, "root@pam", "task") }).Settle();
        Assert.True(c.State.Vm(Mail).Wanted);
    }

    [Fact]
    public void A_stop_that_comes_back_with_a_restored_journal_is_not_in_force() =>
        Assert.False(TheSite().After(Stop).With(s => s with { Restored = s.Index + 1 }).State.IsStopped);

    [Theory]
    [InlineData(7200)]
    [InlineData(null)]
    public void A_second_stop_replaces_the_time_limit(int? seconds)
    {
        var c = Case.TheSite().After(new StopCluster("ups") { For = Sec(300) });
        c.After(new StopCluster("ann") { For = seconds is { } limit ? Sec(limit) : null });
        c.Later(301).Decides().ThenRecordsNo<ClusterStopEnded>();
    }

    [Fact]
    public void A_second_stop_sets_no_limit_to_one_that_is_held_without_any() =>
        Case.TheSite().After(new StopCluster("ann") { Hold = true }).Commands(new StopCluster("ups") { For = Sec(300) })
            .ThenNothing("already");
}
