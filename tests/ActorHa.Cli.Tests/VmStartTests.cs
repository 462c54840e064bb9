using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

/// <summary><c>actorha vm start</c> for a VM that may run outside the cluster.</summary>
public sealed class VmStartTests
{
    private const string Warning =
        "warning: mail may run outside the cluster: it was migrated away. If it still runs, a second copy will corrupt its disks\n";

    private const string Accepted = "accepted (#42): mail is started\n";

    [Theory]
    [InlineData("y\n", ExitCodes.Ok)]
    [InlineData("n\n", ExitCodes.Bad)]
    [InlineData("", ExitCodes.Bad)]
    public async Task A_vm_that_may_run_outside_starts_on_a_terminal_only_after_a_yes(string typed, int expected)
    {
        await using var agent = await AgentAsync();
        var (code, text, error) = await new Run { Person = true, Typed = typed }.Of(["vm", "start", "mail", "--socket", agent.Socket]);
        Assert.Equal(expected, code);
        Assert.StartsWith(Warning, error, StringComparison.Ordinal);
        Assert.StartsWith("Have you made sure that mail runs nowhere? [y/N]", text, StringComparison.Ordinal);
        Assert.Equal(expected == ExitCodes.Ok, agent.Heard.Any(heard => heard.Request == "POST /vm"));
    }

    [Fact]
    public async Task A_vm_that_may_run_outside_starts_with_a_warning_without_a_terminal()
    {
        await using var agent = await AgentAsync();
        Assert.Equal((ExitCodes.Ok, Accepted, Warning), await Run.Plain(agent, "vm", "start", "mail"));
        Assert.Equal(("POST /vm", """{"vm":"mail","action":"start","target":null,"operator":"twilight"}"""), agent.Heard.Last());
    }

    [Fact]
    public async Task A_vm_that_may_run_outside_starts_with_a_warning_and_no_question_with_yes()
    {
        await using var agent = await AgentAsync();
        var result = await new Run { Person = true }.Of(["vm", "start", "mail", "--yes", "--socket", agent.Socket]);
        Assert.Equal((ExitCodes.Ok, Accepted, Warning), result);
    }

    [Fact]
    public async Task Another_vm_is_started_without_a_question_or_a_warning()
    {
        await using var agent = await AgentAsync();
        var (code, _, error) = await new Run { Person = true }.Of(["vm", "start", "lists", "--socket", agent.Socket]);
        Assert.Equal((ExitCodes.Ok, ""), (code, error));
    }

    private static async Task<FakeAgent> AgentAsync()
    {
        var agent = await FakeAgent.StartAsync();
        var vm = Samples.Well.Vms[0];
        agent.Answers["GET /status"] =
            Samples.Well with { Vms = [vm with { Name = "mail", Outside = "was migrated away" }, vm with { Name = "lists" }] };
        agent.Answers["POST /vm"] = new CommandResult(true, "mail is started", 42);
        return agent;
    }
}
