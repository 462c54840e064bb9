using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// For each VM that does not run, the hosts that have confirmed since its last run that they do not have it, by a release or a search. Its
/// hypervisor's configuration may be moved away from those. An agent that has not read those entries makes all hosts search.
/// </summary>
public sealed record ClearHosts(ImmutableSortedDictionary<VmName, ImmutableSortedSet<MemberName>> ByVm)
{
    /// <summary>Nothing is known.</summary>
    public static readonly ClearHosts None = new(ImmutableSortedDictionary<VmName, ImmutableSortedSet<MemberName>>.Empty);

    /// <summary>The hosts that are clear of this VM.</summary>
    public ImmutableSortedSet<MemberName> Of(VmName vm) => ByVm.GetValueOrDefault(vm) ?? [];

    /// <summary>What is known after the entry that leads from one state to the other.</summary>
    internal ClearHosts Learn(ClusterState before, ClusterState after)
    {
        if (ReferenceEquals(before.Vms, after.Vms)) return this;
        var all = ByVm;
        var earlier = new VmCursor<VmState>(before.Derived.Vms);
        foreach (var (vm, now) in after.Derived.Vms)
        {
            var was = earlier.Find(vm) ?? VmState.New;
            if (ReferenceEquals(was, now)) continue;
            if (now.Active || now.Search is not null) all = all.Remove(vm);
            else if (was.Search is { Hosts.IsEmpty: false } some) all = all.SetItem(vm, some.Hosts);
            else if (was.Search is not null) all = all.SetItem(vm, [.. after.Hosts.Where(h => h.Value.IsLiving).Select(h => h.Key)]);
            else if (was.Owner is { } owner && now.Owner is null) all = all.SetItem(vm, Of(vm).Add(owner.Host));
        }
        return ReferenceEquals(all, ByVm) ? this : new(all);
    }
}
