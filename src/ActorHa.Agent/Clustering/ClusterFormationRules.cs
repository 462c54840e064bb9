using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Clustering;

/// <summary>The next step of a member that has not joined the management cluster yet.</summary>
public enum ClusterJoinStep
{
    /// <summary>Keep asking the members of this generation.</summary>
    Ask,

    /// <summary>Switch to the generation that is now the newest.</summary>
    Follow,

    /// <summary>Found the next generation, because no member of the newest one could accept a join.</summary>
    Begin,
}

/// <summary>
/// Makes the members form exactly one management cluster, in whatever order they start. All join the newest generation, and another is
/// founded only when that is abandoned. A timeout is enough here, because safety does not depend on this cluster.
/// </summary>
public static class ClusterFormationRules
{
    /// <summary>Decides the next step.</summary>
    /// <param name="self">This member.</param>
    /// <param name="generation">The generation that this member is trying to join.</param>
    /// <param name="first">The register at the first attempt.</param>
    /// <param name="now">The register now.</param>
    /// <param name="watched">Whether every running member has had time to write a quorum probe between the two readings.</param>
    /// <param name="reached">The peers that this member can connect to.</param>
    public static ClusterJoinStep Next(
        MemberName self, long generation, SiteRegister first, SiteRegister now, bool watched, IReadOnlySet<MemberName> reached)
    {
        if (now.Line != generation) return ClusterJoinStep.Follow;
        if (generation == 0) return ClusterJoinStep.Begin;
        var inside = now.Claims.Where(c => c.Key != self && c.Value.Line == generation).ToList();
        if (inside.Count == 0) return ClusterJoinStep.Begin;
        if (!watched) return ClusterJoinStep.Ask;
        // A dead member's claim stays in the register, but its quorum probe no longer changes.
        var living = inside.Where(c => now.Pulses.GetValueOrDefault(c.Key) != first.Pulses.GetValueOrDefault(c.Key)).ToList();
        if (living.Count == 0) return ClusterJoinStep.Begin;
        if (living.Exists(c => reached.Contains(c.Key))) return ClusterJoinStep.Ask;
        // The generation has running members, but none is reachable. A new one is founded only if it would be larger.
        var ours = 1 + reached.Count(m => !living.Exists(c => c.Key == m));
        return ours > living.Max(c => c.Value.Company) ? ClusterJoinStep.Begin : ClusterJoinStep.Ask;
    }
}
