using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A level that reports "off" for a running host is disarmed, and a good one is not.</summary>
public sealed class FalseOffTests
{
    private const string Plugs = "plugs";

    private readonly HostFencer _fencer = new(At(0), () => Plugs);
    private readonly List<FalseOff> _findings = [];
    private Instant _now = At(100);

    public FalseOffTests()
    {
        Receive(new FenceTarget(I(1), Levels: 2, new Timers(), AgentLost: false));
        Echo();
    }

    [Fact]
    public void Two_readings_that_the_same_boot_refutes_are_a_finding()
    {
        RefutedCheck(Power.Off);
        Assert.Empty(_findings);
        RefutedCheck(Power.Off);
        Assert.Equal((1, Plugs), (Assert.Single(_findings).Level, _findings[0].Fingerprint));
    }

    [Fact]
    public void Single_wrong_readings_do_not_add_up()
    {
        foreach (var power in (Power[])[Power.Off, Power.On, Power.Off, Power.On, Power.Off]) RefutedCheck(power);
        Assert.Empty(_findings);
    }

    [Fact]
    public void A_real_power_loss_is_no_finding_when_the_next_boot_echoes()
    {
        foreach (var boot in (ulong[])[2, 3, 4])
        {
            Check(Power.Off, after: 30);
            Check(Power.Off, after: 30);
            Echo(boot);
        }
        Assert.Empty(_findings);
    }

    [Fact]
    public void A_heartbeat_that_was_on_its_way_refutes_nothing()
    {
        foreach (var _ in Enumerable.Range(0, 3))
        {
            Check(Power.Off, after: 30);
            Receive(new TargetSeen(Hears(Verdict.Alive, _now + Sec(1), hearsUs: _now) with { Boot = 1 }));
        }
        Assert.Empty(_findings);
    }

    [Fact]
    public void A_host_that_outlives_its_outlet_for_a_moment_is_no_finding()
    {
        foreach (var _ in Enumerable.Range(0, 10))
        {
            Check(Power.Off, after: 0.1);
            Echo();
        }
        Assert.Empty(_findings);
    }

    [Fact]
    public void A_finding_disarms_the_level_but_does_not_overrule_a_later_drill()
    {
        var c = Case.TheSite().Later(1);
        var finding = new FalseOff(0, Arming.Fingerprint(c.State, A), c.View.Now);
        c.Sees(v => v with { FalseOffs = v.FalseOffs.Add(A, finding) });
        c.Decides().ThenRecords<FenceLevelDrilled>(drilled => drilled is { HasCut: false } && drilled.Host == A);

        c.Later(1).And(Asks(A, B), Switches(A, B), new HostFenced(E(5), A, I(1), new(Proof.Device, [])));
        Assert.Null(FalseOffRules.Disarm(c.State, c.View, new()));
    }

    private void RefutedCheck(Power power)
    {
        Check(power, after: 30);
        Echo();
    }

    private void Check(Power secondLevel, double after)
    {
        _now += Sec(after);
        var readings = ImmutableSortedDictionary<int, Power>.Empty.Add(0, Power.On).Add(1, secondLevel);
        Receive(new ProtectionChecked(new(true, false, Plugs, "", _now) { Readings = readings }));
    }

    private void Echo(ulong boot = 1)
    {
        _now += Sec(0.1);
        Receive(new TargetSeen(Hears(Verdict.Alive, _now, hearsUs: _now) with { Boot = boot }));
    }

    private void Receive(FenceMessage message) =>
        _findings.AddRange(_fencer.Receive(message, _now).OfType<ReportFalseOff>().Select(report => report.Finding));
}
