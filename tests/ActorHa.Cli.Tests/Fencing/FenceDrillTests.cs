using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

public sealed class FenceDrillTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private static HistoryEntryDto Entry(long index, string command, string because) => new(index, Noon, "witness", command, because, [], []);

    private static async Task<FakeAgent> DrillsAsync(string end, DrillResultDto result)
    {
        var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /fence/drill"] = new CommandResult(true, "twilight drills rainbowdash: it is switched off (e9)", 20);
        // An agent that restarts in between is waited for.
        var asked = 0;
        var other = Entry(22, "drill-ended", "drill of applejack: good: another") with { Drill = new("applejack", "good") };
        var last = Entry(23, "drill-ended", end) with { Drill = result };
        agent.Answers["GET /history"] = async (HttpContext context) =>
        {
            asked++;
            if (asked == 2) { context.Abort(); return; }
            await context.Response.WriteAsJsonAsync(asked == 1
                ? new HistoryDto([Entry(21, "prove", "rainbowdash is proven off")], 21)
                : new HistoryDto([other, last], 23), ApiContract.Json);
        };
        return agent;
    }

    [Fact]
    public async Task A_drill_prints_its_steps_until_it_has_ended()
    {
        await using var agent = await DrillsAsync("drill of rainbowdash: good: proven off after 0.50 s", new("rainbowdash", "good"));
        var (code, text, error) = await Run.Plain(agent, "fence", "drill", "rainbowdash", "--yes");
        Assert.Equal((ExitCodes.Ok, ""), (code, error));
        Assert.Equal(4, text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.Contains("s  rainbowdash is proven off", text, StringComparison.Ordinal);
        Assert.EndsWith("s  drill of rainbowdash: good: proven off after 0.50 s\n", text, StringComparison.Ordinal);
        Assert.Equal("{\"host\":\"rainbowdash\",\"operator\":\"twilight\"}", agent.Heard.First().Body);
        Assert.Contains(agent.Heard, h => h.Request == "GET /history?after=21&limit=1000");
    }

    [Fact]
    public async Task Force_reaches_the_agent()
    {
        await using var agent = await DrillsAsync("drill of rainbowdash: good: proven off after 0.50 s", new("rainbowdash", "good"));
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "fence", "drill", "rainbowdash", "--force", "--yes")).Code);
        Assert.Equal("{\"host\":\"rainbowdash\",\"operator\":\"twilight\",\"force\":true}", agent.Heard.First().Body);
    }

    [Theory]
    [InlineData("good", ExitCodes.Ok)]
    [InlineData("slow", ExitCodes.Ok)]
    [InlineData("failed", ExitCodes.Refused)]
    public async Task The_exit_code_follows_the_result_field_whatever_the_sentence_says(string grade, int code)
    {
        await using var agent = await DrillsAsync("the drill is over", new DrillResultDto("rainbowdash", grade));
        Assert.Equal(code, (await Run.Plain(agent, "fence", "drill", "rainbowdash", "--yes")).Code);
    }

    [Fact]
    public async Task A_watchdog_drill_never_reaches_the_path_that_cuts_the_power()
    {
        await using var agent = await DrillsAsync("the drill is over", new DrillResultDto("rainbowdash", "good"));
        agent.Answers["POST /fence/drill-watchdog"] = new CommandResult(true, "twilight drills the watchdog of rainbowdash", 20);
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "fence", "drill", "rainbowdash", "--watchdog", "--yes")).Code);
        Assert.DoesNotContain(agent.Heard, h => h.Request == "POST /fence/drill");
    }

    [Fact]
    public async Task The_protection_page_says_by_what_a_host_is_protected_and_how_long_a_failover_takes()
    {
        await using var agent = await FakeAgent.StartAsync();
        var protection = new ProtectionDto(true, "by its hardware watchdog alone (iTCO_wdt)", null)
        {
            Watchdog = new(true, "/dev/watchdog0", 68.3, null, "good, reset after 19.5 s"),
        };
        var members = Samples.Well.Members.Select(m => m with { Protection = protection });
        agent.Answers["GET /status"] = Samples.Well with { Members = [.. members] };
        var (code, text, _) = await Run.Plain(agent, "protection");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.All(["watchdog alone", "a failover by it takes 68 s", "reset after 19.5 s"], part => Assert.Contains(part, text));
        Assert.DoesNotContain("fence device", text);
    }

    [Fact]
    public async Task A_drill_that_is_refused_says_why_and_none_begins_unasked()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /fence/drill"] = new CommandResult(false, "rainbowdash owns mail");
        Assert.Equal((ExitCodes.Refused, "", "refused: rainbowdash owns mail\n"), await Run.Plain(agent, "fence", "drill", "rainbowdash", "--yes"));
        var (code, _, error) = await Run.Plain(agent, "fence", "drill", "rainbowdash");
        Assert.Equal((ExitCodes.Bad, "actorha: there is no terminal to ask for confirmation; use --yes\n"), (code, error));
        Assert.Single(agent.Heard);
    }
}
