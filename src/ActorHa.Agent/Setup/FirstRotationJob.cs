using ActorHa.Agent.Clustering;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Setup;

/// <summary>
/// Has the secrets replaced in a cluster whose hosts do not sign yet, where every member's files are root on the hosts. Every host runs
/// this, and a second request changes nothing.
/// </summary>
/// <param name="now">The state; null unless it is current.</param>
/// <param name="gather">Collects the members' status reports.</param>
/// <param name="decide">Has the decision loop decide a command.</param>
public sealed class FirstRotationJob(Func<ClusterState?> now, Func<Task<SiteDto>> gather, Func<Command, Task<CommandResult>> decide)
{
    /// <summary>The finding of a member that has such secrets, and whose agent can replace them.</summary>
    public const string Finding = "trust";

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(10);

    /// <summary>Adds the job on a host.</summary>
    internal static void Register(AgentContext agent, ClusterModule cluster)
    {
        if (!agent.Who.IsHost) return;
        var job = new FirstRotationJob(() => agent.ReadModel.Confirmed, cluster.Members.GatherAsync, agent.Commands.IssueAsync);
        agent.Jobs.Add("first rotation", stop => PeriodicLoop.RunAsync(Every, TimeProvider.System, job.LookAsync, stop));
    }

    /// <summary>Requests the rotation if it is due.</summary>
    public async Task LookAsync()
    {
        if (!IsDue(now())) return;
        try
        {
            var site = await gather();
            // A rotation would wait for a member that is down, and for ever for one that was installed by hand.
            if (now() is { } s && IsDue(s) && s.Config.Hosts.Keys.Concat(s.Config.Witnesses).All(member => CanRotate(member, site)))
                await decide(new RotateSecrets(Revoked: null, "ActorHa"));
        }
        catch (TimeoutException)
        {
            // The next look tries again, and doctor shows the finding meanwhile.
        }
    }

    private static bool IsDue(ClusterState? s) =>
        s is { ConfigNumber: > 0, Trust: null or { Key: null } }
        && TrustRules.RotationWaits(s) is null
        && s.AllRunThisRelease();

    private static bool CanRotate(MemberName member, SiteDto site) =>
        site.Members.Any(each => each.Name == member.Value && each.Word?.Findings?.Any(finding => finding.Check == Finding) == true);
}
