using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary>mail and wiki have waited for Proxmox VE's quorum, and each was tried forty times.</summary>
public sealed class RepeatedStartTests
{
    private static readonly HistoryEntryDto[] Journal =
    [
        Entry(1, "mail", "mail waits on pve1, and is tried again: no quorum"),
        .. Enumerable.Range(2, 80).Select(index => Try(index, index % 2 == 0 ? "mail" : "wiki")),
        Entry(82, "mail", "mail runs on pve1", HistoryStepDto.Running),
        Entry(83, "mail", "mail is tried again"),
    ];

    [Theory]
    [InlineData("history")]
    [InlineData("history --limit 5")]
    public async Task The_history_shows_a_waiting_start_once(string command) => Assert.Equal(
        [
            "mail waits on pve1, and is tried again: no quorum", "mail is tried again: 40 times, until 1970-01-01 00:01:20Z",
            "wiki is tried again: 40 times, until 1970-01-01 00:01:21Z", "mail runs on pve1", "mail is tried again",
        ],
        (await LinesAsync(command)).Where(line => !line.StartsWith('#')).Select(line => line.Trim()));

    [Fact]
    public async Task The_json_has_each_try() => Assert.Equal(Journal.Length, (await LinesAsync("history --json --limit 100")).Length);

    private static async Task<string[]> LinesAsync(string command)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /history"] = (Func<HttpContext, Task>)(context =>
        {
            var limit = int.Parse($"{context.Request.Query["limit"]}", System.Globalization.CultureInfo.InvariantCulture);
            return context.Response.WriteAsJsonAsync(new HistoryDto([.. Journal.TakeLast(limit)], 83, More: limit < 83), ApiContract.Json);
        });
        return (await Run.Plain(agent, command.Split(' '))).Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static HistoryEntryDto Try(int index, string vm) => Entry(index, vm, $"{vm} is tried again");

    private static HistoryEntryDto Entry(int index, string vm, string because, string kind = HistoryStepDto.Start) =>
        new(index, DateTimeOffset.UnixEpoch.AddSeconds(index), "pve1", "start", because, [], []) { Step = new(kind, vm) };
}
