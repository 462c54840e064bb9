using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What would not be recovered is known while it still runs.</summary>
public sealed class ForesightTests
{
    /// <summary>rainbowdash has 256 MiB: mail and lists fit, tickets does not.</summary>
    [Fact]
    public void A_vm_that_would_find_no_memory_elsewhere_is_reported_before_its_host_is_lost()
    {
        var site = TheSite();
        var waits = Assert.Single(Foresight.IfLost(site.State, site.View, A));
        Assert.Equal((Tickets, "waits for memory: needs 128 MiB, rainbowdash has 64"), (waits.Vm, waits.Reason));
        Assert.StartsWith("add memory", waits.Fix);
        Assert.Empty(Foresight.IfLost(site.State, site.View, B));
    }

    /// <summary>That no host is left is an alarm of its own.</summary>
    [Fact]
    public void Where_no_host_is_left_there_is_no_message_for_each_vm()
    {
        var site = TheSite().As(A).Sees(B, Verdict.Silent);
        Assert.Empty(Foresight.IfLost(site.State, site.View, A));
    }

    [Fact]
    public void A_vm_that_failed_on_each_other_host_has_nowhere_to_go()
    {
        var failed = TheSite()
            .And(new VmReleased(Mail, E(1), false)).Runs(Mail, B, 5)
            .And(new VmReleased(Mail, E(5), GaveUp: true)).Runs(Mail, A, 6);
        const string said = "mail runs on applejack, and has no host left to fail over to: it failed too often on rainbowdash";
        foreach (var member in new[] { A, B, W }) failed.As(member).Decides().ThenSays(said, alarm: true);
        failed.And(new VmSteady(Mail, E(6))).Decides().ThenSaysNo("no host left");
    }

    [Fact]
    public void Several_vms_that_fail_on_one_host_are_its_fault()
    {
        var site = TheSite();
        foreach (var (vm, epoch) in new[] { (Mail, 1), (Lists, 2) })
            site.And(new VmReleased(vm, E(epoch), GaveUp: true)).Runs(vm, B, epoch + 10);
        site.As(B).Decides().ThenSays("lists, mail failed one after the other on applejack: check what they share there", alarm: true);
        site.And(new VmSteady(Mail, E(11))).Decides().ThenSaysNo("one after the other");
    }
}
