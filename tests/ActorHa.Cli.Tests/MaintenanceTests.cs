using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary>A person pulls cables as soon as <c>maintenance on</c> has returned.</summary>
public sealed class MaintenanceTests
{
    [Fact]
    public async Task It_returns_only_when_the_agent_has_read_the_entry_and_every_host_has_disarmed()
    {
        var on = Samples.Well with { Index = Samples.Well.Index + 1, Maintenance = new(true) };
        var answers = new Queue<StatusDto>([Samples.Well, on with { Maintenance = new(true) { ArmedHosts = ["applejack"] } }, on]);
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"POST {ApiContract.Maintenance}"] = new CommandResult(true, "done", on.Index);
        agent.Answers["GET /status"] =
            new Func<HttpContext, Task>(call => call.Response.WriteAsJsonAsync(answers.Dequeue(), ApiContract.Json));

        var (code, _, _) = await Run.Plain(agent, "maintenance", "on");

        Assert.Equal((ExitCodes.Ok, 0), (code, answers.Count));
    }
}
