using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

/// <summary><c>actorha replica</c>.</summary>
public sealed class ReplicaTests
{
    [Fact]
    public async Task The_list_shows_the_loss_and_where_the_kept_disks_are()
    {
        await using var agent = await FakeAgent.StartAsync();
        KeptCopyDto kept = new("20270114-093012", "applejack", ["tank/kept\u001b[2J"], 3 << 20);
        agent.Answers["GET /status"] =
            Samples.Well with { Vms = [Samples.Well.Vms[0] with { Replication = new("rainbowdash", 250, 1800, null, [kept]) }] };
        var (code, text, _) = await Run.Plain(agent, "replica", "list");
        Assert.Equal(0, code);
        Assert.Matches("rainbowdash +4 min 10 s +30 min", text);
        Assert.Matches("20270114-093012 +applejack +3 MiB +tank/kept", text);
        Assert.DoesNotContain('\u001b', text);
    }

    [Fact]
    public async Task A_copy_is_discarded_only_after_a_confirmation()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /replica/discard"] = new CommandResult(true, "given up", 20);
        Assert.NotEqual(0, (await Run.Plain(agent, "replica", "discard", "mail", "20270114-093012")).Code);
        Assert.Empty(agent.Heard);
        Assert.Equal(0, (await Run.Plain(agent, "replica", "discard", "mail", "20270114-093012", "--yes")).Code);
        Assert.Contains("20270114-093012", Assert.Single(agent.Heard).Body, StringComparison.Ordinal);
    }
}
