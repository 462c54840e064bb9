using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Clustering;

/// <summary>The state of the management cluster, as this member sees it.</summary>
/// <param name="Generation">The generation that this member is in or is joining; 0 = none.</param>
/// <param name="WhyNot">Why this member has not joined; empty = it has.</param>
/// <param name="Peers">Why each peer is unreachable; empty = it is reachable. Peers that were not tried are absent.</param>
public sealed record ClusterSystemState(long Generation, string WhyNot, ImmutableSortedDictionary<MemberName, string> Peers)
{
    /// <summary>This member is in the cluster of all members.</summary>
    public bool IsIn => WhyNot.Length == 0;

    /// <summary>
    /// The unreachable peers, or this member itself if it has not joined, each with the <see cref="Stopwatch"/> timestamp when that
    /// began.
    /// </summary>
    public ImmutableSortedDictionary<MemberName, long> Apart { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>The state of a member that has not joined.</summary>
    public static ClusterSystemState NotJoined(string because) => new(0, because, ImmutableSortedDictionary<MemberName, string>.Empty);

    /// <summary>Describes the state for the log.</summary>
    public override string ToString()
    {
        var there = Peers.Where(p => p.Value.Length == 0).Select(p => p.Key).ToList();
        var away = Peers.Where(p => p.Value.Length > 0).Select(p => $"; {p.Key}: {p.Value}");
        var with = there.Count > 0 ? $"with {string.Join(", ", there)}" : "alone";
        return (IsIn ? $"management cluster {Generation} {with}" : $"no management cluster: {WhyNot}") + string.Concat(away);
    }
}

/// <summary>Publishes the management cluster's state to other threads, and logs its changes.</summary>
internal sealed class ClusterStateReporter(MemberName self, ILogger log)
{
    private volatile ClusterSystemState _now = ClusterSystemState.NotJoined("not started yet");

    public ClusterSystemState Now => _now;

    public ILogger Log => log;

    public void Report(ClusterSystemState now)
    {
        var before = _now;
        var apart = now.IsIn ? now.Peers.Where(p => p.Value.Length > 0).Select(p => p.Key) : [self];
        long Since(MemberName member) => before.Apart.GetValueOrDefault(member, Stopwatch.GetTimestamp());
        _now = now with { Apart = apart.ToImmutableSortedDictionary(m => m, Since) };
        if ($"{now}" != $"{before}") ClusterLog.StateChanged(log, now);
    }

    public void Downed(MemberName member, string why) => ClusterLog.Downed(log, member, why);
}

internal static partial class ClusterLog
{
    [LoggerMessage(600, LogLevel.Information, "{State}")]
    public static partial void StateChanged(ILogger log, ClusterSystemState state);

    [LoggerMessage(601, LogLevel.Information, "{Member} is removed from the management cluster: {Why}")]
    public static partial void Downed(ILogger log, MemberName member, string why);
}
