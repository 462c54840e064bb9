using System.Collections.Immutable;
using ActorHa.Agent.Api;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Observing;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Api;

/// <summary>The status, the forecast and <c>protect</c> agree about a host that has only a watchdog.</summary>
public sealed class WatchdogAloneTests
{
    private const string Config = """
        cluster {
          name = pony, witnesses = [ w ], timers.suspect-after = 2s
          hosts.a { memory = 8G, fencing = [], watchdog { timeout = 10s, feed-for = 6s } }
          hosts.b { memory = 8G, fencing = [], watchdog { timeout = 10s, feed-for = 6s } }
          vms.mail { memory = 1G, definition = [ "-drive", "file=/srv/mail.img" ] }
        }
        """;

    private static readonly MemberName A = new("a"), B = new("b");
    private static readonly Incarnation First = new(1);
    private static readonly View AtB = new() { Self = B, Run = new("run"), Quorate = true };

    [Theory]
    [InlineData(false, 38.0)]
    [InlineData(true, 68.3)]
    public void A_watchdog_alone_counts_as_protection_once_it_is_drilled(bool isDrilled, double seconds)
    {
        var timer = new DrilledTimer("/dev/watchdog0", "iTCO_wdt", TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(20), []);
        var s = Observing().With(A, h => h with { WatchdogDrilled = isDrilled ? new(timer, TimeSpan.FromSeconds(19.5), 1) : null });
        var watchdog = WatchdogStatusMapper.Of(s, A, _ => null)!;
        Assert.Equal((isDrilled, seconds), (WatchdogStatusMapper.Alone(s, AtB, A, watchdog).Ready, watchdog.FailoverSeconds));
        var missing = ProtectReadinessMapper.Of(s, AtB, 3, new(true, "", [], [])).Missing;
        Assert.Equal(!isDrilled, missing.Any(line => line.Contains("drill a --watchdog", StringComparison.Ordinal)));
        var forecast = ForecastMapper.Of(s, AtB, new([A, B, new("w")]), new(s.Config, [])).Hosts[0];
        if (!isDrilled)
        {
            Assert.StartsWith("a cannot be fenced: its watchdog counts only after a drill", forecast.Obstacle);
            return;
        }

        Assert.Equal((null, null), (forecast.Obstacle, forecast.Caveat));
        Assert.InRange(forecast.Vms[0].Seconds!.Value, seconds, seconds + 5);
        Assert.EndsWith("s for the watchdog of a", forecast.Vms[0].Reason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Beside_a_BMC_a_drilled_watchdog_covers_a_pulled_cord(bool isDrilled)
    {
        const string mac = "00:15:17:00:00:01", bmc = """
            cluster.devices.bmc { driver = ipmi, user = fencer }
            cluster.hosts.a.fencing = [ { device = bmc, plug = "192.0.2.21" } ]
            """;
        var timer = new DrilledTimer("/dev/watchdog0", "wdat_wdt", TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(10), [mac]);
        var s = Observing($"{Config}\n{bmc}")
            .With(A, h => h with { Macs = [mac], Hardware = AtB.Hardware })
            .With(A, h => h with { WatchdogDrilled = isDrilled ? new(timer, TimeSpan.FromSeconds(9.5), 1) : null });
        s = s.Evolve([new FencingArmed(A, Arming.Fingerprint(s, A), "")], 2);

        var forecast = ForecastMapper.Of(s, AtB, new([A, B, new("w")]), new(s.Config, [])).Hosts[0];

        Assert.Null(forecast.Obstacle);
        Assert.Equal((isDrilled, isDrilled), (forecast.Caveat is null, forecast.PulledCordSeconds > 0));
    }

    [Theory]
    [InlineData("{ device = pdu, plug = 1 }", true)]
    [InlineData("{ device = bmc, plug = \"192.0.2.21\" }, { device = pdu, plug = 1 }", false)]
    public void The_forecast_names_the_drill_of_an_outlet(string levels, bool isObstacle)
    {
        var s = Observing($$"""
            {{Config}}
            cluster.devices.bmc { driver = ipmi, user = fencer }
            cluster.devices.pdu { driver = fence-agent, agent = fence_raritan }
            cluster.hosts.a.fencing = [ {{levels}} ]
            """);
        s = s with { Config = s.Config with { Hosts = s.Config.Hosts.SetItem(A, s.Config.Hosts[A] with { Watchdog = null }) } };
        s = s.With(A, h => h with { Macs = ["00:15:17:00:00:01"], Hardware = AtB.Hardware });
        s = s.Evolve([new FencingArmed(A, Arming.Fingerprint(s, A), "")], 2);

        var forecast = ForecastMapper.Of(s, AtB, new([A, B, new("w")]), new(s.Config, [])).Hosts[0];

        Assert.Contains("only after a drill (actorha fence drill a)", isObstacle ? forecast.Obstacle : forecast.Caveat);
    }

    [Fact]
    public void The_forecast_names_the_needs_that_the_other_host_has_not_checked()
    {
        var timer = new DrilledTimer("/dev/watchdog0", "iTCO_wdt", TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(20), []);
        var s = Observing().With(A, h => h with { WatchdogDrilled = new(timer, TimeSpan.FromSeconds(19.5), 1) });
        var word = new OwnWordDto("0.9.0", 1, [], [], null, null, [])
        {
            UncheckedNeeds = new Dictionary<string, string> { ["mail"] = "an IOMMU" },
        };
        var facts = ForecastMapper.Facts(s, new(true, "", [new("b", "0.9.0", "", word)], []), [A, B, new("w")]);

        var mail = Assert.Single(ForecastMapper.Of(s, AtB, facts, new(s.Config, [])).Hosts[0].Vms);

        Assert.Equal(("b", "an IOMMU"), (mail.Target, mail.UncheckedNeeds));
        Assert.EndsWith("; not checked: an IOMMU", mail.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Protect_names_a_host_whose_watchdog_is_not_set_up()
    {
        var word = new OwnWordDto("0.3.0", 1, [], [], null, null, [])
        {
            Findings = [new("watchdog-setup", "a", true, "there is no /dev/watchdog0", "run actorha watchdog setup")],
        };
        var missing = ProtectReadinessMapper.Of(Observing(), AtB, 3, new(true, "", [new("a", "0.3.0", "", word)], [])).Missing;
        Assert.Contains("a could not arm its watchdog, because there is no /dev/watchdog0: run actorha watchdog setup", missing);
    }

    private static ClusterState Observing(string config = Config) => ClusterState.Empty.Evolve(
    [
        new ConfigurationApplied(1, "", "", ClusterConfigReader.Parse(config).Whole(), "test"),
        new HostJoined(A, First, new("a"), [], ""), new HostAdmitted(A, First),
        new HostJoined(B, First, new("b"), [], ""), new HostAdmitted(B, First),
        new ObservationBegan("test"), new VmsObserved(A, 1, [new("mail")], ImmutableSortedDictionary<VmName, bool>.Empty),
    ], 1);
}
