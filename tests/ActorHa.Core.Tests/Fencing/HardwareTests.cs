using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What Redfish and smart plugs need before they protect a host.</summary>
public sealed class HardwareTests
{
    private static readonly HostHardware Own = new("uuid-a", "serial", HasBattery: false);

    [Fact]
    public void Other_devices_need_no_description_of_the_hardware() =>
        Assert.Null(HardwareRules.Report(State("modular-server"), ViewOf(A), new()));

    [Fact]
    public void A_host_describes_its_hardware_once_and_another_machine_is_armed_again()
    {
        var s = State("redfish");
        Assert.Equal(new HardwareReported(A, Own), Assert.Single(HardwareRules.Report(s, ViewOf(A), new())!.Events));
        Assert.Contains("not described", Arming.WhyNot(Armed(s), A));
        s = Armed(With(s, new HardwareReported(A, Own)));
        Assert.Equal(("", null), (Arming.WhyNot(s, A), HardwareRules.Report(s, ViewOf(A), new())));
        Assert.Contains("not been verified", Arming.WhyNot(With(s, new HardwareReported(A, Own with { Uuid = "uuid-c" })), A));
    }

    [Fact]
    public void An_identifier_that_two_hosts_share_identifies_neither()
    {
        var s = With(State("redfish"), new HardwareReported(A, Own), new HardwareReported(B, Own with { Uuid = "uuid-b" }));
        Assert.Equal(Own with { Serial = "" }, HardwareRules.Distinguishing(s, A));
    }

    [Fact]
    public void A_smart_plug_never_protects_a_host_with_a_battery()
    {
        var s = Armed(With(State("shelly"), new HardwareReported(A, Own with { HasBattery = true })));
        Assert.Contains("battery", Arming.WhyNot(With(s, new SmartPlugsDrilled(A, Arming.Fingerprint(s, A))), A));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_smart_plug_counts_only_after_it_has_itself_cut_the_power_in_a_drill(bool itFails)
    {
        var s = Armed(With(State("tasmota"), new HardwareReported(A, Own)));
        Assert.Equal("", Arming.WhyNot(s, A));
        Assert.Contains("only after a drill", Arming.WhyDisarmed(s, A, 1));
        s = With(s, [.. DrillRules.Begin(s, ViewOf(B), new DrillHost(A, "operator")).Events]);
        var request = s.Host(A).Request!;
        Assert.Equal((1, null), (request.Level, Arming.WhyDisarmed(s, A, 1)));
        if (itFails) s = With(s, new FenceLevelFailed(request.Number, A, 1, "power still flows"));
        s = With(s, new HostFenced(request.Number, A, I(1), new(Proof.Device, [])));
        s = With(s, [.. DrillRules.Step(s, ViewOf(B), new())?.Events ?? []]);
        Assert.Equal(itFails, Arming.WhyDisarmed(s, A, 1) is not null);
    }

    [Theory]
    [InlineData("tasmota", null)]
    [InlineData("redfish", 20.0)]
    public void A_meter_that_lags_is_no_reason_for_a_longer_settle(string driver, double? settle)
    {
        var s = State(driver);
        var host = s.Config.Hosts[A];
        s = s with { Config = s.Config with { Hosts = s.Config.Hosts.SetItem(A, host with { Fencing = host.Fencing.RemoveAt(0) }) } };
        Assert.Equal(settle, DrillRules.Advice(s, A, Sec(10), boot: TimeSpan.Zero).Settle?.TotalSeconds);
    }

    /// <summary>applejack has the chassis, and a device with this driver as its second level.</summary>
    private static ClusterState State(string driver)
    {
        var applied = Configures();
        var (config, host) = (applied.Config, applied.Config.Hosts[A]);
        config = config with
        {
            Devices = config.Devices.Add("second", config.Devices.Values.First() with { Driver = driver }),
            Hosts = config.Hosts.SetItem(A, host with { Fencing = host.Fencing.Add(new([new("second", "1")])) }),
        };
        return With(ClusterState.Empty, applied with { Config = config }, Joins(A), Admits(A), Joins(B), Admits(B));
    }

    private static ClusterState Armed(ClusterState s) => With(s, new FencingArmed(A, Arming.Fingerprint(s, A), ""));

    private static ClusterState With(ClusterState s, params Event[] events) => s.Evolve(events, s.Index + 1);

    private static View ViewOf(MemberName self) => new()
    {
        Self = self,
        Run = RunOf(self),
        Boot = BootOf(self),
        Quorate = true,
        Hardware = Own,
        Peers = System.Collections.Immutable.ImmutableSortedDictionary<MemberName, PeerView>.Empty
            .Add(self == A ? B : A, new() { Verdict = Verdict.Alive, Evidence = "" }),
    };
}
