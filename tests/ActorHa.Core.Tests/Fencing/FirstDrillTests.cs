using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Which fence levels of applejack count only after a drill, and for how long that drill counts.</summary>
public sealed class FirstDrillTests
{
    private static readonly DeviceConfig Pdu = new("fence-agent", new Dictionary<string, string>
    {
        ["agent"] = "fence_raritan",
        ["option.ip"] = "192.0.2.41",
        ["patience"] = "20s",
        ["trust-off"] = "no",
    }.ToImmutableSortedDictionary(StringComparer.Ordinal));

    [Theory]
    [InlineData("modular-server", false)]
    [InlineData("redfish", false)]
    [InlineData("ipmi", false)]
    [InlineData("fence-agent", true)]
    [InlineData("shelly", true)]
    [InlineData("tasmota", true)]
    [InlineData("unknown", true)]
    public void A_level_needs_a_drill_unless_its_driver_identifies_the_host(string driver, bool needsDrill)
    {
        var s = Site(Pdu with { Driver = driver });
        Assert.Equal(needsDrill, FenceLevels.AwaitsDrill(s, A, 0));
        Assert.Equal(needsDrill ? $"its fence level 1 counts only after a drill (actorha fence drill {A})" : "", Arming.WhyNot(s, A));
    }

    [Fact]
    public void One_outlet_beside_a_chassis_makes_the_level_need_a_drill()
    {
        var chassis = Configures().Config.Hosts[A].Fencing[0].Plugs[0];
        Assert.True(FenceLevels.AwaitsDrill(Configured(Site(Pdu), Pdu, chassis), A, 0));
    }

    [Theory]
    [InlineData("patience", "30s", true)]
    [InlineData("trust-off", "yes", true)]
    [InlineData("option.ip", "192.0.2.42", false)]
    [InlineData("agent", "fence_netio", false)]
    public void A_drill_counts_until_the_plug_may_be_another(string option, string value, bool counts)
    {
        var s = Configured(Drilled(Site(Pdu), hasCut: true), Pdu with { Options = Pdu.Options.SetItem(option, value) });
        Assert.Equal(counts, Arming.WhyNot(s, A).Length == 0);
    }

    [Fact]
    public void A_failed_drill_counts_after_a_change_of_the_patience_too()
    {
        var slow = Pdu with { Options = Pdu.Options.SetItem("patience", "30s") };
        var s = Drilled(Configured(Drilled(Site(Pdu), hasCut: true), slow), hasCut: false);
        Assert.Contains("is disarmed", Arming.WhyNot(Configured(s, Pdu), A));
    }

    [Fact]
    public void A_drill_does_not_count_for_plugs_that_were_configured_before_it_ended()
    {
        var other = Pdu with { Options = Pdu.Options.SetItem("option.ip", "192.0.2.42") };
        var s = With(Configured(Drilled(Site(Pdu), hasCut: true), other), new DrillEnded(A, DrillGrade.Good, "", null));
        Assert.True(FenceLevels.AwaitsDrill(s, A, 0));
    }

    [Fact]
    public void A_drill_that_names_no_level_counts_for_the_only_one() =>
        Assert.Equal("", Arming.WhyNot(With(Site(Pdu), new DrillEnded(A, DrillGrade.Good, "", null)), A));

    private static ClusterState Site(DeviceConfig device)
    {
        var hardware = new HardwareReported(A, new("uuid", "serial", HasBattery: false));
        return Configured(With(ClusterState.Empty, Configures(), Joins(A), Admits(A), hardware), device);
    }

    /// <summary>Makes this device the host's only level, and records that its check has passed.</summary>
    private static ClusterState Configured(ClusterState s, DeviceConfig device, params FencePlug[] others)
    {
        var host = s.Config.Hosts[A] with { Fencing = [new([new("pdu", "1"), .. others])] };
        var config = s.Config with { Devices = s.Config.Devices.SetItem("pdu", device), Hosts = s.Config.Hosts.SetItem(A, host) };
        s = s with { Config = config };
        return With(s, new FencingArmed(A, Arming.Fingerprint(s, A), ""));
    }

    private static ClusterState Drilled(ClusterState s, bool hasCut) => With(s, FenceLevels.Result(s, A, 0, hasCut));

    private static ClusterState With(ClusterState s, params Event[] events) => s.Evolve(events, s.Index + 1);
}
