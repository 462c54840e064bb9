using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;

namespace ActorHa.Cli.Setup;

/// <summary>When a member may join or be taken out. Each method gives the reasons against it.</summary>
internal static class MembershipChecks
{
    /// <summary>The reasons why etcd's membership or version does not allow this member to join.</summary>
    public static IEnumerable<string> WhyNotJoin(MemberAddress self, IReadOnlyList<EtcdMember> members, Version cluster, Version own)
    {
        // A voter that comes back with an empty disk has forgotten its votes.
        if (members.FirstOrDefault(m => !m.IsLearner && (m.Name == self.Name || m.PeerUrl == self.EtcdPeer)) is { } namesake)
            yield return $"the cluster already has a member {namesake.Name} at {namesake.PeerUrl}: "
                + $"if that machine is gone, run actorha member replace {namesake.Name} on another member";
        var (have, need) = ($"{own.Major}.{own.Minor}", $"{cluster.Major}.{cluster.Minor}");
        if (own.Major == cluster.Major && own.Minor - cluster.Minor is 0 or 1) yield break;
        yield return $"this machine has etcd {have}, and the cluster works with {need}: "
            + "install the Debian release that the others have, or run the witness in a container (docs/witness.md)";
    }

    /// <summary>The reason why the cluster would have no majority without this member's vote.</summary>
    /// <param name="name">The member.</param>
    /// <param name="voters">All voters by name, and whether each is healthy.</param>
    public static IEnumerable<string> WhyNoMajority(string name, IReadOnlyDictionary<string, bool> voters)
    {
        var left = voters.Where(voter => voter.Key != name).ToList();
        var down = left.Where(voter => !voter.Value).Select(voter => voter.Key).ToList();
        if (left.Count == 0 || left.Count - down.Count > left.Count / 2) yield break;
        yield return $"without {name} there would be no majority, because {string.Join(", ", down)} does not answer: bring that back first";
    }

    /// <summary>The reasons why a member cannot leave yet. It must own no VM, or be proven off.</summary>
    /// <param name="name">The member.</param>
    /// <param name="status">The cluster's status.</param>
    /// <param name="mayKeepVms">See <see cref="MayKeepVms"/>.</param>
    public static IEnumerable<string> WhyStillNeeded(string name, StatusDto status, bool mayKeepVms = false)
    {
        if (status.Members.FirstOrDefault(m => m.Name == name) is not { } member) yield break;
        if (member.Closed) yield return $"{name} is being fenced: wait until that is over";
        if (name != status.Member && member.Verdict is "alive" or "degraded" or "agent-silent" or "contradiction")
            yield return $"{name} is still running: run actorha member remove {name} there, or switch it off";
        if (name == status.Member && status.GivingBack?.Contains(name) == true)
            yield return $"{name} has not finished giving its VMs back: actorha unprotect waits for that";
        var owned = status.Vms.Where(vm => vm.Host == name).Select(vm => vm.Name).ToList();
        if (mayKeepVms || member.Off || owned.Count == 0) yield break;
        yield return status.Observing
            ? $"{name} still runs {string.Join(", ", owned)}: migrate them to another host, or remove them from the configuration"
            : $"{name} still owns {string.Join(", ", owned)}: run actorha standby on {name}, or have it proven off";
    }

    /// <summary>
    /// Whether a host may be removed with its VMs, which only observe mode allows. Either it stays in the configuration, and
    /// <c>actorha protect</c> refuses while it is missing. Or it is silent, and the journal records its VMs as outside the cluster.
    /// </summary>
    public static bool MayKeepVms(string name, StatusDto status, bool staysConfigured) =>
        status.Observing && (staysConfigured || name != status.Member);

    /// <summary>A sentence about the guests that a host takes with it; null if it has none.</summary>
    public static string? Unmanaged(string name, StatusDto status)
    {
        if (status.Members.FirstOrDefault(m => m.Name == name)?.Unmanaged is not { Count: > 0 } guests) return null;
        var names = guests.OrderByDescending(guest => guest.Running).Select(guest =>
            $"{new HostGuest(guest.Driver, guest.Id, guest.Name)} is {(guest.Running ? "running" : "stopped")}");
        return $"{name} has guests that ActorHa does not manage, and will no longer know of: {string.Join(", ", names)}.";
    }
}
