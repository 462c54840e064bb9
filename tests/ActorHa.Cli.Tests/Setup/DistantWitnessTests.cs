using System.Net;
using ActorHa.Cli.Setup;
using ActorHa.Core;
using ActorHa.Setup.Checks;

namespace ActorHa.Cli.Tests.Setup;

public sealed class DistantWitnessTests : IDisposable
{
    private static readonly LocalNetwork Lan = TestMachine.Network("a");

    private static readonly InitOptions Options = new()
    {
        Hosts = ["a=192.0.2.11", "b=192.0.2.12"],
        Witness = "198.51.100.9",
        Fence = "modular-server",
        FenceAddress = "192.0.2.2",
        Plugs = ["a=1", "b=2"],
        Notify = "none",
    };

    private readonly TestMachine _machine = new();

    public void Dispose() => _machine.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    [InlineData(98)]
    public void The_default_timers_fit_every_allowed_round_trip(int roundTripMs)
    {
        var config = Plan(Lan with { RoundTripTo = _ => TimeSpan.FromMilliseconds(roundTripMs) }, Options).Config;
        Assert.Empty(Findings(config, roundTripMs + 2));
    }

    [Fact]
    public void Doctor_gives_the_timers_for_a_witness_that_has_moved_away()
    {
        var finding = Assert.Single(Findings(Plan(Lan, Options).Config with { Timers = new() }, 80));
        Assert.EndsWith("actorha config set timers.suspect-after=2600ms timers.challenge=1s", finding.Fix);
    }

    [Fact]
    public void Beyond_the_limit_init_and_doctor_say_so()
    {
        var plan = Plan(Lan with { RoundTripTo = _ => TimeSpan.FromMilliseconds(140) }, Options);
        Assert.Contains(plan.Notes, note => note.Contains("choose a nearer machine"));
        Assert.True(Findings(plan.Config, 140) is [{ Check: "witness-distance", IsSerious: true }]);
    }

    [Fact]
    public void A_host_keeps_its_LAN_address_if_a_tunnel_leads_to_the_witness()
    {
        var network = Lan with { InTunnels = [IPAddress.Parse("198.51.100.1")] };
        var plan = Plan(network, Options with { Hosts = [], WitnessFences = "no" }, typed: "b=192.0.2.12\n\n");
        Assert.Equal(TestMachine.Member("a", 11), plan.Members[0]);
        Assert.Contains(plan.Notes, note => note.Contains("ip route replace 198.51.100.9"));
    }

    private IReadOnlyList<Ports.Api.FindingDto> Findings(ClusterConfig config, int roundTripMs) =>
        MachineChecks.Run(new(_machine.Host, new("witness"), config)
        {
            RoundTrips = config.Hosts.Keys.ToDictionary(host => host, _ => TimeSpan.FromMilliseconds(roundTripMs)),
        });

    private InitPlan Plan(LocalNetwork network, InitOptions options, string? typed = null)
    {
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = new StringReader(typed ?? "") };
        return InitPlan.Make(_machine.Host, options, new InitAnswers(terminal, asks: typed is not null) { Network = network });
    }
}
