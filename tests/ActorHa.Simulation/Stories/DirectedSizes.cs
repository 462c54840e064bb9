using System.Collections.Immutable;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Stories of larger sites that lose as many hosts as their quorum allows. All VMs must run again without an operator.</summary>
public static class DirectedSizes
{
    private static readonly (SiteSize Size, int Losses)[] Sites = [(SiteSize.Three, 1), (SiteSize.Four, 2), (SiteSize.Six, 2)];

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        .. Sites.SelectMany(site => new[]
        {
            Story(site.Size, site.Losses, "power lost at once", Fate.Off),
            Story(site.Size, site.Losses, "hung at once", Fate.Hung),
            Story(site.Size, site.Losses, "split", Fate.Isolated),
            Story(site.Size, site.Losses, "power lost in turn", Fate.Off) with { Begin = w => w.Hosts[0].Machine.PowerOff(fence: false) },
        }),
        Story(SiteSize.Six, 3, "split into halves", Fate.Isolated) with { Core = 4 },
        Story(SiteSize.Four, 2, "split, with watchdogs only", Fate.Isolated) with
        {
            Variant = Site(SiteSize.Four) with { Watchdogs = new(WatchdogLevel.Only) },
        },
    ];

    /// <summary>Lets every VM run on any host.</summary>
    public static void Anywhere(Site.Builder site)
    {
        foreach (var (name, vm) in site.Vms.ToList()) site.Vms[name] = vm with { Hosts = [], Failover = true };
    }

    private static Variant Site(SiteSize size) => Variant.Plain with { Size = size, Vms = 6, Change = Anywhere };

    private static Base Story(SiteSize size, int losses, string name, Fate fate) =>
        new($"{size}: {name}", _ => { }, Length: 5, Site(size), Fate: fate) { Core = size.Count - 1, Losses = losses, Unattended = true };
}
