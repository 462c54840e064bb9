using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Draws placement rules, a start order and failback for a site. Its strict rules may be impossible to meet all at once.</summary>
public static class RandomRules
{
    /// <summary>Adds them to the site's VMs.</summary>
    public static void Draw(Site.Builder site, Random random)
    {
        // Any order that follows this list has no cycle, whatever the priorities are.
        var names = site.Vms.Keys.OrderBy(_ => random.Next()).ToList();
        for (var rules = 1 + random.Next(names.Count); rules > 0 && names.Count > 1; rules--)
        {
            var later = random.Next(1, names.Count);
            var (name, other) = (names[later], names[random.Next(later)]);
            var vm = site.Vms[name];
            site.Vms[name] = random.Next(8) switch
            {
                0 or 1 => vm with { With = Add(vm.With, other) },
                2 or 3 => vm with { ApartFrom = Add(vm.ApartFrom, other) },
                4 => vm with { PreferWith = Add(vm.PreferWith, other) },
                5 => vm with { PreferApartFrom = Add(vm.PreferApartFrom, other) },
                _ => vm with { After = Add(vm.After, other), AfterTimeout = TimeSpan.FromSeconds(5 + random.Next(20)) },
            };
            var relations = VmRelations.Of(site.Vms.ToImmutableSortedDictionary());
            if (names.Exists(one => relations.ApartFrom(one).Intersect(relations.With(one)).Any())) site.Vms[name] = vm;
        }
        if (random.Next(2) == 0) return;
        foreach (var name in names.Where(name => !site.Vms[name].Hosts.IsEmpty && random.Next(4) > 0))
            site.Vms[name] = site.Vms[name] with { Failback = true, FailbackAfter = TimeSpan.FromSeconds(5 + random.Next(30)) };
    }

    private static ImmutableArray<VmName> Add(ImmutableArray<VmName> list, VmName vm) => list.Contains(vm) ? list : list.Add(vm);
}
