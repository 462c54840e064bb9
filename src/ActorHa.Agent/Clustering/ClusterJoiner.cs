using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Clustering;

/// <summary>Joins a session to the management cluster, or finds that no member is left in its generation.</summary>
internal sealed class ClusterJoiner(
    ClusterSystemSettings settings, ClusterSession session, ClusterTrust trust, ClusterGenerationRegistry registry,
    ClusterStateReporter reporter)
{
    private const int FastAttempts = 20;
    private static readonly TimeSpan FastRetry = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SlowRetry = TimeSpan.FromSeconds(5);

    private IReadOnlySet<MemberName> _asked = FrozenSet<MemberName>.Empty;
    private (SiteRegister Register, long At)? _first;
    private TimeSpan _longestPause;

    /// <summary>
    /// Returns two nulls once the session has joined. Otherwise it returns why the session must end, and any generation that it has
    /// founded for the next one.
    /// </summary>
    /// <param name="place">The generation to join.</param>
    /// <param name="pause">Returns the longest time between two quorum probes that write.</param>
    /// <param name="stop">Ends the attempts.</param>
    public async Task<(string? Why, ClusterGeneration? Next)> EnterAsync(
        ClusterGeneration place, Func<TimeSpan> pause, CancellationToken stop)
    {
        if (place.Founder) session.FormCluster();
        for (var tries = 0; !session.IsIn; tries++)
        {
            if (session.Ended.IsCompleted) return (await session.Ended, null);
            if (!place.Founder)
            {
                var reached = await AskAsync(place.Number, stop);
                var step = await LookAsync(place.Number, pause(), reached, stop);
                if (step == ClusterJoinStep.Follow) return ("a new management cluster was formed in the meantime", null);
                if (step == ClusterJoinStep.Begin)
                    return (
                        $"no member is left in management cluster {place.Number}",
                            await registry.BeginAsync(place.Number, place.Number + 1, stop));
            }
            await session.Ended.EndsWithinAsync(tries < FastAttempts ? FastRetry : SlowRetry, stop);
            stop.ThrowIfCancellationRequested();
        }
        return (null, null);
    }

    /// <summary>Sends a join request to the peers that pass the TLS probe, and returns those peers.</summary>
    private async Task<IReadOnlySet<MemberName>> AskAsync(long generation, CancellationToken stop)
    {
        var tried = await TlsProbe.TryAllAsync(trust, settings.Peers, stop);
        var reachable = tried.Where(t => t.Value.Length == 0).Select(t => t.Key).ToHashSet();
        if (reachable.Count > 0 && !reachable.SetEquals(_asked)) session.RequestJoin(reachable);
        _asked = reachable;
        var why = reachable.Count > 0 ? $"not accepted yet by {string.Join(", ", reachable.Order())}" : "no member is reachable";
        if (!session.IsIn) reporter.Report(new ClusterSystemState(generation, why, tried.ToImmutableSortedDictionary()));
        return reachable;
    }

    private async Task<ClusterJoinStep> LookAsync(long generation, TimeSpan pause, IReadOnlySet<MemberName> reached, CancellationToken stop)
    {
        if (await registry.ReadAsync(stop) is not { } now || session.IsIn) return ClusterJoinStep.Ask;
        var (first, at) = _first ??= (now, Stopwatch.GetTimestamp());
        // After this time, every running member has written two quorum probes.
        _longestPause = pause > _longestPause ? pause : _longestPause;
        var watched = Stopwatch.GetElapsedTime(at) > _longestPause * 2 + FastRetry;
        return ClusterFormationRules.Next(settings.Self, generation, first, now, watched, reached);
    }
}
