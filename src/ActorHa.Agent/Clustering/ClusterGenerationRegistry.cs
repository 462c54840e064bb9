using System.Collections.Frozen;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Clustering;

/// <summary>The generation of the management cluster that a session joins.</summary>
/// <param name="Number">The generation's number.</param>
/// <param name="Founder">Whether this member forms the cluster, which the others then join.</param>
internal sealed record ClusterGeneration(long Number, bool Founder);

/// <summary>Reads and writes the register in etcd through which members agree on the management cluster's generation.</summary>
internal sealed class ClusterGenerationRegistry(MemberName self, ISiteRegister register)
{
    private const int Tries = 3;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);

    /// <summary>Returns the newest generation, or founds the next if that is empty. Returns null if etcd does not answer.</summary>
    public async Task<ClusterGeneration?> FindAsync(CancellationToken cancel)
    {
        for (var tries = 0; tries < Tries; tries++)
        {
            if (await ReadAsync(cancel) is not { } now) return null;
            var step = ClusterFormationRules.Next(self, now.Line, now, now, watched: false, FrozenSet<MemberName>.Empty);
            if (step != ClusterJoinStep.Begin)
                return await ClaimAsync(SiteClaim.None, cancel) ? new ClusterGeneration(now.Line, Founder: false) : null;
            if (await BeginAsync(now.Line, now.Line + 1, cancel) is { } begun) return begun;
            // Another member has founded the generation first, so the register is read again.
        }
        return null;
    }

    /// <summary>Founds a generation; null if another member was first.</summary>
    public async Task<ClusterGeneration?> BeginAsync(long after, long generation, CancellationToken cancel) =>
        await register.BeginAsync(after, generation, self, TimeLimit, cancel) ? new ClusterGeneration(generation, Founder: true) : null;

    /// <summary>Reads the register; null if etcd does not answer.</summary>
    public Task<SiteRegister?> ReadAsync(CancellationToken cancel) => register.ReadAsync(TimeLimit, cancel);

    /// <summary>Records which generation this member is in.</summary>
    public Task<bool> ClaimAsync(SiteClaim claim, CancellationToken cancel) => register.SayAsync(self, claim, TimeLimit, cancel);
}
