namespace ActorHa.Core;

/// <summary>What the rules would make of a command, beyond what its own entry says. It works on a copy of the state.</summary>
public static class CommandConsequences
{
    /// <summary>Keeps a page short, and quick to make.</summary>
    private const int MaxNamed = 20;

    /// <summary>Further clauses for a decision's explanation, each after a semicolon.</summary>
    public static string Of(ClusterState s, View v, Decision decision)
    {
        var after = s.Evolve(decision.Events, s.Index + 1);
        return string.Concat(decision.Events.SelectMany(e => e switch
        {
            StandbyBegan standby => OfStandby(after, v, standby.Host),
            VmWanted { Running: true } wanted => OfStart(after, v, wanted.Vm),
            _ => [],
        }).Select(clause => $"; {clause}"));
    }

    private static IEnumerable<string> OfStart(ClusterState s, View v, VmName vm) =>
        from outcome in new PlacementTrial(s, v, Eligibility.UsableHosts(s, v), new([])).Play([vm])
        let place = outcome.Target is { } host ? $"starts on {host}" : "does not run"
        select $"{outcome.Vm} {place}{(outcome.Reason.Length > 0 ? $": {outcome.Reason}" : "")}";

    private static IEnumerable<string> OfStandby(ClusterState s, View v, MemberName host)
    {
        foreach (var (vm, target, obstacle) in StandbyPlan.Of(s, v, host).Take(MaxNamed))
            yield return target is null ? $"{vm} stays ({obstacle})" : $"{vm} moves to {target}";
        var more = StandbyRules.VmsOf(s, host).Count - MaxNamed;
        if (more > 0) yield return $"{more} more follow where there is room";
    }
}
