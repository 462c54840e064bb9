using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary>Commands wait for what ends by itself, and show that they do.</summary>
public sealed class WaitingTests
{
    private static readonly CommandResult Accepted = new(true, "done"), Later = new(false, "not yet") { IsTemporary = true };

    [Fact]
    public async Task A_command_waits_for_a_starting_agent_and_says_so_once()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"POST {ApiContract.Maintenance}"] = StartingFor(3, Accepted);
        var (code, _, error) = await Run.Plain(agent, "maintenance", "off", "--timeout", "5m");
        Assert.Equal((0, "actorha: waiting up to 300 s for the agent to start\n", 4), (code, error, agent.Heard.Count));
    }

    [Fact]
    public async Task After_its_limit_a_command_takes_the_answer_of_the_starting_agent()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /command"] = StartingFor(int.MaxValue, new CommandResult(false, "not quorate"));
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null };
        var client = new AgentClient(agent.Socket, TimeSpan.FromMinutes(1)) { StartWait = new(terminal, TimeSpan.Zero) };
        Assert.Equal("not quorate", (await client.PostAsync("/command", Accepted, CancellationToken.None)).Because);
    }

    [Theory]
    [InlineData("GET", 2)]
    [InlineData("POST", 1)]
    public async Task After_a_lost_connection_a_query_is_repeated_once_and_an_order_is_not(string method, int requests)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"{method} /command"] = new Func<HttpContext, Task>(context => Task.Run(context.Abort));
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null };
        var client = new AgentClient(agent.Socket, TimeSpan.FromMinutes(1)) { StartWait = new(terminal, TimeSpan.FromMinutes(5)) };

        await Assert.ThrowsAsync<NoAnswerException>(() => method == "GET"
            ? client.GetAsync<CommandResult>("/command", CancellationToken.None)
            : client.PostAsync("/command", Accepted, CancellationToken.None));

        Assert.Equal(requests, agent.Heard.Count);
    }

    [Fact]
    public async Task A_monitoring_system_gets_the_state_starting_at_once()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = StartingFor(int.MaxValue, Samples.Well with { Starting = true, Quorate = false });
        var (code, output, error) = await Run.Plain(agent, "status");
        Assert.Equal((4, ""), (code, error));
        Assert.StartsWith("STARTING: the agent of", output);
    }

    [Fact]
    public async Task A_power_on_waits_until_the_configuration_has_moved()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers[$"POST {ApiContract.Power}"] = InTurn(Later, Later, Accepted);
        var (code, _, error) = await Run.Plain(agent, "power", "on", "applejack", "--yes");
        Assert.Equal((0, "actorha: waiting up to 3 min, because\n  not yet\n"), (code, error));
    }

    [Fact]
    public void The_progress_line_appears_in_a_silence_is_erased_by_output_and_spares_a_question()
    {
        var (screen, clock) = (new StringWriter(), new SteppedClock());
        using var line = new ProgressLine(screen, clock);
        var output = line.Watch(screen);
        clock.Advance(seconds: 3);
        output.Write("Sure? ");
        clock.Advance(seconds: 60);
        Assert.Equal($"  still working (3 s)\r{"",21}\rSure? ", screen.ToString());
        line.Watch(new StringReader("y\n")).ReadLine();
        clock.Advance(seconds: 4);
        Assert.EndsWith("  still working (4 s)\r", screen.ToString());
    }

    [Fact]
    public void The_status_shows_a_procedure_that_is_unfinished_on_another_member()
    {
        using var machine = new Setup.TestMachine().With("/var/lib/actorha/update.json", "{}");
        var findings = UnfinishedProcedures.On("pve2", machine.Host.At(UnfinishedProcedures.Folder));
        var report = new OwnWordDto("0.6.0", 0, [], [], null, null, []) { Findings = [.. findings] };
        var output = new StringWriter();
        var status = Samples.Well with { Site = new(true, "", [new("pve2", "0.6.0", "", report)], []) };
        Views.StatusView.Print(new() { Out = output, Error = output, In = TextReader.Null, Width = 200 }, status, headline: null);
        Assert.Matches("pve2: an update is unfinished .* actorha cluster update on pve2", output.ToString());
    }

    private static Func<HttpContext, Task> StartingFor<T>(int requests, T answer) => context =>
    {
        var isTooEarly = context.Request.Headers.ContainsKey(ApiContract.WaitsHeader) && requests-- > 0;
        if (isTooEarly) context.Response.StatusCode = ApiContract.TooEarly;
        return isTooEarly ? Task.CompletedTask : context.Response.WriteAsJsonAsync(answer, ApiContract.Json);
    };

    private static Func<HttpContext, Task> InTurn(params CommandResult[] results)
    {
        var left = new Queue<CommandResult>(results);
        return context => context.Response.WriteAsJsonAsync(left.Dequeue(), ApiContract.Json);
    }

    /// <summary>Calls its timer once at each step.</summary>
    private sealed class SteppedClock : TimeProvider
    {
        private long _now;
        private TimerCallback? _tick;

        public override long GetTimestamp() => _now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _tick = callback;
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        public void Advance(int seconds)
        {
            _now += seconds * TimestampFrequency;
            _tick?.Invoke(null);
        }
    }
}
