using System.Collections.Frozen;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Clustering;

/// <summary>Where a life begins.</summary>
/// <param name="Line">The line that it belongs to.</param>
/// <param name="Founder">This member has begun that line: it forms the cluster, and the others ask it.</param>
internal sealed record ClusterGeneration(long Line, bool Founder);

/// <summary>This member's hand on the register.</summary>
internal sealed class GenerationRegistry(MemberName self, ISiteRegister register)
{
    private const int Tries = 3;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);

    /// <summary>The newest line, or the next one where nobody is in it. Null: nobody answered.</summary>
    public async Task<ClusterGeneration?> FindAsync(CancellationToken cancel)
    {
        for (var tries = 0; tries < Tries; tries++)
        {
            if (await ReadAsync(cancel) is not { } now) return null;
            var step = GenerationRules.Next(self, now.Line, now, now, watched: false, FrozenSet<MemberName>.Empty);
            if (step != GenerationStep.Begin)
                return await SayAsync(SiteClaim.None, cancel) ? new ClusterGeneration(now.Line, Founder: false) : null;
            if (await BeginAsync(now.Line, now.Line + 1, cancel) is { } begun) return begun;
            // Another was first: it is in the newest line now.
        }
        return null;
    }

    /// <summary>Begins a line; null where another was first.</summary>
    public async Task<ClusterGeneration?> BeginAsync(long after, long line, CancellationToken cancel) =>
        await register.BeginAsync(after, line, self, TimeLimit, cancel) ? new ClusterGeneration(line, Founder: true) : null;

    /// <summary>The register; null when nobody answered.</summary>
    public Task<SiteRegister?> ReadAsync(CancellationToken cancel) => register.ReadAsync(TimeLimit, cancel);

    /// <summary>Says where this member is.</summary>
    public Task<bool> SayAsync(SiteClaim claim, CancellationToken cancel) => register.SayAsync(self, claim, TimeLimit, cancel);
}
