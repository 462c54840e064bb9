using System.Collections.Immutable;
using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Import;

/// <summary>
/// Proxmox VE's resource affinity rules, which are always strict. Like Proxmox VE, it leaves out rules that contradict each other.
/// </summary>
internal sealed class ProxmoxAffinity(ImportReport report)
{
    /// <summary>Leaving rules out may bring further conflicts to light. After so many rounds all are left out.</summary>
    private const int MaxRounds = 8;

    private readonly List<ProxmoxSectionEntry> _entries = [];

    /// <summary>Notes a rule, until all VMs are known.</summary>
    public void Add(ProxmoxSectionEntry rule) => _entries.Add(rule);

    /// <summary>Writes the rules into the VMs.</summary>
    public void Apply(ClusterDraft draft)
    {
        var vms = ProxmoxGuestKind.All.SelectMany(kind => draft.VmsOf(kind.Driver).Select(vm => (kind.ResourceOf(vm.Key), vm.Value)))
            .ToDictionary();
        var rules = _entries.Select(entry => Read(entry, vms, draft)).OfType<Rule>().ToList();
        for (var round = 1; Conflicts(rules, draft) is { Count: > 0 } conflicts; round++)
            rules.RemoveAll(rule => IsLeftOut(rule, conflicts, isLast: round == MaxRounds));
        Write(rules, draft);
        foreach (var rule in rules)
        {
            var names = string.Join(", ", rule.Vms.Select(vm => vm.Name));
            report.TakenOver(rule.Entry.At, $"{names} must run {(rule.IsTogether ? "together" : "apart")}, as {rule.Entry.Id} says");
        }
    }

    private Rule? Read(ProxmoxSectionEntry entry, Dictionary<string, VmDraft> known, ClusterDraft draft)
    {
        var affinity = entry.Keys.GetValueOrDefault("affinity");
        if (affinity is not ("positive" or "negative")) return LeaveOut(entry, "its affinity is neither positive nor negative");
        var vms = new List<VmDraft>();
        foreach (var resource in ProxmoxSectionReader.Words(entry.Keys.GetValueOrDefault("resources", "")).Distinct(StringComparer.Ordinal))
        {
            if (known.TryGetValue(resource, out var vm)) vms.Add(vm);
            else report.LeftOut(entry.At, $"{resource} in the rule {entry.Id}, which is not an imported virtual machine");
        }
        if (vms.Count < 2) return LeaveOut(entry, "it names fewer than two imported virtual machines");
        if (affinity == "negative" && vms.Count > Math.Max(2, draft.Hosts.Count))
            return LeaveOut(entry, "it keeps more virtual machines apart than there are hosts");
        return new(entry, affinity == "positive", vms);
    }

    private Rule? LeaveOut(ProxmoxSectionEntry entry, string why)
    {
        report.LeftOut(entry.At, $"the rule {entry.Id}: {why}");
        return null;
    }

    private bool IsLeftOut(Rule rule, Dictionary<string, PlacementRuleConflict> conflicts, bool isLast)
    {
        var conflict = rule.Vms.Select(vm => conflicts.GetValueOrDefault(vm.Name))
            .FirstOrDefault(found => found?.Key == (rule.IsTogether ? "with" : "apart-from"));
        if (conflict is null && !isLast) return false;
        var why = conflict?.Key == "with" ? conflict.Found : conflict?.Why;
        LeaveOut(rule.Entry, why is null ? "too many rules contradict each other" : $"it can never hold: {why}");
        return true;
    }

    /// <summary>The rules that <c>config check</c> would refuse, by VM. The hosts' memory is not known yet.</summary>
    private static Dictionary<string, PlacementRuleConflict> Conflicts(List<Rule> rules, ClusterDraft draft)
    {
        if (rules.Count == 0) return [];
        Write(rules, draft);
        var vms = draft.Vms.ToImmutableSortedDictionary(vm => new VmName(vm.Name), Config);
        // A cluster has at least two hosts, so placeholders stand in for those that the operator still has to add.
        var names = draft.Hosts.Select(host => host.Name).Concat(Enumerable.Range(1, 2).Skip(draft.Hosts.Count).Select(n => $"host {n}"));
        var hosts = names.ToImmutableSortedDictionary(host => new MemberName(host), _ => new HostConfig(0, []));
        return PlacementRuleConflicts.Find(vms, hosts).DistinctBy(conflict => conflict.Vm).ToDictionary(conflict => conflict.Vm.Value);

        static VmConfig Config(VmDraft vm) =>
            new(0, 0, vm.Placement.Failover, [.. (vm.Placement.Hosts ?? []).Select(MemberName.Of)], 0, default, default, vm.Driver, "")
            {
                With = [.. vm.With.Select(VmName.Of)],
                ApartFrom = [.. vm.ApartFrom.Select(VmName.Of)],
            };
    }

    /// <summary>A rule binds both VMs, so each names only those before it; and for "together" the first one is enough.</summary>
    private static void Write(List<Rule> rules, ClusterDraft draft)
    {
        foreach (var vm in draft.Vms)
        {
            vm.With.Clear();
            vm.ApartFrom.Clear();
        }
        foreach (var (_, isTogether, vms) in rules)
        {
            foreach (var (index, vm) in vms.Index().Skip(1))
            {
                if (isTogether) vm.With.Add(vms[0].Name);
                else vm.ApartFrom.UnionWith(vms.Take(index).Select(other => other.Name));
            }
        }
    }

    private sealed record Rule(ProxmoxSectionEntry Entry, bool IsTogether, List<VmDraft> Vms);
}
