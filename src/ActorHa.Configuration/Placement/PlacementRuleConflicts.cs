using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>A rule that can never hold.</summary>
/// <param name="Vm">The VM at which it is written.</param>
/// <param name="Key">The rule's key.</param>
/// <param name="Found">The configured value.</param>
/// <param name="Expected">A value that would work.</param>
/// <param name="Why">The cause.</param>
public sealed record PlacementRuleConflict(VmName Vm, string Key, string Found, string Expected, string Why);

/// <summary>
/// Finds placement rules that contradict each other, the VMs' lists of hosts, or the hosts' memory. For a given number of hosts it takes
/// time linear in the rules. With two hosts it finds every <c>apart-from</c> that cannot hold; for more, see
/// <see cref="AntiAffinitySearch"/>.
/// </summary>
public sealed class PlacementRuleConflicts
{
    private readonly ImmutableSortedDictionary<VmName, VmConfig> _vms;
    private readonly ImmutableSortedDictionary<MemberName, HostConfig> _hosts;
    private readonly VmRelations _rules;
    private readonly List<PlacementRuleConflict> _found = [];

    /// <summary>The hosts that are left for each group, which goes by its first VM.</summary>
    private readonly Dictionary<VmName, List<MemberName>> _left = [];

    /// <summary>For each group, the groups that it must run apart from, each with a rule that says so.</summary>
    private readonly Dictionary<VmName, Dictionary<VmName, (VmName Vm, VmName Other)>> _apart = [];

    private PlacementRuleConflicts(
        ImmutableSortedDictionary<VmName, VmConfig> vms, ImmutableSortedDictionary<MemberName, HostConfig> hosts) =>
        (_vms, _hosts, _rules) = (vms, hosts, VmRelations.Of(vms));

    /// <summary>The conflicts. A host with a memory of 0 counts as large enough.</summary>
    public static IReadOnlyList<PlacementRuleConflict> Find(
        ImmutableSortedDictionary<VmName, VmConfig> vms, ImmutableSortedDictionary<MemberName, HostConfig> hosts)
    {
        var search = new PlacementRuleConflicts(vms, hosts);
        if (hosts.IsEmpty) return [];
        foreach (var vm in search._rules.Placed)
        {
            if (search.GroupOf(vm) == vm) search.CheckGroup(vm);
            search.CheckPairs(vm);
        }
        // Each step relies on those before it.
        if (search._found.Count == 0) search.CheckCrowds();
        if (search._found.Count == 0) search.CheckHosts();
        if (search._found.Count == 0) search.CheckRest();
        return search._found;
    }

    private VmName GroupOf(VmName vm) => _rules.Group(vm)[0];

    private IEnumerable<VmName> Known(VmName vm, ImmutableArray<VmName> names) => names.Where(name => name != vm && _vms.ContainsKey(name));

    private void CheckGroup(VmName first)
    {
        var group = _rules.Group(first);
        var hosts = _left[first] = [.. _hosts.Keys.Where(host => group.All(vm => MayRunOn(_vms[vm], host)))];
        if (group.Count == 1) return;
        var at = group.First(vm => Known(vm, _vms[vm].With).Any());
        var memory = group.Sum(vm => _vms[vm].MemoryMb);
        if (hosts.Count == 0)
            _found.Add(new(at, "with", $"no host that {List(group)} may all run on", "a common host", "they must run together"));
        else if (hosts.TrueForAll(host => _hosts[host].MemoryMb is > 0 and var has && has < memory))
            _found.Add(new(
                at,
                "with",
                $"{Units.PrintMebibytes(memory)} for {List(group)}",
                $"at most {Units.PrintMebibytes(hosts.Max(host => _hosts[host].MemoryMb))}",
                "they must run together, and no host that they may run on has more"));

        static bool MayRunOn(VmConfig vm, MemberName host) => vm.Failover || vm.Hosts.IsEmpty ? vm.MayRunOn(host) : vm.Hosts[0] == host;
    }

