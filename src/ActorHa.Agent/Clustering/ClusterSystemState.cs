using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Clustering;

/// <summary>How the site system stands on this member.</summary>
/// <param name="Line">The number of the cluster that it is in, or asks to be let into; 0 = none.</param>
/// <param name="WhyNot">Why it is in no cluster; empty = it is in one.</param>
/// <param name="Peers">Of each other member why its site system is not reached; empty = it is. Who is missing was not tried.</param>
public sealed record ClusterSystemState(long Line, string WhyNot, ImmutableSortedDictionary<MemberName, string> Peers)
{
    /// <summary>This member is in the cluster of all members.</summary>
    public bool IsIn => WhyNot.Length == 0;

    /// <summary>Who is apart, and since when by <see cref="Stopwatch"/>: this member if it is in none, else who is not reached.</summary>
    public ImmutableSortedDictionary<MemberName, long> Apart { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>In no cluster.</summary>
    public static ClusterSystemState Out(string because) => new(0, because, ImmutableSortedDictionary<MemberName, string>.Empty);

    /// <summary>For the log.</summary>
    public override string ToString()
    {
        var there = Peers.Where(p => p.Value.Length == 0).Select(p => p.Key).ToList();
        var away = Peers.Where(p => p.Value.Length > 0).Select(p => $"; {p.Key}: {p.Value}");
        var with = there.Count > 0 ? $"with {string.Join(", ", there)}" : "alone";
        return (IsIn ? $"management cluster {Line} {with}" : $"no management cluster: {WhyNot}") + string.Concat(away);
    }
}

/// <summary>Keeps the newest state for whoever looks, and tells the log what is news.</summary>
internal sealed class ClusterStateReporter(MemberName self, ILogger log)
{
    private volatile ClusterSystemState _now = ClusterSystemState.Out("not started yet");

    public ClusterSystemState Now => _now;

    public ILogger Log => log;

    public void Say(ClusterSystemState now)
    {
        var before = _now;
        var apart = now.IsIn ? now.Peers.Where(p => p.Value.Length > 0).Select(p => p.Key) : [self];
        long Since(MemberName member) => before.Apart.GetValueOrDefault(member, Stopwatch.GetTimestamp());
        _now = now with { Apart = apart.ToImmutableSortedDictionary(m => m, Since) };
        if ($"{now}" != $"{before}") ClusterLog.Said(log, now);
    }

    public void Downed(MemberName member, string why) => ClusterLog.Downed(log, member, why);
}

internal static partial class ClusterLog
{
    [LoggerMessage(600, LogLevel.Information, "{State}")]
    public static partial void Said(ILogger log, ClusterSystemState state);

    [LoggerMessage(601, LogLevel.Information, "{Member} is removed from the management cluster: {Why}")]
    public static partial void Downed(ILogger log, MemberName member, string why);
}
