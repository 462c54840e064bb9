using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

/// <summary><c>actorha cluster stop</c> returns when the hosts can be shut down, or when waiting is of no use.</summary>
public sealed class ClusterCommandTests
{
    private static readonly VmDto Mail = new("mail", 1, true, VmState.Active, "applejack", 1, null, "", 64, true);

    private static readonly StatusDto Stopping =
        new("c", "witness", "witness", true, "", 1, 10, 1, new(false), [], [], [], [Mail]) { Stopped = true };

    [Fact]
    public async Task Cluster_stop_asks_first_and_then_waits_for_the_last_VM()
    {
        await using var agent = await AgentAsync(Stopping);
        Assert.Equal(ExitCodes.Bad, (await Run.Plain(agent, "cluster", "stop")).Item1);
        Assert.Empty(agent.Heard);
        var stop = Run.Plain(agent, "cluster", "stop", "--yes", "--for", "30m");
        while (!stop.IsCompleted && agent.Heard.Count < 3) await Task.Delay(10);
        Assert.False(stop.IsCompleted);
        // The hosts may have gone down already.
        agent.Answers["GET /status"] = Stopping with { Quorate = false, Vms = [Mail with { State = VmState.Waiting, Host = null }] };
        Assert.Equal(ExitCodes.Ok, (await stop).Item1);
        Assert.Contains("\"forSeconds\":1800", agent.Heard.First().Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_stop_gives_up_without_quorum_for_a_silent_host_and_after_a_cluster_start()
    {
        StatusDto[] hopeless =
        [
            Stopping with { Quorate = false }, Stopping with { Vms = [Mail with { State = VmState.Waiting }] },
            Stopping with { Stopped = false },
        ];
        foreach (var status in hopeless)
        {
            await using var agent = await AgentAsync(status);
            var (code, _, error) = await Run.Plain(agent, "cluster", "stop", "--yes");
            Assert.Equal(ExitCodes.NeedsAttention, code);
            Assert.StartsWith("not stopped: mail on applejack", error, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData("Connection refused", "the last replication of mail has failed, so it will wait for applejack: Connection refused\n")]
    public async Task Cluster_stop_waits_for_the_last_replication_and_names_one_that_has_failed(string? failure, string message)
    {
        var replication = new ReplicationDto("applejack", 5, 600, null, []);
        StatusDto With(ReplicationDto last) => Stopping with { Vms = [Mail with { Host = null, Replication = last }] };
        await using var agent = await AgentAsync(With(replication with { LastRunPending = true }));

        var stop = Run.Plain(agent, "cluster", "stop", "--yes");
        while (!stop.IsCompleted && agent.Heard.Count < 4) await Task.Delay(10);
        Assert.False(stop.IsCompleted);
        agent.Answers["GET /status"] = With(replication with { LastRunFailure = failure });

        var (code, _, error) = await stop;
        Assert.Equal((failure is null ? ExitCodes.Ok : ExitCodes.NeedsAttention, message), (code, error));
    }

    private static async Task<FakeAgent> AgentAsync(StatusDto status)
    {
        var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /cluster/stop"] = new CommandResult(true, "stopped", 10);
        agent.Answers["GET /status"] = status;
        return agent;
    }
}
