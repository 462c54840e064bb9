using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>This member has probed each voter's etcd, its own included.</summary>
/// <param name="Unanswered">The voters that have not answered.</param>
/// <param name="KeptUp">Whether each voter has kept up with the journal. See <see cref="VoterEvidence.IsNeededBy"/>.</param>
public sealed record VotersProbed(ImmutableArray<MemberName> Unanswered, IReadOnlyDictionary<MemberName, bool> KeptUp) : LocalReport;

/// <summary>The voters whose etcd does not answer this member, or does not keep up. No fence depends on that.</summary>
public static class SilentVoters
{
    /// <summary>The time between two probes.</summary>
    public static readonly TimeSpan ProbeEvery = TimeSpan.FromSeconds(5);

    /// <summary>A voter that is back has answered within this time.</summary>
    public static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan AlarmAfter = TimeSpan.FromSeconds(30);

    /// <summary>The text of one alarm for each such etcd. A member whose heartbeats have stopped too has other alarms.</summary>
    public static IEnumerable<(MemberName Voter, string Because)> Alarms(ClusterState s, View v)
    {
        foreach (var voter in v.SilentVoters.Keys.Union(v.VoterEvidence.Keys))
        {
            var isRunning = voter == v.Self || v.Peer(voter).Verdict is Verdict.Alive or Verdict.Degraded or Verdict.Unheard;
            if (!isRunning || v.HasJustReturned(voter, AnswersWithin)) continue;
            if ((Silence(s, v, voter) ?? Unreliability(s, v, voter)) is { } because) yield return (voter, because);
        }
    }

    /// <summary>The view after a round of probes.</summary>
    internal static View Learn(View v, VotersProbed probed, Instant now) => v with
    {
        SilentVoters = probed.Unanswered.ToImmutableSortedDictionary(voter => voter, voter => v.SilentVoters.GetValueOrDefault(voter, now)),
        VoterEvidence = probed.KeptUp.ToImmutableSortedDictionary(voter => voter.Key, voter => v.EvidenceOf(voter.Key).After(voter.Value)),
    };

    private static string? Silence(ClusterState s, View v, MemberName voter)
    {
        if (!v.SilentVoters.TryGetValue(voter, out var since) || v.Now - since < AlarmAfter) return null;
        var silence = $"the etcd member of {voter} has not responded to this member for {(v.Now - since).TotalSeconds:0} s";
        return WatchdogTerms.CostOfVoters(s, v) is { } cost ? $"{silence}: {cost}" : silence;
    }

    /// <summary>Without a majority no voter keeps up, and that has its own alarm.</summary>
    private static string? Unreliability(ClusterState s, View v, MemberName voter) =>
        v.Quorate && v.EvidenceOf(voter).ShowsDamage && WatchdogTerms.CostOfVoters(s, v) is { } cost
            ? $"the etcd member of {voter} is too slow, or is lost again and again: {cost}"
            : null;
}
