using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

/// <summary>The native program has no reflection, and must still do what the full program does.</summary>
public sealed class NativeStatusTests
{
    [Theory]
    [InlineData("status", false, null)]
    [InlineData("status --json", true, null)]
    [InlineData("--socket /a status --json", true, "/a")]
    [InlineData("status --socket /a", false, "/a")]
    public void The_native_program_runs_status_itself(string line, bool json, string? socket) =>
        Assert.Equal(new NativeStatus(json, socket), NativeStatus.Parse(line.Split(' ')));

    [Theory]
    [InlineData("status --watch")]
    [InlineData("status --help")]
    [InlineData("status --timeout 1s")]
    [InlineData("status --socket --json")]
    [InlineData("--socket /a status --socket /b")]
    [InlineData("hook status")]
    public void The_native_program_leaves_other_commands_to_the_full_program(
        string line) => Assert.Null(NativeStatus.Parse(line.Split(' ')));

    [Fact]
    public async Task The_native_program_sends_and_prints_the_same_as_the_full_program()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.InTrouble;
        agent.Answers["GET /site"] = new SiteDto(true, "", [new("witness", "0.1.0", "too old")], []);
        var full = await Run.Plain(agent, "status", "--json");
        Assert.True(agent.Heard.All(heard => heard.Request is "GET /status" or "GET /site"), "add the new answer to StatusJsonContext");
        using var output = new StringWriter { NewLine = "\n" };
        var code = await new NativeStatus(true, agent.Socket).RunAsync(new Terminal { Out = output, Error = output, In = TextReader.Null });
        Assert.Equal((full.Code, full.Out), (code, output.ToString().ReplaceLineEndings("\n")));
        Assert.Contains("too old", full.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_native_program_answers_DRBD_with_success_only_if_the_cluster_has_accepted(bool isAccepted)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"POST {ApiContract.FencePeer}"] = new CommandResult(isAccepted, "");
        var command = NativeStatus.Parse(["hook", "fence-peer", "mail"])! with { Socket = agent.Socket };
        var code = await command.RunAsync(new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null });
        Assert.Equal(isAccepted, code == ExitCodes.Ok);
        Assert.Contains("\"mail\"", Assert.Single(agent.Heard).Body);
    }

    /// <summary>Generated code ignores the initial value of an init property, which an older agent's answer depends on.</summary>
    [Fact]
    public void Generated_code_gives_missing_fields_the_same_values_as_reflection()
    {
        var types = new HashSet<Type>();
        Collect(typeof(StatusDto), types);
        Collect(typeof(ApiProblem), types);
        Assert.Contains(typeof(OwnWordDto), types);
        Assert.All(types, type =>
        {
            var generated = JsonSerializer.Deserialize("{}", type, CliJson.Generated);
            var reflected = JsonSerializer.Deserialize("{}", type, ApiContract.Json);
            Assert.Equal(Fields(reflected!), Fields(generated!));
        });
    }

    private static IEnumerable<string> Fields(object message) => message.GetType().GetProperties()
        .Where(property => property.CanWrite)
        .Select(property => $"{property.Name} = {JsonSerializer.Serialize(property.GetValue(message))}");

    private static void Collect(Type type, HashSet<Type> found)
    {
        var contract = CliJson.Generated.GetTypeInfo(type);
        if (contract.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary) Collect(contract.ElementType!, found);
        if (contract.Kind != JsonTypeInfoKind.Object || !found.Add(type)) return;
        foreach (var property in contract.Properties.Where(p => p.Get is not null)) Collect(property.PropertyType, found);
    }
}
