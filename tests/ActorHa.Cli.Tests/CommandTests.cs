using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

public sealed class CommandTests
{
    private static readonly CommandResult Yes = new(true, "mail is wanted again", 42);

    [Theory]
    [InlineData("vm stop mail", "/vm", "{\"vm\":\"mail\",\"action\":\"stop\",\"target\":null,\"operator\":\"twilight\"}")]
    [InlineData("vm move mail", "/vm", "{\"vm\":\"mail\",\"action\":\"move\",\"target\":null,\"operator\":\"twilight\"}")]
    [InlineData("vm move mail rainbowdash", "/vm", "{\"vm\":\"mail\",\"action\":\"move\",\"target\":\"rainbowdash\",\"operator\":\"twilight\"}")]
    [InlineData("standby on applejack", "/standby", "{\"host\":\"applejack\",\"on\":true,\"operator\":\"twilight\"}")]
    [InlineData("standby off applejack", "/standby", "{\"host\":\"applejack\",\"on\":false,\"operator\":\"twilight\"}")]
    [InlineData("maintenance on", "/maintenance", "{\"on\":true,\"forSeconds\":null,\"operator\":\"twilight\"}")]
    [InlineData("maintenance on --for 2h", "/maintenance", "{\"on\":true,\"forSeconds\":7200,\"operator\":\"twilight\"}")]
    [InlineData("maintenance off", "/maintenance", "{\"on\":false,\"forSeconds\":null,\"operator\":\"twilight\"}")]
    [InlineData("power off applejack --yes", "/power", "{\"host\":\"applejack\",\"action\":\"off\",\"operator\":\"twilight\",\"force\":false}")]
    [InlineData("power on applejack --yes", "/power", "{\"host\":\"applejack\",\"action\":\"on\",\"operator\":\"twilight\",\"force\":false}")]
    public async Task A_command_is_sent_with_the_operators_name_and_exits_0_or_1(string line, string path, string body)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"POST {path}"] = Yes;
        if (path == ApiContract.Maintenance) agent.Answers["GET /status"] = Samples.Well;
        var taken = await Run.Plain(agent, line.Split(' '));
        Assert.Equal((ExitCodes.Ok, "accepted (#42): mail is wanted again\n", ""), taken);
        Assert.Equal(($"POST {path}", body), Assert.Single(agent.Heard, heard => heard.Request != "GET /status"));

        agent.Answers[$"POST {path}"] = new CommandResult(false, "not quorate");
        Assert.Equal((ExitCodes.Refused, "", "refused: not quorate\n"), await Run.Plain(agent, line.Split(' ')));
    }

    [Fact]
    public async Task A_forwarded_command_names_the_member_that_decided_it()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /vm"] = Yes with { DecidedBy = "witness" };
        var taken = await Run.Plain(agent, "vm", "stop", "mail");
        Assert.Equal((ExitCodes.Ok, "accepted by witness (#42): mail is wanted again\n", ""), taken);
        agent.Answers["POST /fence/drill"] = new CommandResult(false, "maintenance") { DecidedBy = "witness" };
        var refused = await Run.Plain(agent, "fence", "drill", "applejack", "--yes");
        Assert.Equal((ExitCodes.Refused, "", "refused by witness: maintenance\n"), refused);
    }

    [Fact]
    public async Task Power_is_not_cut_without_a_yes()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /power"] = Yes;
        Assert.Equal(ExitCodes.Bad, (await Run.Plain(agent, "power", "off", "applejack")).Code);
        Assert.Equal(ExitCodes.Bad, (await new Run { Person = true, Typed = "n\n" }.Of(["power", "off", "applejack", "--socket", agent.Socket])).Code);
        Assert.DoesNotContain(agent.Heard, heard => heard.Request == "POST /power");
        Assert.Equal(ExitCodes.Ok, (await new Run { Person = true, Typed = "y\n" }.Of(["power", "off", "applejack", "--socket", agent.Socket])).Code);
    }

    [Theory]
    [InlineData("")]
    [InlineData("dance")]
    [InlineData("vm start")]
    [InlineData("vm start mail applejack")]
    [InlineData("maintenance on --for 2")]
    [InlineData("maintenance on --for 500ms")]
    [InlineData("standby on")]
    [InlineData("status --timeout never")]
    [InlineData("status --timeout 60d")]
    [InlineData("history --limit 0")]
    [InlineData("history --limit many")]
    [InlineData("vm start @/etc/passwd extra")]
    public async Task Bad_usage_exits_2_and_says_why(string line)
    {
        var (code, _, error) = await new Run().Of(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.StartsWith("actorha: ", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("statsu", "there is no actorha statsu: did you mean actorha status?")]
    [InlineData("stop mail", "there is no actorha stop: did you mean actorha vm stop or actorha cluster stop?")]
    [InlineData("vm strat mail", "there is no actorha vm strat: did you mean actorha vm start?")]
    [InlineData("standby applejack", "actorha standby: found applejack, expected on or off")]
    [InlineData("standby", "actorha standby: expected on or off")]
    [InlineData("status --jsn", "actorha status has no --jsn: did you mean --json?")]
    [InlineData("dance", "found dance, expected status, alarm, protection, forecast, report, protect, unprotect, history, config, backup, vm, "
        + "replica, maintenance, standby, cluster, power, fence, journal, host, notify, dashboard, import, hook, init, join, member, "
        + "secrets, watchdog, witness, doctor or selftest")]
    [InlineData("vm remove shop", "there is no actorha vm remove: run actorha vm release, "
        + "then delete or rename the guest in its hypervisor")]
    [InlineData("vm start", "found no VM, expected actorha vm start VM")]
    [InlineData("vm move mail luna now", "found now, expected actorha vm move VM [HOST]")]
    [InlineData("config check a.conf b.conf c.conf", "found b.conf, expected actorha config check FILE")]
    [InlineData("import libvirt", "found no FILE, expected actorha import libvirt FILE...")]
    public async Task A_misspelt_command_gets_a_suggestion(string line, string meant)
    {
        var (code, text, error) = await new Run().Of(line.Split(' '));
        Assert.Equal((ExitCodes.Bad, "", $"actorha: {meant}\nactorha: run with --help for usage\n"), (code, text, error));
    }

    /// <summary>A script whose variable is empty: nothing of it is taken for a name.</summary>
    [Theory]
    [InlineData("found an empty text, expected FILE", "config", "check", "")]
    [InlineData("found an empty text, expected FILE", "import", "libvirt", "a.xml", "")]
    [InlineData("--socket: found an empty text, expected PATH", "status", "--socket", "")]
    public async Task An_empty_path_is_named(string why, params string[] words)
    {
        var (code, text, error) = await new Run().Of(words);
        Assert.Equal((ExitCodes.Bad, "", $"actorha: {why}\nactorha: run with --help for usage\n"), (code, text, error));
    }

    [Theory]
    [InlineData("help", "--help")]
    [InlineData("help vm move", "vm move --help")]
    public async Task Help_is_a_command_too(string line, string same)
    {
        var (code, text, _) = await new Run().Of(line.Split(' '));
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Equal((await new Run().Of(same.Split(' '))).Out, text);
    }

    [Fact]
    public async Task What_is_done_already_is_no_failure()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        agent.Answers["POST /vm"] = new CommandResult(true, "mail is wanted running already");
        var taken = await Run.Plain(agent, "vm", "start", "mail");
        Assert.Equal((ExitCodes.Ok, "accepted: mail is wanted running already\n", ""), taken);
    }

    [Fact]
    public async Task A_request_that_the_agent_does_not_understand_exits_2()
    {
        await using var agent = await FakeAgent.StartAsync();
        Assert.Equal((ExitCodes.Bad, "", "actorha: nothing at /vm\n"), await Run.Plain(agent, "vm", "stop", "mail"));
    }

    [Fact]
    public async Task Help_tells_the_exit_codes()
    {
        var (code, text, _) = await new Run().Of(["--help"]);
        Assert.Equal(ExitCodes.Ok, code);
        foreach (var line in ExitCodes.Help.Split('\n')) Assert.Contains(line.Trim(), text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_shows_reasons_and_on_request_the_evidence()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /history"] = Samples.History;
        var (code, text, _) = await Run.Plain(agent, "history", "--limit", "2", "--evidence");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Equal("GET /history?limit=2", agent.Heard.Single().Request);
        Assert.Equal("""
            #4710  2026-01-02 11:59:55Z  rainbowdash  PeerSilent applejack
                applejack is silent and its blade reads off: fence requested (e4)
                  seen: last beat 2.4 s ago
                  fact: FenceRequested applejack e4
            #4711  2026-01-02 12:00:00Z  rainbowdash  FenceProven applejack
                applejack is proven off: mail is free → assigned to rainbowdash
                  fact: VmAssigned mail rainbowdash e9

            """.ReplaceLineEndings("\n"), text);
        var json = await Run.Plain(agent, "history", "--json");
        Assert.Equal([4710, 4711], json.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => JsonSerializer.Deserialize<HistoryEntryDto>(l, ApiContract.Json)!.Index));
    }

    private static HistoryDto NextPage => new([Samples.History.Entries[0] with { Index = 4712 }], 4712, Next: 4712);

    [Fact]
    public async Task History_follow_requests_the_entries_after_the_last_one()
    {
        await using var agent = await FakeAgent.StartAsync();
        using var interrupt = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        agent.Answers["GET /history"] = (Func<HttpContext, Task>)(async context =>
        {
            var more = context.Request.Query.ContainsKey("behind");
            if (agent.Heard.Count == 3) await interrupt.CancelAsync(); // the third question: two pages are out
            else await context.Response.WriteAsJsonAsync(more ? NextPage : Samples.History, ApiContract.Json);
        });
        var (code, text, _) = await new Run().Of(["history", "--follow", "--socket", agent.Socket], interrupt.Token);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("#4712", text, StringComparison.Ordinal);
        Assert.Equal(
            ["GET /history?limit=20", "GET /history?behind=4711&limit=1000", "GET /history?behind=4712&limit=1000"],
            agent.Heard.Select(h => h.Request));
    }

    [Fact]
    public async Task Following_outlives_a_restart_of_the_agent()
    {
        await using var agent = await FakeAgent.StartAsync();
        using var interrupt = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        agent.Answers["GET /history"] = (Func<HttpContext, Task>)(async context =>
        {
            if (agent.Heard.Count is 2 or 3) context.Response.StatusCode = 503;
            else if (agent.Heard.Count == 5) await interrupt.CancelAsync();
            else await context.Response.WriteAsJsonAsync(agent.Heard.Count == 1 ? Samples.History : NextPage, ApiContract.Json);
        });
        var (code, text, error) = await new Run().Of(["history", "--follow", "--socket", agent.Socket], interrupt.Token);
        Assert.Equal((ExitCodes.Ok, "actorha: the agent cannot answer: HTTP status 503\n"), (code, error));
        Assert.Contains("#4712", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_socket_it_exits_3_and_says_where_it_looked()
    {
        var missing = Path.Combine(Path.GetTempPath(), "actorha-none.sock");
        var (code, _, error) = await new Run { Variables = new() { ["ACTORHA_SOCKET"] = missing } }.Of(["status"]);
        Assert.Equal((ExitCodes.NoAnswer, $"actorha: there is no socket {missing}: is the agent running? (use --socket or ACTORHA_SOCKET for another path)\n"), (code, error));
        var tooLong = await new Run().Of(["status", "--socket", "/" + new string('x', 300)]);
        Assert.Equal(ExitCodes.NoAnswer, tooLong.Code);
    }

    [Fact]
    public async Task A_socket_without_a_listener_exits_3()
    {
        var path = Path.Combine(Directory.CreateTempSubdirectory("actorha-cli-").FullName, "dead.sock");
        using (var left = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)) left.Bind(new UnixDomainSocketEndPoint(path));
        if (!Path.Exists(path)) await File.WriteAllTextAsync(path, ""); // the framework removes a bound socket's file
        var (code, _, error) = await new Run().Of(["status", "--socket", path]);
        Assert.Equal((ExitCodes.NoAnswer, $"actorha: nothing is listening on {path}: the agent is not running\n"), (code, error));
        Directory.Delete(Path.GetDirectoryName(path)!, true);
    }

    [Fact]
    public async Task An_agent_that_hangs_exits_3_within_the_bound()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /vm"] = (Func<HttpContext, Task>)(context => Task.Delay(Timeout.Infinite, context.RequestAborted).ContinueWith(_ => { }, TaskScheduler.Default));
        Assert.Equal((ExitCodes.NoAnswer, "", "actorha: the agent did not answer within 0.5 s; the command may still have been accepted: see actorha history\n"),
            await Run.Plain(agent, "vm", "stop", "mail", "--timeout", "500ms"));
    }

    [Theory]
    [InlineData(200, "not json", "the agent's answer cannot be read (another version?)")]
    [InlineData(503, "{\"error\":\"the journal cannot be read\"}", "the agent cannot answer: the journal cannot be read")]
    [InlineData(500, "oops", "the agent cannot answer: HTTP status 500")]
    public async Task An_unreadable_answer_of_the_agent_exits_3(int status, string body, string message)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = (Func<HttpContext, Task>)(context =>
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/json";
            return context.Response.WriteAsync(body);
        });
        var (code, _, error) = await Run.Plain(agent, "status");
        Assert.Equal(ExitCodes.NoAnswer, code);
        Assert.Contains(message, error, StringComparison.Ordinal);
    }
}
