using System.Net;
using ActorHa.Cli.Setup;

namespace ActorHa.Cli.Tests.Setup;

public sealed class InitCableTests : IDisposable
{
    private const string Question = "Address of b on a direct cable between the hosts, or none [none]: ";

    private static readonly InitOptions TwoHosts = new()
    {
        Hosts = ["a=192.0.2.11", "b=192.0.2.12"],
        Witness = "witness=192.0.2.13",
        Fence = "watchdog",
        Notify = "none",
    };

    private static readonly IPAddress OnCable = IPAddress.Parse("198.51.100.1");
    private static readonly LocalNetwork WithCable = TestMachine.Network("a");

    private readonly TestMachine _machine = new();
    private readonly StringWriter _asked = new();

    public void Dispose()
    {
        _machine.Dispose();
        _asked.Dispose();
    }

    [Fact]
    public void The_answer_makes_a_link_and_gives_the_watchdogs_the_short_times()
    {
        var plan = Make(TwoHosts, "198.51.100.2\n", WithCable);
        Assert.Equal(Question, _asked.ToString());
        Assert.Contains("""cluster.links.direct { a = "198.51.100.1", b = "198.51.100.2" }""", plan.Text);
        Assert.All(plan.Config.Hosts.Values, host => Assert.Null(host.Watchdog!.FeedFor));
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("None\n")]
    [InlineData(null)]
    public void Without_an_address_there_is_no_link(string? typed) => Assert.Empty(Make(TwoHosts, typed, WithCable).Config.Links);

    [Theory]
    [InlineData("198.51.100.1")]
    [InlineData("192.0.2.12")]
    [InlineData("203.0.113.2")]
    [InlineData("yes")]
    public void Any_other_answer_is_asked_again_with_the_networks(string wrong)
    {
        Assert.Single(Make(TwoHosts, $"{wrong}\n198.51.100.2\n", WithCable).Config.Links);
        Assert.Equal($"{Question}Expected the other host's address in 198.51.100.0/24, or none.\n{Question}", _asked.ToString());
    }

    [Fact]
    public void Of_several_networks_the_answer_chooses_one()
    {
        var network = WithCable with { Own = [.. WithCable.Own, (IPAddress.Parse("203.0.113.1"), 30)] };
        Assert.Contains("""{ a = "203.0.113.1", b = "203.0.113.2" }""", Make(TwoHosts, "203.0.113.2\n", network).Text);
    }

    [Theory]
    [InlineData("192.0.2.50", 24)]
    [InlineData("2001:db8::1", 64)]
    [InlineData("198.51.100.1", 32)]
    public void An_address_that_cannot_be_on_a_cable_brings_no_question(string address, int prefix) =>
        AssertNotAsked(TwoHosts, WithCable with { Own = [(IPAddress.Parse("192.0.2.11"), 24), (IPAddress.Parse(address), prefix)] });

    [Fact]
    public void A_tunnel_and_a_bridge_for_guests_are_no_cable()
    {
        AssertNotAsked(TwoHosts, WithCable with { InTunnels = [OnCable] });
        AssertNotAsked(TwoHosts, WithCable with { OnPrivateBridges = [OnCable] });
        Assert.All(["virbr0", "docker0", "podman1", "lxcbr0"], name => Assert.True(LocalNetwork.IsPrivateBridge(name)));
        Assert.False(LocalNetwork.IsPrivateBridge("vmbr1"));
    }

    [Fact]
    public void Only_one_of_two_hosts_is_asked()
    {
        AssertNotAsked(TwoHosts with { Hosts = [.. TwoHosts.Hosts, "c=192.0.2.13"], Witness = null }, WithCable);
        AssertNotAsked(TwoHosts with { Hosts = ["a=192.0.2.13", "b=192.0.2.12"], Witness = "witness=192.0.2.11" }, WithCable);
    }

    private void AssertNotAsked(InitOptions options, LocalNetwork network)
    {
        Assert.Empty(Make(options, "", network).Config.Links);
        Assert.Empty(_asked.ToString());
    }

    private InitPlan Make(InitOptions options, string? typed, LocalNetwork network)
    {
        var terminal = new Terminal { Out = _asked, Error = _asked, In = new StringReader(typed ?? "") };
        return InitPlan.Make(_machine.Host, options, new InitAnswers(terminal, asks: typed is not null) { Network = network });
    }
}
