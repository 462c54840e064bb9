namespace ActorHa.Core;

/// <summary>What the rules would make of a command, beyond what its own entry says. It works on a copy of the state.</summary>
public static class Outlook
{
    /// <summary>Keeps a page short, and quick to make.</summary>
    private const int MostNamed = 20;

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
        var vms = StandbyRules.VmsOf(s, host);
        foreach (var vm in vms.Take(MostNamed))
        {
            if (s.Owns(host, vm) && StandbyRules.TargetOf(s, v, vm) is { } target)
                s = s.Evolve([.. MoveTargets.Along(s, vm).Prepend(vm).Select(one => Arrival(one, target))], s.Index + 1);
            yield return s.Owns(host, vm) ? $"{vm} stays ({StandbyRules.WhyKept(s, v, vm)})" : $"{vm} moves to {s.Vm(vm).Owner!.Host}";
        }
        if (vms.Count > MostNamed) yield return $"{vms.Count - MostNamed} more follow where there is room";

        VmAssigned Arrival(VmName vm, MemberName target) => new(vm, target, s.Host(target).Joined, s.LastEpoch.Next());
    }
}
