using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A host counts from its first join until its removal.</summary>
public sealed class MembershipRuleTests
{
    private static readonly MemberName C = new("twilight");

    private static void AddThird(World.Site.Builder site) => site.Hosts[C] = site.Hosts[B];

    private static Case WithThirdConfigured(string driver)
    {
        var c = SiteOf(driver);
        c.After(FileWith(c, Defined(driver) + AddThird)).Sees(C, Verdict.Silent, power: Power.On, ever: false).Settle();
        return c;
    }

    private static Told RemovesB(Case c) => c.Commands(FileWith(c, Defined("libvirt") + (site => site.Remove(B))));

    [Fact]
    public void A_host_that_has_never_joined_does_not_prevent_a_fence() =>
        WithThirdConfigured("qemu").Sees(A, Verdict.PoweredOff).Decides().ThenRecords<FenceRequested>(r => r.Host == A);

    [Fact]
    public void A_vm_that_has_run_does_not_wait_for_a_search_by_a_host_that_never_joined() =>
        Assert.Contains(WithThirdConfigured("libvirt").And(Asks(A, B), Fenced(A)).Settle(), e => e is VmStarting);

    [Fact]
    public void A_new_vm_still_waits_for_a_host_that_never_joined()
    {
        var (c, wiki) = (WithThirdConfigured("libvirt"), new VmName("wiki"));
        c.After(FileWith(c, Defined("libvirt", (wiki, "[]")) + AddThird)).And(new HostReported(A, I(1), []), new HostReported(B, I(1), []));
        Assert.Equal(C, HostReports.Unlooked(c.State, wiki));
    }

    [Fact]
    public void A_host_that_never_joined_can_be_removed_again_while_a_new_vm_waits_for_its_fence()
    {
        var c = WithThirdConfigured("libvirt").And(Asks(C, B, life: 0));
        c.Commands(FileWith(c, Defined("libvirt"))).ThenRecords<ConfigurationApplied>();
    }

    [Fact]
    public void An_empty_host_can_be_removed_even_if_it_is_silent() =>
        RemovesB(SiteOf("libvirt").As(A).Sees(B, Verdict.Silent)).ThenRecords<ConfigurationApplied>();

    [Fact]
    public void A_host_that_may_have_a_process_cannot_be_removed()
    {
        var migration = new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", ""));
        Event[] reasons =
        [
            migration,
            migration with { Migration = new(B, I(1)) },
            new VmSearchBegan(Mail, AfterMaintenance: false),
            new VmStrayFound(Mail, B, I(1), RunOf(B), 7),
            new InventoryChanged(B, I(1), [], []) { Processes = [Mail] },
        ];
        Assert.All(reasons, reason => RemovesB(SiteOf("libvirt").And(reason).As(A)).ThenNothing("rainbowdash is missing from the file"));
    }

    [Fact]
    public void In_maintenance_only_a_host_that_is_heard_can_be_removed()
    {
        var c = SiteOf("libvirt").And(new MaintenanceBegan("ann", null)).As(A);
        RemovesB(c).ThenRecords<ConfigurationApplied>();
        RemovesB(c.Sees(B, Verdict.AgentSilent)).ThenNothing("has not said whether it runs");
    }

    [Fact]
    public void In_observe_mode_the_vms_of_a_lost_host_that_is_removed_wait_for_a_person()
    {
        var c = Observed.Site().And(Observed.Runs(B, Tickets)).As(A);
        RemovesB(c).ThenNothing("still has a process of tickets");
        RemovesB(c.And(new OutageBegan(B, Sec(9), "")).Sees(B, Verdict.Silent)).ThenRecords<VmLeftCluster>(e => e.Vm == Tickets);
    }

    [Fact]
    public void A_removed_host_decides_nothing_and_takes_no_command()
    {
        var c = SiteOf("libvirt").As(A);
        c.After(FileWith(c, Defined("libvirt") + (site => site.Remove(B)))).As(B).Sees(A, Verdict.PoweredOff);
        Assert.Single(c.Sees(Mail, VmCondition.Running).Decides().ThenNothing("rainbowdash is not in configuration 2").Findings.Refusals);
        c.Commands(new RequestStart(Mail, Backup)).ThenNothing("is not in configuration 2");
        c.Commands(FileWith(c, Defined("libvirt"))).ThenNothing("is not in configuration 2");
    }
}
