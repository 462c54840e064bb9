using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Shows which secrets are being replaced, and the dashboard's users.</summary>
internal static class SecretRoutes
{
    public static void Map(ApiServer server, ClusterReadModel model)
    {
        server.MapGet(ApiContract.Secrets, () => Task.FromResult(Of(model.Confirmed ?? ClusterState.Empty)));
        server.MapGet(ApiContract.DashboardUsers, () => Task.FromResult(
            (model.Now?.State.Users ?? []).ToDictionary(user => user.Name, user => $"{user.Role}".ToLowerInvariant())));
        server.MapGet(ApiContract.ConfigUsers, () => Task.FromResult((model.Now?.State.Users ?? [])
            .Select(user => new DashboardUserCommand(user.Name, $"{user.Role}".ToLowerInvariant(), user.Hash, "backup")).ToList()));
    }

    private static SecretsDto Of(ClusterState s) => new(
        s.Index,
        TrustRules.RotationWaits(s),
        (s.Trust?.Changes ?? []).ToDictionary(change => change.Name, change => change.Waiting.Select(member => member.Value).ToArray()));
}
