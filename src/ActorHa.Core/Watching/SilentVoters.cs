using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>This member has probed each voter's etcd, its own included.</summary>
/// <param name="Unanswered">The voters that have not answered.</param>
public sealed record VotersProbed(ImmutableArray<MemberName> Unanswered) : LocalReport;

/// <summary>The voters whose etcd does not answer this member. No fence depends on that.</summary>
public static class SilentVoters
{
    /// <summary>The time between two probes.</summary>
    public static readonly TimeSpan ProbeEvery = TimeSpan.FromSeconds(5);

    /// <summary>A voter that is back has answered within this time.</summary>
    public static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(30);

    /// <summary>The text of one alarm for each silent etcd. A member whose heartbeats have stopped too has other alarms.</summary>
    public static IEnumerable<(MemberName Voter, string Because)> Alarms(ClusterState s, View v)
    {
        foreach (var (voter, since) in v.SilentVoters)
        {
            var isRunning = voter == v.Self || v.Peer(voter).Verdict is Verdict.Alive or Verdict.Degraded or Verdict.Unheard;
            if (!isRunning || v.Now - since < AlarmAfter || v.HasJustReturned(voter, AnswersWithin)) continue;
            var silence = $"the etcd member of {voter} has not responded to this member for {(v.Now - since).TotalSeconds:0} s";
            yield return (voter, WatchdogTerms.CostOfSilentVoters(s, v) is { } cost ? $"{silence}: {cost}" : silence);
        }
    }

    /// <summary>The view after a round of probes.</summary>
    internal static View Learn(View v, VotersProbed probed, Instant now) => v with
    {
        SilentVoters = probed.Unanswered.ToImmutableSortedDictionary(voter => voter, voter => v.SilentVoters.GetValueOrDefault(voter, now)),
    };
}
