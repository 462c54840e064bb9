using ActorHa.Agent.Procedures;
using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Procedures;

public sealed class JournalCatchUpTests
{
    private readonly ClusterReadModel _readModel = new();

    [Fact]
    public async Task A_request_waits_until_the_host_has_read_what_its_sender_had()
    {
        var catchUp = new JournalCatchUp(_readModel, TimeSpan.MaxValue);
        ReadUpTo(6);
        var waiting = catchUp.WaitForAsync(7);
        Assert.False(waiting.IsCompleted);
        ReadUpTo(7);
        await waiting;
        Assert.Equal(7, catchUp.Position);
    }

    [Theory]
    [InlineData(6L)]
    [InlineData(null)]
    public void A_request_does_not_wait_if_the_host_is_current_or_the_sender_names_no_position(long? position)
    {
        ReadUpTo(6);
        Assert.True(new JournalCatchUp(_readModel, TimeSpan.MaxValue).WaitForAsync(position).IsCompletedSuccessfully);
    }

    [Fact]
    public void A_position_that_is_never_reached_holds_a_request_only_until_the_limit()
    {
        Assert.True(new JournalCatchUp(_readModel, TimeSpan.Zero).WaitForAsync(long.MaxValue).IsCompletedSuccessfully);
    }

    private void ReadUpTo(long index)
    {
        var view = new View { Self = new("rainbowdash"), Run = new AgentRun("run") };
        _readModel.Publish(new DecisionSnapshot(ClusterState.Empty, new JournalHead(1, index, ""), index, view, [], null));
    }
}
