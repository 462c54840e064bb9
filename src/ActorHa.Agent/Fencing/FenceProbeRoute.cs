using ActorHa.Agent.Api;
using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Agent.Fencing;

/// <summary>The API of <c>actorha fence probe</c>.</summary>
internal static class FenceProbeRoute
{
    public static void Map(ApiServer server, AgentContext agent) => server.MapGet<FenceProbeDto>(ApiContract.FenceProbe, async query =>
    {
        var (state, host) = (agent.ReadModel.Now?.State ?? ClusterState.Empty, new MemberName($"{query["host"]}"));
        if (!state.Config.Hosts.ContainsKey(host))
            throw new RefusedQueryException(StatusCodes.Status404NotFound, $"there is no host {PlainText.Short(host.Value)}");
        // Many devices serve one session at a time.
        if (state.Hosts.Any(other => other.Value.IsClosed))
            throw new RefusedQueryException(
                StatusCodes.Status503ServiceUnavailable, "a host is being fenced, and a probe could delay that: see actorha protection");
        return agent.Parts.ProbeFencing is { } probe ? await probe(state, host) : null;
    });
}
