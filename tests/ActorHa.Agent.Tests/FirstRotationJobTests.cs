using ActorHa.Agent.Setup;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests;

/// <summary>When a cluster whose hosts do not sign replaces its secrets by itself.</summary>
public sealed class FirstRotationJobTests
{
    private const string Text = """
        cluster { name = office, witnesses = [w], hosts { a { memory = 2G, fencing = [] }, b { memory = 2G, fencing = [] } } }
        """;

    private static readonly OwnWordDto CanRotate = new("", 0, [], [], null, null, [])
    {
        Findings = [new(FirstRotationJob.Finding, "office", false, "", "")],
    };

    private static readonly ClusterState Upgraded =
        ClusterState.Empty with { ConfigNumber = 7, Config = ClusterConfigReader.Parse(Text).Whole() };

    [Fact]
    public async Task It_is_requested_when_all_members_are_upgraded_and_can_take_part() =>
        Assert.Null(Assert.IsType<RotateSecrets>(Assert.Single(await CommandsAsync(Upgraded, CanRotate))).Revoked);

    [Fact]
    public async Task It_waits_for_the_last_upgrade()
    {
        var state = Upgraded with { Agents = Upgraded.Agents.Add(new("w"), AgentRun.Of(Readers.Previous, "run")) };
        Assert.Empty(await CommandsAsync(state, CanRotate));
    }

    [Fact]
    public async Task It_waits_for_a_member_that_is_down_or_was_installed_by_hand()
    {
        Assert.Empty(await CommandsAsync(Upgraded, witness: null));
        Assert.Empty(await CommandsAsync(Upgraded, CanRotate with { Findings = [] }));
    }

    [Fact]
    public async Task It_is_requested_only_once()
    {
        Assert.Empty(await CommandsAsync(Upgraded with { Trust = new() { Requested = 9 } }, CanRotate));
        Assert.Empty(await CommandsAsync(Upgraded with { Trust = new() { Key = "key" } }, CanRotate));
    }

    private static async Task<List<Command>> CommandsAsync(ClusterState state, OwnWordDto? witness)
    {
        List<Command> given = [];
        var site = new SiteDto(true, "", [new("a", "", "", CanRotate), new("b", "", "", CanRotate), new("w", "", "", witness)], []);
        await new FirstRotationJob(() => state, () => Task.FromResult(site), Decide).LookAsync();
        return given;

        Task<CommandResult> Decide(Command command)
        {
            given.Add(command);
            return Task.FromResult(new CommandResult(true, ""));
        }
    }
}
