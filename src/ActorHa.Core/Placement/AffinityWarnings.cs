namespace ActorHa.Core;

/// <summary>
/// Reports placement rules that are broken: by a new rule, a migration outside ActorHa, or a move of a group that failed halfway. No
/// running VM is stopped for them.
/// </summary>
internal static class AffinityWarnings
{
    /// <summary>An alarm for each strict rule that is broken, and a note for each preferred one.</summary>
    public static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var warning in s.Derived.AffinityWarnings) no.Add(warning);
        return null;
    }

    /// <summary>Derives them from the state, the same on each member.</summary>
    internal static IEnumerable<Refusal> Work(ClusterState s)
    {
        var rules = s.Derived.Relations;
        foreach (var vm in rules.Placed)
        {
            if (SettledOn(s, vm) is not { } host) continue;
            // Each pair is reported once, at the less important VM, which is the one to move.
            foreach (var other in rules.ApartFrom(vm).Where(other => IsBefore(other, vm) && SettledOn(s, other) == host))
                yield return Alarm(vm, $"must run apart from {other}, but both are on {host}: actorha vm move {vm}");
            var leader = rules.Group(vm).First(other => SettledOn(s, other) is not null);
            if (SettledOn(s, leader) is { } there && there != host && !rules.Group(vm).Any(other => s.Vm(other).GroupMoveFrom is not null))
                yield return Alarm(vm, $"must run with {leader}, but is on {host} and {leader} on {there}: actorha vm move {vm} {there}");
            foreach (var other in rules.PreferApartFrom(vm).Where(other => IsBefore(other, vm) && SettledOn(s, other) == host))
                yield return new(vm.Value, $"{vm} should run apart from {other}, but both are on {host}");
            foreach (var other in rules.PreferWith(vm).Where(other => IsBefore(other, vm)))
                if (SettledOn(s, other) is { } away && away != host)
                    yield return new(vm.Value, $"{vm} should run with {other}, but is on {host} and {other} on {away}");
        }

        bool IsBefore(VmName one, VmName other) =>
            (-s.Config.Vms[one].Priority, one).CompareTo((-s.Config.Vms[other].Priority, other)) < 0;
    }

    private static Refusal Alarm(VmName vm, string text) => new(vm.Value, $"{vm} {text}", AlarmKind.PlacementRule);

    /// <summary>The VM's host, unless it is on its way from there.</summary>
    private static MemberName? SettledOn(ClusterState s, VmName vm)
    {
        if (!s.IsOwned(vm) || s.Vm(vm) is not { MoveTo: null, Stop: null, Owner.Host: var host }) return null;
        return s.Host(host).Leaving || s.OperationOf(vm) is { IsMigration: true } ? null : host;
    }
}
