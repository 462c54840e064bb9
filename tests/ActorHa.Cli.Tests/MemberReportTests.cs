using System.Text.Json;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary>What each member says of itself, on the pages of any of them.</summary>
public sealed class MemberReportTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private static readonly SiteDto Site = new(true, "",
    [
        new("applejack", "0.2.0", "", new("0.2.0", 11_100_000, ["rainbowdash", "witness"],
            [new("rainbowdash", true, "blade 2 reads on", 12_000, 3)],
            new("3.4.23", false, 1.24, 8, 65_536), Noon.AddDays(400), ["mail", "lists"])),
        new("rainbowdash", "0.1.0", "version 0.1.0 has no word for others"),
        new("witness", "0.2.0", "", new("0.2.0", 80_000, ["applejack"],
            [new("rainbowdash", false, "ims does not answer", 4_000, null)], new("3.4.23", true, 140, 512, 65_536), Noon.AddDays(3), [])),
    ], [new("not-in-site", "rainbowdash lives and is not in the site's cluster for 70 s: TCP 192.0.2.12:7411 does not answer")]);

    [Fact]
    public async Task Status_lists_each_member_once_and_adds_what_is_unusual_in_its_report()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        agent.Answers["GET /site"] = Site;
        var (code, text, _) = await Run.Plain(agent, "status");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("""
            versions: applejack 0.2.0, rainbowdash 0.1.0, witness 0.2.0
            applejack reports a process of lists
            no response from rainbowdash: version 0.1.0 has no word for others
            witness does not hear rainbowdash
            the disk of witness needs 140 ms for a sync
            the certificate of witness expires in 3d
            """.ReplaceLineEndings("\n"), string.Join('\n', text.Split('\n').Select(l => l.TrimEnd())), StringComparison.Ordinal);
        Assert.Single(text.Split('\n'), line => line.StartsWith("MEMBER", StringComparison.Ordinal));
        Assert.Contains("ALARM not-in-site: rainbowdash lives", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_json_status_includes_the_member_reports()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        agent.Answers["GET /site"] = Site;
        var with = JsonElement.Parse((await Run.Plain(agent, "status", "--json")).Out);
        Assert.Equal("applejack", with.GetProperty("site").GetProperty("members")[0].GetProperty("name").GetString());
        agent.Answers.TryRemove("GET /site", out _);
        var without = JsonElement.Parse((await Run.Plain(agent, "status", "--json")).Out);
        foreach (var field in without.EnumerateObject().Where(f => f.Name != "site"))
            Assert.True(JsonElement.DeepEquals(field.Value, with.GetProperty(field.Name)), field.Name);
    }

    [Fact]
    public async Task Protection_also_tells_what_each_member_has_found()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        agent.Answers["GET /site"] = Site;
        var (code, text, _) = await Run.Plain(agent, "protection");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("  applejack     found it ready 12s ago: blade 2 reads on\n", text, StringComparison.Ordinal);
        Assert.Contains("  witness       FOUND IT NOT READY 4s ago: ims does not answer\n", text, StringComparison.Ordinal);
        Assert.EndsWith("no response from rainbowdash: version 0.1.0 has no word for others\n", text, StringComparison.Ordinal);
        var json = JsonElement.Parse((await Run.Plain(agent, "protection", "--json")).Out);
        Assert.Equal(["applejack", "rainbowdash"], json.EnumerateObject().Select(p => p.Name));
        Assert.False(json.GetProperty("rainbowdash").GetProperty("checks").GetProperty("witness").GetProperty("ready").GetBoolean());
    }

    /// <summary>An agent of the version before knows no such question; one whose site system is stuck must not hold the page up.</summary>
    [Fact]
    public async Task The_page_is_printed_without_an_answer_that_never_comes()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        Func<HttpContext, Task> stuck = context => Task.WhenAny(Task.Delay(Timeout.Infinite, context.RequestAborted));
        agent.Answers["GET /site"] = stuck;
        // The command's own timeout is out of reach, so only the short wait for that answer can end the call.
        var (code, text, error) = await Run.Plain(agent, "status", "--timeout", "1h").WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Equal((ExitCodes.Ok, ""), (code, error));
        Assert.Contains("applejack    host     online", text, StringComparison.Ordinal);
    }
}
