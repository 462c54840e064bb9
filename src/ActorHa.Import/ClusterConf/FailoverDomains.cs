using System.Xml.Linq;

namespace ActorHa.Import;

/// <summary>
/// Converts rgmanager's failover domains (hosts, their order, and whether other hosts are allowed) to a VM's <c>hosts</c> list.
/// </summary>
internal sealed class FailoverDomains
{
    /// <summary>Members without a number come last.</summary>
    private const int NoPriority = int.MaxValue;

    private readonly Dictionary<string, PlacementDraft> _domains = new(StringComparer.Ordinal);

    public FailoverDomains(ImportFile file, XElement manager, ClusterDraft draft, ImportReport report)
    {
        foreach (var domain in manager.One("failoverdomains").All("failoverdomain"))
        {
            if (domain.AttributeText("name") is not { } name) continue;
            var at = domain.At(file);
            if (!_domains.TryAdd(name, Read(file, domain, draft, report)))
            {
                report.LeftOut(at, $"a second failover domain {name}");
                continue;
            }
            report.TakenOver(at, $"the failover domain {name}: {Describe(_domains[name])}");
            if (!Is(domain, "nofailback"))
                report.Changed(at, $"{name}: VMs do not fail back automatically; use actorha vm move VM");
        }
    }

    /// <summary>The placement that a domain means; null where there is no such domain.</summary>
    public PlacementDraft? Find(string name) => _domains.GetValueOrDefault(name);

    private static PlacementDraft Read(ImportFile file, XElement domain, ClusterDraft draft, ImportReport report)
    {
        var members = new List<(string Host, int Priority)>();
        foreach (var node in domain.All("failoverdomainnode"))
            if (node.AttributeText("name") is not { } name || draft.FindHost(name) is not { } host)
                report.LeftOut(
                    node.At(file), $"{node.AttributeText("name") ?? "a host without a name"}, which is not a host of this cluster");
            else if (members.TrueForAll(m => m.Host != host.Name))
                members.Add((host.Name, NumberParser.Whole(node.AttributeText("priority")) ?? NoPriority));
        // The lowest number is preferred. Without "ordered", rgmanager ignores the numbers, so the file's order is kept.
        IEnumerable<string> hosts = Is(domain,
            "ordered") ? members.OrderBy(m => m.Priority).Select(m => m.Host) : members.Select(m => m.Host);
        var preferred = hosts.ToList();
        return Is(domain, "restricted") ? PlacementDraft.Only(preferred) : PlacementDraft.Preferring(preferred, draft);
    }

    private static string Describe(PlacementDraft placement)
    {
        if (placement.Hosts is not { Count: > 0 } hosts) return placement.Hosts is null ? "no remaining host" : "any host";
        return placement.Failover ? string.Join(", then ", hosts) : $"only {hosts[0]}";
    }

    private static bool Is(XElement domain, string attribute) => domain.AttributeText(attribute) is "1" or "yes" or "true" or "on";
}
