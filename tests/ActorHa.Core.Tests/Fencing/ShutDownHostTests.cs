using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A host that was shut down may have to be proven off, as for the second vote of a Proxmox cluster.</summary>
public sealed class ShutDownHostTests
{
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Fencing_a_host_that_was_shut_down_does_not_count_towards_its_quarantine(bool wasShutDown, int fences)
    {
        var c = Case.TheSite();
        foreach (var vm in Presence.Vms(c.State, A)) c.And(new VmReleased(vm, c.State.Vm(vm).Epoch, false));
        if (wasShutDown) c.And(new HostLeaving(A, I(1)));
        c.And(Asks(A, B));
        Assert.Equal(fences, c.And(Fenced(A).Marked(c.State)).State.Host(A).Fences);
    }
}
