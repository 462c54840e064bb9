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

    [Fact]
    public void A_guest_is_not_shut_down_for_a_target_that_is_being_shut_down() =>
        Ordered().And(new HostLeaving(B, I(1))).Decides().ThenBecause("mail stays on applejack: rainbowdash is being shut down");

    [Fact]
    public void A_guest_is_not_shut_down_for_a_target_that_has_filled_up()
    {
        var c = Ordered().And(new VmReleased(Lists, E(2), false), new VmReleased(Tickets, E(3), false));
        c.Runs(Lists, B, 5).Runs(Tickets, B, 6).As(A).Decides().ThenRecords<VmMoveDropped>().ThenBecause("mail needs 96 MiB");
    }
}
