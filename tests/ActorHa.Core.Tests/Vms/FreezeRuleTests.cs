using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Under the policy freeze VMs wait for a host that was shut down, and where a limit is set no longer than that.</summary>
public sealed class FreezeRuleTests
{
    [Fact]
    public void After_the_limit_frozen_vms_start_elsewhere()
    {
        Frozen(Sec(1800)).Later(1799).Decides().ThenRecordsNo<VmWanted>().ThenRecordsNoAssignment(Mail);
        var over = Frozen(Sec(1800)).Later(1801);
        over.Decides().ThenRecords<VmWanted>(w => w.Vm == Mail && w.Running).ThenBecause("waited for 30 min");
        over.AndMine([.. over.Decides().Findings.Next!.Events]).Decides().ThenRecords<VmAssigned>(a => a.Vm == Mail && a.Host == B);
    }

    [Fact]
    public void Without_a_limit_frozen_vms_wait_for_as_long_as_it_takes() =>
        Frozen(null).Later(1_000_000).Decides().ThenRecordsNo<VmWanted>();

    [Fact]
    public void A_host_that_could_not_take_frozen_vms_does_not_report_it()
    {
        Frozen(Sec(60)).As(W).Later(61).Decides().ThenRecordsNo<VmWanted>();
        Frozen(Sec(60)).Later(61).And(new MaintenanceBegan("operator", null)).Decides().ThenRecordsNo<VmWanted>();
        Frozen(Sec(60)).Later(61).Sees(v => v with { Well = false }).Decides().ThenRecordsNo<VmWanted>();
    }

    /// <summary>applejack is shut down and has given all up; rainbowdash looks.</summary>
    private static Case Frozen(TimeSpan? limit)
    {
        var site = TheSite(b => b.Policies = b.Policies with { Shutdown = ShutdownPolicy.Freeze, FreezeAtMost = limit })
            .And(new HostLeaving(A, I(1)));
        foreach (var (vm, epoch) in new[] { (Mail, 1), (Lists, 2), (Tickets, 3), (MonitorVm, 4) })
            site.And(new VmReleased(vm, E(epoch), false));
        site.As(B).Sees(A, Verdict.Silent, 30);
        site.Settle();
        return site;
    }
}
