namespace ActorHa.Core;

/// <summary>Which hosts could still write to the journal after the loss of one, by what every member sees of the voters.</summary>
/// <param name="v">This member's view.</param>
/// <param name="lost">The host that is lost.</param>
/// <param name="facts">The voters, and which of them each member does not reach.</param>
internal sealed class QuorumForecast(View v, MemberName lost, ForecastFacts facts)
{
    private readonly List<MemberName> _left = [.. facts.Voters.Where(voter => voter != lost && !IsDown(v, facts, voter))];

    /// <summary>Why none of these hosts would have quorum; null if one would.</summary>
    public string? WhyNone(IReadOnlyCollection<MemberName> hosts)
    {
        if (!v.Quorate) return $"{v.Self} has no quorum";
        if (!IsMajority(_left.Count))
        {
            var down = facts.Voters.Where(voter => voter != lost).Except(_left).ToList();
            return down.Count == 0
                ? "too few voters would be left for a quorum"
                : $"with {string.Join(", ", down)} down, quorum would be lost";
        }
        if (hosts.Count == 0 || hosts.Any(HasQuorum)) return null;
        return WhyNoQuorum(hosts.Min());
    }

    /// <summary>A host without quorum is still heard, so placement leaves VMs to it that it never starts.</summary>
    public VmForecast Correct(VmForecast outcome) =>
        outcome.Target is { } host && !HasQuorum(host) ? new(outcome.Vm, null, WhyNoQuorum(host)) : outcome;

    /// <summary>
    /// Any voter that reaches a majority may be elected. The host must reach each of them, directly or through another voter.
    /// </summary>
    private bool HasQuorum(MemberName host)
    {
        var leaders = _left.FindAll(voter => IsMajority(_left.Count(other => AreLinked(voter, other))));
        return leaders.Count > 0 && leaders.TrueForAll(leader => _left.Exists(voter => AreLinked(host, voter) && AreLinked(voter, leader)));
    }

    private string WhyNoQuorum(MemberName host)
    {
        var unreached = _left.FindAll(voter => !AreLinked(host, voter));
        return unreached.Count == 0
            ? "the voters that are left do not reach each other, so quorum would be lost"
            : $"{host} does not reach {string.Join(", ", unreached)}, so it would have no quorum";
    }

    private bool IsMajority(int voters) => voters > facts.Voters.Count / 2;

    /// <summary>A connection needs both directions, so the report of either side counts.</summary>
    private bool AreLinked(MemberName member, MemberName voter)
    {
        if (Misses(member, voter)) return false;
        return !_left.Contains(member) || !Misses(voter, member);
    }

    private bool Misses(MemberName member, MemberName voter) => ReportOf(v, facts, member)?.Contains(voter) == true;

    /// <summary>A voter knows best whether its own etcd member runs. Without its report, this member's view counts.</summary>
    private static bool IsDown(View v, ForecastFacts facts, MemberName voter)
    {
        if (voter != v.Self && v.Peer(voter).Verdict is Verdict.Silent or Verdict.PoweredOff) return true;
        return (ReportOf(v, facts, voter) ?? facts.SilentVoters).Contains(voter);
    }

    private static IReadOnlyCollection<MemberName>? ReportOf(View v, ForecastFacts facts, MemberName member) =>
        member == v.Self ? facts.SilentVoters : facts.SilentVotersOf(member);
}
