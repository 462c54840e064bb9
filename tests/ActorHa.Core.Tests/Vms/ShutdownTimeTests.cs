using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary><c>stop-grace</c> follows the hypervisor, unless the file sets it.</summary>
public sealed class ShutdownTimeTests
{
    [Theory]
    [InlineData(true, 400)]
    [InlineData(false, 30)]
    public void A_time_that_is_set_later_in_the_hypervisor_is_what_a_stop_gets(bool isTold, int seconds)
    {
        var c = Told(isTold).As(A).Sees(new VmDescription(Mail, 0, null, "") { ShutdownTime = Sec(400) });
        c.Settle();
        Assert.Equal(Sec(seconds), c.State.StopGraceOf(Mail));
    }

    [Fact]
    public void A_removed_vm_keeps_the_time_that_its_hypervisor_gave_it()
    {
        var c = Told(isTold: true).And(new VmShutdownTimeDescribed(Mail, Sec(400)));
        c.After(FileWith(c, site => site.Vms.Remove(Mail)));
        Assert.Equal(Sec(400), c.State.StopGraceOf(Mail));
    }

    private static Case Told(bool isTold)
    {
        var c = TheSite();
        return c.After(FileWith(c, site => site.Vms[Mail] = site.Vms[Mail] with { StopGraceIsTold = isTold }));
    }
}
