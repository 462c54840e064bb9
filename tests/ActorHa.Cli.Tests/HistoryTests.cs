using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary>Questions to the history, as people put them.</summary>
public sealed class HistoryTests
{
    private static readonly TimeZoneInfo Summer = TimeZoneInfo.CreateCustomTimeZone("summer", TimeSpan.FromHours(2), "summer", "summer");

    /// <summary>It is 14:00 on 2 January 2026 where the clock is two hours ahead.</summary>
    [Theory]
    [InlineData("--since", "2026-01-01", "2025-12-31T22:00:00.000Z")]
    [InlineData("--until", "2026-01-01", "2026-01-01T22:00:00.000Z")]
    [InlineData("--since", "2026-01-01 14:00", "2026-01-01T12:00:00.000Z")]
    [InlineData("--until", "2026-01-01T14:00:30", "2026-01-01T12:00:30.000Z")]
    [InlineData("--since", "2026-01-01 14:00:00Z", "2026-01-01T14:00:00.000Z")]
    [InlineData("--since", "2026-01-01T14:00+01:00", "2026-01-01T13:00:00.000Z")]
    [InlineData("--since", "9:30", "2026-01-02T07:30:00.000Z")]
    [InlineData("--since", "yesterday", "2025-12-31T22:00:00.000Z")]
    [InlineData("--until", "yesterday", "2026-01-01T22:00:00.000Z")]
    [InlineData("--since", "2h", "2026-01-02T10:00:00.000Z")]
    [InlineData("--since", "-15m", "2026-01-02T11:45:00.000Z")]
    [InlineData("--since", "3 days ago", "2025-12-30T12:00:00.000Z")]
    public async Task Time_arguments_are_read_in_the_local_time_zone(string option, string typed, string asked)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /history"] = Samples.History with { Chosen = true };
        var (code, _, error) = await new Run { Zone = Summer }.Of(["history", $"{option}={typed}", "--socket", agent.Socket]);
        Assert.Equal((ExitCodes.Ok, ""), (code, error));
        Assert.Equal($"GET /history?limit=20&{option[2..]}={Uri.EscapeDataString(asked)}", agent.Heard.Single().Request);
    }

    [Theory]
    [InlineData("tomorrow")]
    [InlineData("2026-02-30")]
    [InlineData("01.02.2026")]
    [InlineData("2")]
    [InlineData("")]
    public async Task An_invalid_time_argument_is_refused_with_the_expected_forms(string typed)
    {
        var (code, _, error) = await new Run().Of(["history", "--since", typed]);
        Assert.Equal(ExitCodes.Bad, code);
        Assert.StartsWith($"actorha: --since: found {typed}, expected a date (2026-01-31), a time", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_filters_are_passed_to_the_agent()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /history"] = new HistoryDto([], 9, 9, Chosen: true);
        var (code, text, error) = await Run.Plain(agent, "history", "--vm", "mail", "--host", "a&b", "--kind", "fence", "--limit", "7");
        Assert.Equal((ExitCodes.Ok, "", "actorha: no matching entries\n"), (code, text, error));
        Assert.Equal("GET /history?limit=7&vm=mail&host=a%26b&kind=fence", agent.Heard.Single().Request);
    }

    [Fact]
    public async Task Limit_all_reads_every_page_from_the_beginning()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /history"] = (Func<HttpContext, Task>)(context =>
        {
            var more = agent.Heard.Count < 3;
            var entry = Samples.History.Entries[0] with { Index = agent.Heard.Count, Lost = !more };
            var page = new HistoryDto([entry], 3, agent.Heard.Count * 10, more, more ? null : "entries 4 to 5 are not copied yet");
            return context.Response.WriteAsJsonAsync(page, ApiContract.Json);
        });
        var (code, text, error) = await Run.Plain(agent, "history", "--limit", "all");
        Assert.Equal((ExitCodes.Ok, "actorha: entries 4 to 5 are not copied yet\n"), (code, error));
        Assert.Equal(
            ["GET /history?behind=0&limit=1000", "GET /history?behind=10&limit=1000", "GET /history?behind=20&limit=1000"],
            agent.Heard.Select(h => h.Request));
        Assert.Equal(["#1", "#2", "#3"], text.Split('\n').Where(l => l.StartsWith('#')).Select(l => l[..2]));
        Assert.Contains("(lost: the journal was restored from a backup)", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_filtered_history_says_when_there_are_more_entries()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /history"] = Samples.History with { Chosen = true, More = true };
        var chosen = await Run.Plain(agent, "history", "--vm", "mail", "--limit", "2");
        Assert.Equal("actorha: these are the newest 2, there are more (--limit all)\n", chosen.Error);
        Assert.Equal("", (await Run.Plain(agent, "history", "--limit", "2")).Error);
    }

    [Fact]
    public async Task Following_goes_on_where_the_agent_says()
    {
        await using var agent = await FakeAgent.StartAsync();
        using var interrupt = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        agent.Answers["GET /history"] = (Func<HttpContext, Task>)(async context =>
        {
            if (agent.Heard.Count == 3) await interrupt.CancelAsync();
            else await context.Response.WriteAsJsonAsync(new HistoryDto([], 9, agent.Heard.Count * 100, Chosen: true), ApiContract.Json);
        });
        await new Run().Of(["history", "--follow", "--vm", "mail", "--socket", agent.Socket], interrupt.Token);
        Assert.Equal(
            ["GET /history?limit=20&vm=mail", "GET /history?behind=100&limit=1000&vm=mail", "GET /history?behind=200&limit=1000&vm=mail"],
            agent.Heard.Select(h => h.Request));
    }
}
