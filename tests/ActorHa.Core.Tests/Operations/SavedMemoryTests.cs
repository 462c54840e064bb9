using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Where a hibernated guest starts while the host with its memory is down.</summary>
public sealed class SavedMemoryTests
{
    [Fact]
    public void A_domain_waits_for_the_host_that_has_its_memory_until_an_operator_gives_that_up()
    {
        var c = WantedWithoutItsHost("libvirt");
        Assert.DoesNotContain(c.Settle(), IsAssignment);
        Assert.Contains("waits for applejack, which alone has its saved memory", c.State.Vm(Mail).Waiting);

        Assert.Contains(c.After(new UseCopy(Mail, B, "ann")).Settle(), IsAssignment);
        Assert.Null(c.State.Vm(Mail).SavedOn);
    }

    [Fact]
    public void A_guest_whose_memory_is_with_its_disks_does_not_wait() =>
        Assert.Contains(WantedWithoutItsHost("proxmox").Settle(), IsAssignment);

    private static bool IsAssignment(Event e) => e is VmAssigned assigned && assigned.Vm == Mail;

    private static Case WantedWithoutItsHost(string driver) => SiteOf(driver, (Mail, "101"))
        .And(new VmWanted(Mail, false, "ann"), new VmHibernated(Mail, A), new VmReleased(Mail, E(1), false))
        .And(Asks(A, B), Switches(A, B), Fenced(A))
        .And(new VmWanted(Mail, true, "ann"));
}
