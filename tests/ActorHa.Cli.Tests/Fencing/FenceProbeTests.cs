using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

public sealed class FenceProbeTests
{
    [Theory]
    [InlineData("ready", ExitCodes.Ok)]
    [InlineData("not ready", ExitCodes.NeedsAttention)]
    public async Task Each_answer_is_shown_as_plain_text_and_recorded_whole(string result, int expected)
    {
        await using var agent = await FakeAgent.StartAsync();
        var answer = $"{{\n  \"Name\": \"\u001b[31m{new string('x', 1000)}\" }}";
        ProbeStepDto check = new("check", [new("GET /redfish/v1/", 200, answer)], result, "it is on", 12);
        agent.Answers["GET /fence/probe"] =
            new FenceProbeDto("applejack", [], "", "", [new("bmc", "redfish", new Dictionary<string, string>(), "-", [check])]);
        var file = Path.GetTempFileName();
        var (code, text, _) = await Run.Plain(agent, "fence", "probe", "applejack", "--record", file);
        var recorded = JsonSerializer.Deserialize<FenceProbeDto>(await File.ReadAllTextAsync(file), ApiContract.Json)!;
        File.Delete(file);
        Assert.Equal((expected, 1, answer), (code, recorded.Format, recorded.Plugs[0].Steps[0].Exchanges[0].Answer));
        Assert.StartsWith("bmc (redfish), plug -\n    GET /redfish/v1/: 200 { \"Name\"", text);
        Assert.Contains($"\n  check: {result}, after 12 ms: it is on\n", text);
        Assert.DoesNotContain('\u001b', text);
    }
}
