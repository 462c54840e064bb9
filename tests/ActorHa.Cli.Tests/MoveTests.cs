using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary><c>actorha vm move</c> and its options.</summary>
public sealed class MoveTests
{
    private static readonly VmDto Mail = Samples.Well.Vms.Single(vm => vm.Name == "mail");
    private static readonly VmDto Copying = Mail with { Move = new("rainbowdash", IsMigrating: true, 40) };

    [Theory]
    [InlineData("vm move mail --offline", "/vm", "\"live\":false")]
    [InlineData("vm move mail --force", "/vm", "\"force\":true")]
    [InlineData("vm stop mail --force", "/vm", "\"force\":true")]
    [InlineData("vm move --cancel mail", "/vm", "\"action\":\"cancel-move\"")]
    [InlineData("standby on applejack --force", "/standby", "\"force\":true")]
    public async Task An_option_is_sent_and_the_command_returns_when_it_is_accepted(string line, string path, string field)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"POST {path}"] = new CommandResult(true, "ordered", 42);
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, line.Split(' '))).Code);
        Assert.Contains(field, Assert.Single(agent.Heard, heard => heard.Request != "GET /status").Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("vm move mail --live --offline")]
    [InlineData("vm move --cancel mail rainbowdash")]
    public async Task Options_that_contradict_each_other_send_nothing(string line)
    {
        await using var agent = await FakeAgent.StartAsync();
        Assert.Equal(2, (await Run.Plain(agent, line.Split(' '))).Code);
        Assert.Empty(agent.Heard);
    }

    [Fact]
    public async Task A_move_on_a_terminal_shows_its_progress_until_the_vm_has_moved()
    {
        await using var agent = await AgentAsync(Copying, Mail with { Host = "rainbowdash" });
        var (code, said, _) = await new Run { Colour = true }.Of(["vm", "move", "mail", "--socket", agent.Socket]);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.EndsWith("\n   40 % copied\nmail runs on rainbowdash\n", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wait_fails_if_the_vm_has_stayed()
    {
        await using var agent = await AgentAsync(Copying, Mail with { Reason = "it did not finish" });
        var (code, said, error) = await Run.Plain(agent, "vm", "move", "mail", "--wait");
        Assert.Equal((ExitCodes.Refused, "actorha: mail has not moved: it is active on applejack (it did not finish)\n"), (code, error));
        Assert.DoesNotContain("copied", said, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rainbowdash", ExitCodes.Ok, "")]
    [InlineData("applejack", ExitCodes.Refused, "actorha: db has not moved: it is active on applejack\n")]
    public async Task Wait_follows_the_whole_group(string hostOfDb, int expectedCode, string expectedError)
    {
        var (db, copyingDb) = (Mail with { Name = "db", Reason = "" }, Copying with { Name = "db" });
        var arrived = Mail with { Host = "rainbowdash" };
        await using var agent = await AgentAsync(
            [[Mail, db], [Copying, copyingDb], [arrived, copyingDb], [arrived, db with { Host = hostOfDb }]]);
        var (code, _, error) = await Run.Plain(agent, "vm", "move", "mail", "--wait");
        Assert.Equal((expectedCode, expectedError), (code, error));
    }

    [Fact]
    public async Task Live_returns_when_the_copy_has_begun()
    {
        await using var agent = await AgentAsync(Copying);
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "vm", "move", "mail", "--live")).Code);
    }

    /// <summary>An agent whose status shows mail at rest, and then these states in turn.</summary>
    private static Task<FakeAgent> AgentAsync(params VmDto[] later) =>
        AgentAsync([[Mail], .. later.Select(vm => new[] { vm })]);

    private static async Task<FakeAgent> AgentAsync(List<VmDto[]> inTurn)
    {
        var agent = await FakeAgent.StartAsync();
        // The command first looks the name up.
        var states = new Queue<VmDto[]>(inTurn.Prepend(inTurn[0]));
        agent.Answers["GET /status"] = (Func<HttpContext, Task>)(context => context.Response.WriteAsJsonAsync(
            Samples.Well with { Vms = states.Count > 1 ? states.Dequeue() : states.Peek() }, ApiContract.Json));
        agent.Answers[$"GET {ApiContract.History}"] = new HistoryDto([], 4711);
        agent.Answers["POST /vm"] = new CommandResult(true, "ordered", 42);
        return agent;
    }
}
