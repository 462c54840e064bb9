using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>applejack runs all guests, and rainbowdash judges.</summary>
public sealed class DownGuestsTests
{
    [Fact]
    public void A_healthy_site_needs_nobody() => Assert.Empty(Down(Case.TheSite().As(B).Later(600)));

    [Theory]
    [InlineData(6, false)]
    [InlineData(11, true)]
    public void A_fence_without_a_proof_needs_a_person_once_a_slow_device_would_have_answered(int seconds, bool isDown) =>
        Assert.Equal(isDown, Down(Unproven(seconds)).Contains(Mail));

    [Fact]
    public void A_member_without_a_quorum_names_no_guest() => Assert.Empty(Down(Unproven(600).Sees(v => v with { Quorate = false })));

    [Theory]
    [InlineData(5, false)]
    [InlineData(11, true)]
    public void In_maintenance_a_lost_host_needs_a_person_but_a_short_silence_does_not(int seconds, bool isDown)
    {
        var c = Case.TheSite().And(new MaintenanceBegan("ann", null)).As(B).Sees(A, Verdict.Silent, heardAgo: seconds);
        Assert.Equal(isDown, Down(c).Contains(Mail));
    }

    [Theory]
    [InlineData(Power.Off, 11, true)]
    [InlineData(Power.On, 11, false)]
    [InlineData(Power.On, 121, true)]
    public void A_guest_that_cannot_fail_over_waits_two_minutes_only_for_a_host_that_is_booting(Power power, int seconds, bool isDown)
    {
        var c = Case.TheSite().And(Asks(A, B), Fenced(A)).As(B).Sees(A, Verdict.Silent, power: power);
        c.Settle();
        c.Later(seconds).Settle();
        Assert.Equal(isDown, Down(c).Contains(MonitorVm));
        Assert.DoesNotContain(Mail, Down(c));
    }

    private static Case Unproven(int seconds) =>
        Case.TheSite().As(B).AndMine(Asks(A, B), Switches(A, B)).Later(seconds).Sees(A, Verdict.Silent, heardAgo: seconds + 10);

    private static List<VmName> Down(Case c) => [.. DownGuests.NeedingAPerson(c.State, c.View).Select(guest => guest.Vm)];
}
