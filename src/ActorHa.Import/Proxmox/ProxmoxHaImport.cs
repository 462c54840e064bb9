using ActorHa.Core;

namespace ActorHa.Import;

/// <summary>
/// Imports the settings of Proxmox VE's HA: resources.cfg, with groups.cfg (up to version 8) or rules.cfg (from 9 on). It also warns that
/// two HA managers must not manage the same VM.
/// </summary>
internal sealed class ProxmoxHaImport(ImportReport report)
{
    /// <summary>The keys that the import knows, for each kind of entry.</summary>
    private static readonly Dictionary<string, string[]> KnownKeys = new(StringComparer.Ordinal)
    {
        ["vm"] = ["state", "group", "failback", "max_restart", "max_relocate", "comment"],
        ["group"] = ["nodes", "restricted", "nofailback", "comment"],
        ["node-affinity"] = ["resources", "nodes", "strict", "affinity", "disable", "comment"],
        ["resource-affinity"] = ["resources", "affinity", "disable", "comment"],
    };

    private readonly Dictionary<string, ProxmoxSectionEntry> _resources = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ProxmoxSectionEntry> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ProxmoxSectionEntry> _rules = new(StringComparer.Ordinal);
    private readonly Dictionary<ProxmoxSectionEntry, List<(string Host, int Priority)>> _members = new(ReferenceEqualityComparer.Instance);
    private readonly ProxmoxAffinity _affinity = new(report);
    private readonly List<(VmDraft Vm, ProxmoxSectionEntry Place)> _failingBack = [];

    /// <summary>Whether a path is one of the HA files.</summary>
    public static bool Knows(string path) => Path.GetFileName(path) is "resources.cfg" or "groups.cfg" or "rules.cfg";

    /// <summary>Reads one of the HA files.</summary>
    public void Read(ImportFile file)
    {
        var entries = ProxmoxSectionReader.Read(file);
        foreach (var entry in entries) ReportUnknownKeys(entry);
        switch (Path.GetFileName(file.Name))
        {
            case "resources.cfg":
                foreach (var entry in entries.Where(IsGuest)) _resources[$"{entry.Kind}:{entry.Id}"] = entry;
                foreach (var entry in entries.Where(e => !IsGuest(e)))
                    report.LeftOut(entry.At, $"{entry.Kind}:{entry.Id}: ActorHa runs virtual machines and containers only");
                break;
            case "groups.cfg":
                foreach (var entry in entries) _groups[entry.Id] = entry;
                break;
            default:
                foreach (var entry in entries) ReadRule(entry);
                break;
        }
    }

    /// <summary>Imports a VM's HA resource, if it has one, and reports the conflicts.</summary>
    public void Judge(string id, VmDraft vm, string? home, ClusterDraft draft)
    {
        if (!_resources.TryGetValue(id, out var resource)) return;
        report.Unsafe(resource.At,
            $"{vm.Name}: Proxmox VE's HA also manages it, and only one HA manager may: run ha-manager remove {id}");
        if (resource.Keys.GetValueOrDefault("state") is ("stopped" or "disabled") and var state)
            report.Unsafe(resource.At,
                $"{vm.Name} was kept off (state {state}), and ActorHa starts it: remove it from the configuration to keep it off");
        vm.MaxRestarts = NumberParser.Whole(resource.Keys.GetValueOrDefault("max_restart"), 0, 1000) ?? vm.MaxRestarts;
        var place = _rules.GetValueOrDefault(id) ?? _groups.GetValueOrDefault(resource.Keys.GetValueOrDefault("group", ""));
        if (place is null) return;
        vm.Placement = Place(place, home, draft);
        report.TakenOver(place.At, $"{vm.Name} may run on {string.Join(", then ", vm.Placement.Hosts ?? [])}, as {place.Id} says");
        if (resource.Keys.GetValueOrDefault("failback") != "0" && !place.Is("nofailback")) _failingBack.Add((vm, place));
    }