    private void CheckPairs(VmName vm)
    {
        var (config, group) = (_vms[vm], GroupOf(vm));
        foreach (var other in Known(vm, config.ApartFrom))
        {
            if (GroupOf(other) == group) Together("apart-from", other);
            Link(group, GroupOf(other), (vm, other));
            Link(GroupOf(other), group, (vm, other));
        }
        foreach (var other in Known(vm, config.PreferApartFrom).Where(other => GroupOf(other) == group))
            Together("prefer-apart-from", other);
        if (config.PreferWith.IsEmpty) return;
        foreach (var other in _rules.ApartFrom(vm).Concat(_rules.PreferApartFrom(vm)).Intersect(config.PreferWith))
            _found.Add(new(vm, "prefer-with", $"{other}", "only one of the two rules", $"another rule keeps {vm} and {other} apart"));

        void Together(string key, VmName other) => _found.Add(new(
            vm, key, $"{other}", "only one of the two rules", $"\"with\" keeps {vm} and {other} together, directly or through other VMs"));
    }

    private void Link(VmName group, VmName other, (VmName, VmName) rule)
    {
        if (!_apart.TryGetValue(group, out var others)) _apart[group] = others = [];
        others.TryAdd(other, rule);
    }

    /// <summary>Looks around each group for more groups than they have hosts, all apart from each other.</summary>
    private void CheckCrowds()
    {
        var reported = new HashSet<VmName>();
        foreach (var (group, others) in _apart.Where(each => !reported.Contains(each.Key)))
        {
            var (crowd, hosts) = (new List<VmName> { group }, _left[group].ToHashSet());
            foreach (var other in others.Keys.Where(other => crowd.TrueForAll(_apart[other].ContainsKey)))
            {
                crowd.Add(other);
                hosts.UnionWith(_left[other]);
                if (crowd.Count <= hosts.Count) continue;
                reported.UnionWith(crowd);
                var few = string.Join(", ", hosts.Order());
                Refuse(others[other], $"{List(crowd)} must all run on different hosts, and may only use {few}");
                break;
            }
        }
    }

    /// <summary>A group with a single host takes it from the others. If both of two hosts are left, either will do.</summary>
    private void CheckHosts()
    {
        Propagate([.. _apart.Keys.Where(group => _left[group].Count == 1)]);
        foreach (var group in _apart.Keys.Where(group => _hosts.Count == 2 && _left[group].Count == 2))
        {
            _left[group].RemoveAt(1);
            Propagate([group]);
        }
    }

    private void CheckRest()
    {
        var search = new AntiAffinitySearch(_left, _apart.ToDictionary(group => group.Key, group => group.Value.Keys.ToHashSet()));
        foreach (var set in search.Impossible())
            Refuse(_apart[set[0]][set[1]], $"no choice of hosts keeps all the strict rules between {List([.. set.Order()])}");
    }

    private void Propagate(List<VmName> bound)
    {
        var open = new Queue<VmName>(bound);
        while (open.TryDequeue(out var group))
        {
            if (_left[group] is not [var host]) continue;
            foreach (var (other, rule) in _apart[group].Where(each => _left[each.Key].Remove(host)))
            {
                if (_left[other].Count == 1) open.Enqueue(other);
                else if (_left[other].Count == 0)
                    Refuse(rule, $"their hosts and the other strict rules leave {rule.Vm} and {rule.Other} no two different hosts");
            }
        }
    }

    private void Refuse((VmName Vm, VmName Other) rule, string why) =>
        _found.Add(new(rule.Vm, "apart-from", $"{rule.Other}", "prefer-apart-from, or more hosts", why));

    private static string List(IReadOnlyList<VmName> vms) =>
        vms.Count <= 8 ? string.Join(", ", vms) : $"{string.Join(", ", vms.Take(8))} and {vms.Count - 8} more";
}
