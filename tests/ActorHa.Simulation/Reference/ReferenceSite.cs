using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Simulation.Everyday;
using ActorHa.World;

namespace ActorHa.Simulation.Reference;

/// <summary>A site of the everyday table, and what differs between its users.</summary>
/// <param name="Name">Its name in that table.</param>
/// <param name="Options">The words that follow that name in a story.</param>
public sealed record ReferenceSite(string Name, ImmutableArray<string> Options)
{
    /// <summary>The hypervisor is libvirt.</summary>
    public const string Libvirt = "libvirt";

    /// <summary>The first guest is a container.</summary>
    public const string Container = "container";

    /// <summary>The guests have health checks.</summary>
    public const string Health = "health";

    /// <summary>The pools are one third full, so that unsent writes can be kept.</summary>
    public const string RoomyPools = "roomy-pools";

    /// <summary>The members start from their history databases.</summary>
    public const string History = "history";

    /// <summary>A checkpoint is taken every few entries.</summary>
    public const string Checkpoints = "checkpoints";

    /// <summary>A machine boots in 20 s instead of 2 s.</summary>
    public const string SlowBoots = "slow-boots";

    /// <summary>A machine boots as in the everyday table, and a whole volume takes a minute.</summary>
    public const string RealTimes = "real-times";

    /// <summary>Before the repair, nobody attends for a while. See <see cref="UnattendedPhase"/>.</summary>
    public const string LeftAlone = "left-alone";

    /// <summary>By then every guest runs, and every watchdog is armed.</summary>
    private const double Settle = 20;

    private static readonly string[] Known =
        [Libvirt, Container, Health, RoomyPools, History, Checkpoints, SlowBoots, RealTimes, LeftAlone];

    /// <summary>Its definition.</summary>
    /// <exception cref="StoryException">There is no such site.</exception>
    public EverydaySite Definition => EverydaySite.All.FirstOrDefault(site => site.Name == Name)
        ?? throw new StoryException($"there is no site {Name}; known: {string.Join(", ", EverydaySite.All.Select(site => site.Name))}");

    /// <summary>Whether it has this option.</summary>
    public bool Has(string option) => Options.Contains(option);

    /// <summary>The same site without this option.</summary>
    public ReferenceSite Without(string option) => this with { Options = Options.Remove(option) };

    /// <summary>Sets it up in a world that has no power yet, and starts the guests.</summary>
    internal void Boot(WorldModel world, int seed)
    {
        if (Options.Except(Known).FirstOrDefault() is { } unknown)
            throw new StoryException($"a site has no option {unknown}; known: {string.Join(", ", Known)}");
        Variant.SetClocks(world, Variant.Alike);
        world.Rotates = true;
        if (Has(History)) world.Copies = new Random(seed);
        if (Has(Checkpoints)) world.CheckpointEvery = 10;
        var site = Has(Libvirt) ? Definition with { IsProxmox = false } : Definition;
        site.Protect(world, Settle, builder => Configure(builder, seed));
        if (site.HasReplicas && Has(RoomyPools)) world.Storage.Zfs.Fill(1.0 / 3);
        if (Has(SlowBoots)) world.BootTime = TimeSpan.FromSeconds(20);
        if (Has(RealTimes)) world.BootTime = TimeSpan.FromSeconds(SiteControls.HostBoot);
        world.Storage.Zfs.WholeVolume = TimeSpan.FromSeconds(Has(RealTimes) ? 60 : 5);
    }

    private void Configure(Site.Builder site, int seed)
    {
        var first = site.Vms.Keys.Min();
        if (Has(Container)) site.Vms[first] = site.Vms[first] with { Driver = "proxmox-lxc" };
        if (Has(Health)) HealthFaults.AddChecks(site, new Random(seed));
    }
}