    /// <summary>Imports affinity rules and failback. Call it after all VMs and their host dependencies have been read.</summary>
    public void Finish(ClusterDraft draft)
    {
        _affinity.Apply(draft);
        foreach (var (vm, place) in _failingBack)
        {
            if (vm.Placement is not { Failover: true, Hosts: [var first, _, ..] hosts } || _members[place] is not [_, ..] named) continue;
            var highest = named.Max(m => m.Priority);
            var best = named.Count(m => m.Priority == highest);
            if (best == 1)
            {
                vm.Placement = vm.Placement with { Failback = true };
                if (DriverCapabilities.Of(vm.Driver).WhyNeverLive is { } why)
                    report.Changed(place.At, $"{vm.Name} fails back to {first} only with failback-restart = yes, because {why}");
                else report.TakenOver(place.At, $"{vm.Name} fails back to {first}, by live migration only");
            }
            else if (best < hosts.Count)
                report.LeftOut(place.At, $"the failback of {vm.Name}: {place.Id} prefers {best} hosts equally, and failback needs one");
        }
    }

    private static bool IsGuest(ProxmoxSectionEntry entry) => entry.Kind is "vm" or "ct";

    /// <summary>A newer Proxmox VE may have a key that turns a rule's meaning round.</summary>
    private void ReportUnknownKeys(ProxmoxSectionEntry entry)
    {
        if (!KnownKeys.TryGetValue(IsGuest(entry) ? "vm" : entry.Kind, out var known) || entry.Is("disable")) return;
        foreach (var key in entry.Keys.Keys.Except(known))
        {
            var what = $"the key {key} of {entry.Kind}:{entry.Id}";
            if (IsGuest(entry)) report.LeftOut(entry.At, $"{what}, which is not known");
            else report.Unsafe(entry.At, $"{what} is not known, and was skipped: check where its VMs may run");
        }
    }

    private void ReadRule(ProxmoxSectionEntry rule)
    {
        if (rule.Is("disable")) report.LeftOut(rule.At, $"the rule {rule.Id}, which is disabled");
        else if (rule.Kind == "resource-affinity") _affinity.Add(rule);
        else if (rule.Kind != "node-affinity") report.LeftOut(rule.At, $"the rule {rule.Id}: its type {rule.Kind} is not known");
        else if (rule.Keys.GetValueOrDefault("affinity", "positive") is not ("positive" or "negative"))
            report.LeftOut(rule.At, $"the rule {rule.Id}: its affinity is neither positive nor negative");
        else
        {
            foreach (var resource in ProxmoxSectionReader.Words(rule.Keys.GetValueOrDefault("resources", ""))) _rules[resource] = rule;
        }
    }

    /// <summary>In Proxmox VE the higher priority is preferred. Among equal hosts, the VM's present node comes first.</summary>
    private PlacementDraft Place(ProxmoxSectionEntry place, string? home, ClusterDraft draft)
    {
        if (!_members.TryGetValue(place, out var hosts)) _members[place] = hosts = Members(place, draft);
        var preferred = hosts.OrderByDescending(m => m.Priority).ThenByDescending(m => m.Host == home).Select(m => m.Host).ToList();
        return place.Is("restricted") || place.Is("strict") ? PlacementDraft.Only(preferred) : PlacementDraft.Preferring(preferred, draft);
    }

    private List<(string Host, int Priority)> Members(ProxmoxSectionEntry place, ClusterDraft draft)
    {
        var hosts = new List<(string Host, int Priority)>();
        foreach (var node in ProxmoxSectionReader.Words(place.Keys.GetValueOrDefault("nodes", "")))
        {
            var parts = node.Split(':', 2);
            if (draft.FindHost(parts[0]) is not { } host)
            {
                report.LeftOut(place.At, $"{parts[0]} in {place.Id}, which is not a known host");
                continue;
            }
            if (hosts.Exists(m => m.Host == host.Name)) continue;
            hosts.Add((host.Name, NumberParser.Whole(parts.ElementAtOrDefault(1)) ?? 0));
        }
        if (place.Keys.GetValueOrDefault("affinity") != "negative") return hosts;
        // A negative rule lists the nodes to avoid.
        return [.. draft.Hosts.Select(host => host.Name).Except(hosts.Select(m => m.Host)).Select(host => (host, 0))];
    }
}
