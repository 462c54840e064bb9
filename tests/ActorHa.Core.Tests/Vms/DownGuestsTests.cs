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

    [Theory]
    [InlineData(2, GuestCondition.Runs)]
    [InlineData(4, GuestCondition.ComingBack)]
    public void The_guests_of_a_host_that_is_silent_for_some_seconds_may_be_down(int seconds, GuestCondition condition)
    {
        var answer = Answer(Case.TheSite().As(B).Sees(A, Verdict.Looking, heardAgo: seconds), Mail);
        Assert.Equal((condition, answer.IsDown), (answer.Condition, answer.IsUncertain));
    }

    [Fact]
    public void A_guest_without_failover_is_down_with_its_host() =>
        Assert.Equal(A, Answer(Case.TheSite().As(B).Sees(A, Verdict.PoweredOff), MonitorVm).LostHost);

    [Fact]
    public void A_guest_that_an_operator_has_stopped_is_not_down() =>
        Assert.Equal(GuestCondition.Stopped, Answer(Unproven(600).And(new VmWanted(Mail, false, "ann")), Mail).Condition);

    [Theory]
    [InlineData(Verdict.PoweredOff, 5, GuestCondition.ComingBack)]
    [InlineData(Verdict.PoweredOff, 11, GuestCondition.NeedsPerson)]
    [InlineData(Verdict.Silent, 100, GuestCondition.ComingBack)]
    [InlineData(Verdict.Silent, 121, GuestCondition.NeedsPerson)]
    public void Without_a_majority_a_guest_needs_a_person_sooner_if_it_is_certain_to_be_down(
        Verdict verdict, int seconds, GuestCondition condition)
    {
        var c = Case.TheSite().As(B).Sees(A, verdict, heardAgo: seconds);
        c = c.Sees(v => v with { Quorate = false, NotQuorateSince = v.Now - TimeSpan.FromSeconds(seconds) });
        Assert.Equal((condition, verdict == Verdict.Silent), (Answer(c, Mail).Condition, Answer(c, Mail).IsUncertain));
    }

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

    private static List<VmName> Down(Case c) => [.. Answers(c).Where(guest => guest.NeedsPerson).Select(guest => guest.Vm)];

    private static GuestAnswer Answer(Case c, VmName vm) => Answers(c).Single(guest => guest.Vm == vm);

    private static IEnumerable<GuestAnswer> Answers(Case c) =>
        GuestAnswers.Of(c.State, c.View, ClusterDecider.Decide(c.State, c.View).Refusals);
}
