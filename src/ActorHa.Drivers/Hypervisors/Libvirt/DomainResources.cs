using System.Xml.Linq;
using ActorHa.Configuration;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>The console ports, huge pages and processors that a domain needs and this host cannot give it now.</summary>
internal static class DomainResources
{
    private const long Mebibyte = 1 << 20;

    internal static IEnumerable<string> Missing(XElement element, HostResources host)
    {
        var domain = LibvirtDomain.Of(element);
        List<string> taken = [.. Ports(domain), .. HugePages(domain, host)];
        // During a migration, the domain's own process here has them.
        string[] own = [$"guest={domain.Name},", .. domain.Uuid is { } uuid ? [$"{uuid}"] : Array.Empty<string>()];
        if (taken.Count > 0 && host.HasProcess(own)) taken.Clear();
        var sets = element.Elements("vcpu").Concat(element.Elements("cputune").Elements()).Attributes("cpuset").Select(set => set.Value);
        return taken.Concat(sets.Where(set => !host.HasProcessors(set)).Select(set => $"the pinned processors {set}"));
    }

    private static IEnumerable<string> Ports(LibvirtDomain domain) =>
        from console in domain.ConsolePorts()
        where HostResources.IsPortInUse(console.Port, console.Address)
        select $"the console port {console.Port} (it is in use)";

    /// <summary>Pages of several sizes are shared out by NUMA node, so one page of each is all that is asked for then.</summary>
    private static IEnumerable<string> HugePages(LibvirtDomain domain, HostResources host) =>
        from size in domain.HugePageSizes
        let needed = domain.HugePageSizes.Count == 1 ? domain.GuestBytes : size
        where host.FreeInHugePages(size) < needed
        select $"{needed / Mebibyte} MiB of free huge pages";
}
