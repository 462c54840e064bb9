using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What <c>restore</c> records of a power-off, and what the views say of the host afterwards.</summary>
public sealed class PowerCutTests
{
    private static readonly Proof ByDevice = new(Proof.Device, []);

    [Fact]
    public void A_later_level_that_reads_off_before_its_command_still_gets_that_command()
    {
        var bench = new ExecutorBench(levels: 2);
        bench.Hear(new FenceTarget(I(1), 2, new Timers(), AgentLost: false) { Recorded = Power.Unknown, IsFirstAttempt = true });
        bench.Reads(Power.Unknown).Hear(new FenceOrdered(ExecutorBench.Order())).Unanswered().Reads(Power.Unknown);
        bench.Hear(new FenceOrdered(ExecutorBench.Order(level: 1)));
        bench.Hear(new PowerRead(bench.Now, new(Power.Off, "pdu", ""), Level: 1));
        Assert.Contains(new SendPowerOff(1, 20), bench.Effects);
        Assert.Equal(Power.Off, bench.Reports.Last().Found);
    }

    [Fact]
    public void An_off_that_follows_another_members_command_is_no_finding()
    {
        var bench = new ExecutorBench();
        bench.Hear(new FenceTarget(I(1), 1, new Timers(), AgentLost: false) { Recorded = Power.Unknown, IsFirstAttempt = false });
        bench.Hear(new FenceOrdered(ExecutorBench.Order())).Off().Answered().Later(1).Off().Later(1).Off();
        Assert.Equal((FencerOutcome.Proven, Power.Unknown), (bench.Said[^1].Outcome, bench.Said[^1].Found));
    }

    [Theory]
    [InlineData(Power.On, "ActorHa powers applejack on again", null)]
    [InlineData(Power.Unknown, "ActorHa powers applejack on again", null)]
    [InlineData(Power.Off, "it was off before ActorHa fenced it", "actorha power on applejack")]
    public void The_views_say_whether_the_host_comes_back(Power found, string sentence, string? command)
    {
        var outlook = OutlookOf(Cut(found));
        Assert.Contains(sentence, outlook.Sentence, StringComparison.Ordinal);
        Assert.Equal(command, outlook.Command);
    }

    [Fact]
    public void Maintenance_holds_the_power_back_and_the_views_say_so()
    {
        var c = Cut(Power.On).And(new MaintenanceBegan("operator", null)).Later(60);
        Assert.DoesNotContain(c.Settle(), e => e is PowerOnOrdered);
        Assert.Contains("when maintenance ends", OutlookOf(c).Sentence, StringComparison.Ordinal);
        Assert.Contains(c.And(new MaintenanceEnded("operator")).Settle(), e => e is PowerOnOrdered);
    }

    [Fact]
    public void A_host_that_was_fenced_too_often_stays_off_and_the_views_name_the_release()
    {
        var c = Cut(Power.On).With(s => s.With(A, h => h with { Fences = s.Config.Policies.MaxFences })).Later(60);
        Assert.DoesNotContain(c.Settle(), e => e is PowerOnOrdered);
        Assert.Equal("actorha host release applejack", OutlookOf(c).Command);
    }

    [Fact]
    public void An_operator_who_takes_the_request_over_keeps_the_host_off()
    {
        var c = Site().And(Asks(A, B), Switches(A, B), new PowerFound(E(5), A, Power.On), new FenceReasonChanged(E(5), A, "operator"));
        c.And(new HostFenced(E(5), A, I(1), ByDevice)).Sees(A, Verdict.PoweredOff, power: Power.Off).Later(60);
        Assert.DoesNotContain(c.Settle(), e => e is PowerOnOrdered);
    }

    private static Case Site() => Case.TheSite(b => b.Policies = b.Policies with { PowerOnAfterFence = PowerOnPolicy.Restore });

    private static Case Cut(Power found) => Site()
        .And(Asks(A, B), Switches(A, B), new PowerFound(E(5), A, found), new HostFenced(E(5), A, I(1), ByDevice))
        .Sees(A, Verdict.PoweredOff, power: Power.Off);

    private static PowerOnOutlook OutlookOf(Case c) => PowerOnOutlook.Of(c.State, c.View, A);
}
