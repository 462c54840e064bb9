using ActorHa.Agent.Api;
using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Observing;

/// <summary>The API of <c>actorha report</c> and <c>actorha protect</c>.</summary>
internal static class ObserveRoutes
{
    public static void Map(ApiServer server, AgentContext agent, Func<Task<SiteDto>> site)
    {
        var model = agent.ReadModel;
        server.MapGet(
            ApiContract.Report, () => Task.FromResult(new ObserveReportMapper(model.When).Of(model.Now?.State ?? ClusterState.Empty)));
        server.MapGet(ApiContract.Protect, async () =>
        {
            var (voters, words) = (await agent.Parts.CountVoters(CancellationToken.None), await site());
            return model.Now is { } now ? ProtectReadinessMapper.Of(now.State, now.View, voters, words) : new ReadinessDto(
                false, [], [], []);
        });
        server.MapPost<ModeCommand>(ApiContract.Protect, async command => string.IsNullOrWhiteSpace(command.Operator)
            ? throw new BadCommandException("operator: found nothing, expected the name of the operator")
            : await agent.Commands.IssueAsync(
                new Protect(await agent.Parts.CountVoters(CancellationToken.None), command.Operator)));
    }
}
