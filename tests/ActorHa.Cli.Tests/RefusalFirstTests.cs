using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

public sealed class RefusalFirstTests
{
    [Theory]
    [InlineData("fence drill applejack", ApiContract.FenceDrill)]
    [InlineData("fence confirm applejack", ApiContract.FenceConfirm)]
    [InlineData("power off applejack", ApiContract.Power)]
    [InlineData("cluster stop", ApiContract.ClusterStop)]
    public async Task A_command_that_would_be_refused_asks_no_question(string command, string path)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"POST {ApiContract.Preview}{path}"] = new CommandResult(false, "not now");
        agent.Answers["GET /fence/confirm/applejack"] = new FenceConfirmationDto("applejack", true, "", 1, null, "", null, [], []);
        var result = await new Run { Person = true, Typed = "y\n" }.Of([.. command.Split(' '), "--socket", agent.Socket]);
        Assert.Equal((1, "", "refused: not now\n"), result);
    }
}
