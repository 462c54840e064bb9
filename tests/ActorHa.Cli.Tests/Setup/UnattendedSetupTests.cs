using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using ActorHa.Cli.Setup;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Joining;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>The options for scripts. AnsibleTests among the site tests uses them on three machines.</summary>
public sealed class UnattendedSetupTests : IDisposable
{
    private readonly TestMachine _machine = new();
    private readonly StringWriter _output = new(), _errors = new();

    private Terminal Terminal => new() { Out = _output, Error = _errors, In = TextReader.Null, Host = _machine.Host };

    public void Dispose()
    {
        _machine.Dispose();
        _output.Dispose();
        _errors.Dispose();
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_member_that_is_given_its_token_again_in_a_file_reports_no_change(string encoding)
    {
        // As a container, it needs no root.
        _machine.With(WitnessContainer.Marker, "").With("/run/token", "").Found();
        await File.AppendAllTextAsync(_machine.Files.Member, "member.state-dir = state\n");
        var authority = Certificates.Fingerprint(_machine.Files.Authority.Certificate);
        var token = new JoinToken(IPAddress.Loopback, authority, new byte[JoinToken.SecretBytes]);
        var file = _machine.Host.At("/run/token");
        await File.WriteAllTextAsync(file, $"{token.ToText()}\r\n", Encoding.GetEncoding(encoding));

        Assert.True(await new CommandLine(Terminal).RunAsync(["join", "--token-file", file, "--json"]) == ExitCodes.Ok, $"{_errors}");
        var result = JsonNode.Parse($"{_output}")!;
        Assert.Equal(("applejack", false), ((string?)result["member"], (bool)result["changed"]!));
    }

    [Theory]
    [InlineData("join", "either TOKEN or --token-file")]
    [InlineData("join ah1-x --token-file token", "either TOKEN or --token-file")]
    [InlineData("join --token-file no-such-file", "no-such-file")]
    [InlineData("join ah1-x --add-vms perhaps", "expected yes or no")]
    public async Task A_wrong_command_line_is_refused(string words, string cause)
    {
        Assert.Equal(ExitCodes.Bad, await new CommandLine(Terminal).RunAsync(words.Split(' ')));
        Assert.Contains(cause, $"{_errors}");
    }

    [Fact]
    public async Task Options_give_each_device_its_own_password_and_answer_the_question_on_containers()
    {
        _machine.With("/all", "one\n").With("/b", "two\n");
        var options = new InitOptions
        {
            Hosts = ["a=192.0.2.11", "b=192.0.2.12"],
            Witness = "192.0.2.13",
            Fence = "redfish",
            FenceUser = "fencer",
            Plugs = ["a=192.0.2.21", "b=192.0.2.22"],
            PasswordFile = _machine.Host.At("/all"),
            SecretFiles = [$"bmc-b-password={_machine.Host.At("/b")}"],
            ClearMmp = "yes",
            Yes = true,
        };
        var choices = (await ChooseAsync(options))!;
        Assert.Equal(["one", "two"], choices.Passwords.Values);
        Assert.True(choices.Plan.Config.Policies.ClearMmp);
        var refusal = await Assert.ThrowsAsync<BadRequestException>(() => ChooseAsync(options with { SecretFiles = ["b=file"] }));
        Assert.EndsWith("bmc-a-password, bmc-b-password", refusal.Message);
    }

    private Task<InitChoices?> ChooseAsync(InitOptions options) =>
        new InitDialog(Terminal, options, new InitAnswers(Terminal, asks: false) { Network = TestMachine.Network("a") })
        {
            Obstacles = _ => [],
            TryDevices = (_, _, _) => Task.FromResult<IReadOnlyList<FindingDto>>([]),
        }.RunAsync();
}
