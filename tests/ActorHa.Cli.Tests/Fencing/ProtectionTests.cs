namespace ActorHa.Cli.Tests;

public sealed class ProtectionTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Each_host_is_shown_with_what_its_protection_rests_on()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well with
        {
            Members =
            [
                Samples.Well.Members[0] with { Protection = new(true, "its own MAC is in slot 1", 12_000, 12_000, 3, Noon.AddDays(-2), "good, 2025-12-31 12:00Z") },
                Samples.Well.Members[1] with { Protection = new(false, "ims does not answer", 4_000, 605_000) },
                Samples.Well.Members[2],
            ],
        };
        var (code, text, _) = await Run.Plain(agent, "protection");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Equal("""
            applejack can be fenced
              because       its own MAC is in slot 1
              checked       12s ago, last passed 12s ago, the device answers in 3 ms
              powered off   2d ago, proven
              drill         good, 2025-12-31 12:00Z
            rainbowdash CANNOT BE FENCED
              because       ims does not answer
              checked       4s ago, last passed 10m ago
              powered off   never, as far as this member knows: run a drill to test the fence device
              drill         none yet: actorha fence drill rainbowdash

            """.ReplaceLineEndings("\n"), text);
    }

    [Fact]
    public async Task Protection_exits_0_when_all_hosts_are_protected_and_can_print_json()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        var (code, text, _) = await Run.Plain(agent, "protection", "--json");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Equal(["applejack", "rainbowdash"], System.Text.Json.JsonElement.Parse(text).EnumerateObject().Select(p => p.Name));
    }

    [Fact]
    public async Task Protection_without_hosts_needs_attention()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well with { Members = [] };
        Assert.Equal((ExitCodes.NeedsAttention, "no hosts: no configuration is applied yet\n", ""), await Run.Plain(agent, "protection"));
    }
}
