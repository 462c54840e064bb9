using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

public sealed class ForecastTests
{
    private static readonly ForecastDto Sample = new(false, 3,
    [
        new("applejack", null, null,
            [new("mail", "rainbowdash", 0.6, "", false), new("tickets", null, null, "waits for memory\u001b", false)]),
        new("rainbowdash", null, "its BMC is silent too", [new("lists", "applejack", 2, "", false), new("test", null, null, "", true)]),
    ]);

    [Fact]
    public async Task Forecast_lists_the_starts_in_order_and_exits_4_if_a_VM_would_stay_down()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /forecast"] = Sample;
        var (code, text, _) = await Run.Plain(agent, "forecast");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.DoesNotContain('\u001b', text);
        Assert.Equal(
            [
                "If applejack died now, 1 of 2 VMs would come back.",
                "    1. mail     runs on rainbowdash after 0.6 s",
                "     - tickets  stays down: waits for memory",
                "If rainbowdash died now, 1 of 2 VMs would come back, as configured.",
                "    1. lists  runs on applejack after 2.0 s",
                "     - test   stays down",
                "  Note: its BMC is silent too.",
                "Times go by the last 3 failovers. A guest's boot comes on top.",
            ],
            text.TrimEnd().Split('\n').Select(line => line.TrimEnd()));
    }

    [Fact]
    public async Task One_host_is_judged_alone_and_an_unknown_one_is_refused()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /forecast"] = Sample;
        var (code, text, _) = await Run.Plain(agent, "forecast", "rainbowdash", "--json");
        Assert.Equal(
            (ExitCodes.Ok, "rainbowdash"), (code, JsonSerializer.Deserialize<ForecastDto>(text, ApiContract.Json)!.Hosts.Single().Host));
        (code, _, text) = await Run.Plain(agent, "forecast", "witness");
        Assert.Equal((ExitCodes.Bad, "actorha: witness is not one of the running hosts: applejack, rainbowdash\n"), (code, text));
    }
}
