using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Unmanaged guests take memory, and what ran on a host starts there again.</summary>
public sealed class HostCapacityTests
{
    private static readonly HostGuest Large = new("libvirt", "large", "large") { IsRunning = true, MemoryMb = 100_000 };

    private static Case Crowded(bool isPreemptible = false) =>
        Case.TheSite(b => b.Vms[Mail] = b.Vms[Mail] with { Preemptible = isPreemptible })
            .And(new InventoryChanged(A, I(1), [Large], []), new InventoryChanged(B, I(1), [Large], []));

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Only_its_last_host_takes_a_vm_beside_large_unmanaged_guests(bool isPreemptible, bool returns)
    {
        var s = Crowded(isPreemptible).And(new VmReleased(Mail, E(1), false)).State;
        Assert.Equal((returns, false), (HostCapacity.HasRoom(s, A, Mail), HostCapacity.HasRoom(s, B, Mail)));
    }

    [Fact]
    public void The_last_host_does_not_take_a_vm_whose_memory_other_managed_vms_have()
    {
        var c = Case.TheSite(b => b.Hosts[A] = b.Hosts[A] with { MemoryMb = 256 }).And(new VmReleased(Mail, E(1), false));
        Assert.False(HostCapacity.HasRoom(c.State, A, Mail));
    }

    [Fact]
    public void The_guests_of_an_earlier_boot_take_no_memory() =>
        Assert.Equal(0, HostCapacity.MemoryUsed(Crowded().And(Joins(B, 2)).State, B));

    [Fact]
    public void The_vms_that_would_find_no_room_are_known_beforehand()
    {
        var c = Crowded();
        Assert.Equal([Lists, Mail, Tickets], Foresight.WithoutRoom(c.State, c.View, A).Order());
    }
}
