using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Whether a host may have a process of a VM. A wrong "no" lets another VM start on its disks.</summary>
public sealed class PresenceTests
{
    private static readonly InventoryChanged ReportedOnB = new(B, I(1), [], []) { Processes = [Mail] };

    private static Case Released() => SiteOf("libvirt").Released(Mail);

    [Fact]
    public void A_vm_without_an_owner_may_still_be_somewhere_while_it_is_searched_for_or_outside()
    {
        Assert.False(Presence.IsAnywhere(Released().State, Mail));
        Assert.True(Presence.IsAnywhere(Released().And(new VmSearchBegan(Mail, false)).State, Mail));
        Assert.True(Presence.IsAnywhere(Released().And(new VmLeftCluster(Mail, "was migrated")).State, Mail));
    }

    [Fact]
    public void A_host_has_a_process_if_it_is_the_active_owner_or_has_reported_one()
    {
        var c = SiteOf("libvirt");
        Assert.Equal((true, false), (Presence.HasProcess(c.State, Mail, A), Presence.HasProcess(c.State, Mail, B)));
        Assert.True(Presence.HasProcess(c.And(ReportedOnB).State, Mail, B));
    }

    [Fact]
    public void A_vm_runs_elsewhere_also_if_it_runs_here_too()
    {
        var c = SiteOf("libvirt").As(A);
        Assert.False(VmProcesses.RunsElsewhere(c.State, c.View, Mail));
        Assert.True(VmProcesses.RunsElsewhere(c.And(ReportedOnB).State, c.View, Mail));
        Assert.True(VmProcesses.RunsElsewhere(c.As(B).State, c.View, Mail));
    }

    [Fact]
    public void In_observe_mode_the_report_of_a_silent_agent_does_not_count_even_if_the_vm_has_ended_here()
    {
        var runsOnB = new VmsObserved(B, 1, [Mail], ImmutableSortedDictionary<VmName, bool>.Empty);
        var c = SiteOf("libvirt").And(new ObservationBegan("root"), runsOnB).As(A);
        Assert.True(VmProcesses.RunsElsewhere(c.State, c.View, Mail));
        Assert.False(VmProcesses.RunsElsewhere(c.State, c.Sees(B, Verdict.AgentSilent).View, Mail));
    }

    [Fact]
    public void One_living_host_among_lost_ones_is_enough_to_search_for_a_vanished_vm()
    {
        var c = SiteOf("libvirt").As(A).WithThirdHost().Lost(Ruled.C).Sees(Ruled.C, Verdict.PoweredOff, power: Power.Off);
        Assert.IsType<VmSearchBegan>(Assert.Single(Searches.Begin(c.State, c.View, Mail)));
    }
}
