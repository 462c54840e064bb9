using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What a button of the dashboard says beforehand.</summary>
public sealed class OutlookTests
{
    [Fact]
    public void Standby_names_the_vms_that_would_leave_and_counts_the_memory_that_they_take()
    {
        var site = Case.TheSite().Released(Tickets);
        Assert.Equal(
            "; mail moves to rainbowdash; lists stays (no other host can take it); monitor stays (not marked for failover)",
            Of(site.WithMemory(B, site.State.Config.Vms[Mail].MemoryMb), new SetStandby(A, true, "ann")));
    }

    [Fact]
    public void A_start_names_the_host_or_what_the_vm_would_wait_for()
    {
        var site = Case.TheSite().And(new VmWanted(Mail, false, "ann")).Released(Mail);
        Assert.Equal("; mail starts on applejack", Of(site, new WantVm(Mail, true, "ann")));
        Assert.Contains("does not run: waits for memory", Of(site.WithMemory(A, 1).WithMemory(B, 1), new WantVm(Mail, true, "ann")));
    }

    private static string Of(Case c, Command command) => CommandConsequences.Of(c.State, c.View, CommandDecider.Decide(c.State, c.View, command));
}
