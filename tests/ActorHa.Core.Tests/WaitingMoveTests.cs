using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A move that was ordered is held against the same obstacles as the command, until the guest has left.</summary>
public sealed class WaitingMoveTests
{
    private static Case Ordered(MoveMode mode = MoveMode.Offline) =>
        SiteOf("libvirt").After(new MoveVm(Mail, B, "ann") { Mode = mode }).As(A);

    [Theory]
    [InlineData(MoveMode.Offline)]
    [InlineData(MoveMode.Live)]
    public void It_is_dropped_when_its_target_goes_into_standby(MoveMode mode)
    {
        var events = Ordered(mode).And(new StandbyBegan(B, "bob")).Settle();
        Assert.Contains(events, e => e is VmMoveDropped or VmMoveFailed);
        Assert.DoesNotContain(events, e => e is VmStopping);
    }
}
