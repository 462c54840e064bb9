using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The keys of a VM for start order, placement rules and failback.</summary>
internal static class PlacementKeys
{
    /// <summary>Looking for a similar name reads all names, so it is done only for the first unknown ones.</summary>
    private const int MaxSuggestions = 10;

    private static readonly string[] Lists = ["after", "with", "apart-from", "prefer-with", "prefer-apart-from"];

    /// <summary>The VM with these keys. Whether the names exist is checked by <see cref="Check"/>.</summary>
    public static VmConfig Read(Section section, VmConfig vm)
    {
        var failback = section.Boolean("failback");
        if (failback && vm.Hosts.IsEmpty && !section.IsBad("hosts"))
            section.Violate("failback", "failback = yes and no hosts", "a list in hosts", "it fails back to the first entry of hosts");
        return vm with
        {
            After = Names(section, "after"),
            AfterTimeout = section.Duration("after-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromHours(12)),
            With = Names(section, "with"),
            ApartFrom = Names(section, "apart-from"),
            PreferWith = Names(section, "prefer-with"),
            PreferApartFrom = Names(section, "prefer-apart-from"),
            Failback = failback,
            FailbackRestart = section.Boolean("failback-restart"),
            FailbackAfter = section.Duration("failback-after", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)),
        };
    }

    /// <summary>Refuses unknown names, cycles and rules that can never hold.</summary>
    public static void Check(
        IEnumerable<(string Name, Section Section)> entries,
        ImmutableSortedDictionary<VmName, VmConfig> vms,
        ImmutableSortedDictionary<MemberName, HostConfig> hosts)
    {
        var sections = entries.ToDictionary(entry => new VmName(entry.Name), entry => entry.Section);
        var suggestions = MaxSuggestions;
        foreach (var (vm, section) in sections)
        {
            foreach (var key in Lists.Where(key => section.Sets(key) && !section.IsBad(key)))
            {
                var seen = new HashSet<string>(StringComparer.Ordinal);
                foreach (var item in section.Texts(key))
                {
                    if (item.Text == vm.Value) section.Refuse(key, item.Origin, $"{vm} itself", "another VM");
                    else if (!vms.ContainsKey(new(item.Text))) section.Refuse(key, item.Origin, item.Describe(), Meant(item.Text, vm));
                    else if (!seen.Add(item.Text)) section.Refuse(key, item.Origin, $"{item.Text} twice", "each VM once");
                }
            }
        }
        // Invalid values were already reported, and would look like contradictions.
        if (sections.Values.Any(section => section.IsBad("hosts") || section.IsBad("failover"))) return;
        foreach (var (vm, key, found, expected, why) in StartOrderCycles.Find(vms).Concat(PlacementRuleConflicts.Find(vms, hosts)))
            sections[vm].Violate(key, found, expected, why);

        string Meant(string name, VmName self) =>
            suggestions-- > 0 && NearestName.Of(name, vms.Keys.Where(vm => vm != self).Select(vm => vm.Value)) is { } near
                ? $"\"{near}\""
                : "a name from cluster.vms";
    }

    private static ImmutableArray<VmName> Names(Section section, string key) =>
        [.. section.Texts(key).Select(item => new VmName(item.Text))];
}
