using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>Where a site's guests have their disks.</summary>
public enum SiteStorage
{
    /// <summary>On an NFS server, which the hosts reach over their main link.</summary>
    Nfs,

    /// <summary>In the chassis, whatever the network does.</summary>
    Chassis,

    /// <summary>On each host, replicated by Proxmox VE.</summary>
    Zfs,

    /// <summary>On each host, mirrored by DRBD.</summary>
    Drbd,
}

/// <summary>A site as the manual describes it, with the settings that <c>actorha init</c> writes.</summary>
/// <param name="Name">Its name in the table.</param>
/// <param name="Description">What it has, for the manual.</param>
/// <param name="Storage">Its storage.</param>
/// <param name="Devices">Its fence levels.</param>
public sealed record EverydaySite(string Name, string Description, SiteStorage Storage, ImmutableArray<DeviceKind> Devices)
{
    /// <summary>The bound of a replicated guest's loss.</summary>
    public static readonly TimeSpan MaxDataLoss = TimeSpan.FromMinutes(5);

    /// <summary>Each host has a guest that can fail over, and the first also has one that cannot.</summary>
    public static readonly ImmutableArray<EverydayGuest> Guests =
        [new(new("mail"), 0, FailsOver: true), new(new("blogs"), 1, FailsOver: true), new(new("voice"), 0, FailsOver: false)];

    /// <summary>All sites.</summary>
    public static readonly ImmutableArray<EverydaySite> All =
    [
        new("bmc", "Proxmox VE on NFS, with BMCs, one switch and a QDevice", SiteStorage.Nfs, [DeviceKind.Bmc]),
        new("watchdog", "the same with watchdogs", SiteStorage.Nfs, [DeviceKind.Bmc]) { HasWatchdogs = true },
        new("two-links", "the same with watchdogs and a direct cable between the hosts", SiteStorage.Nfs, [DeviceKind.Bmc])
        {
            HasWatchdogs = true,
            HasSecondLink = true,
        },
        new("zfs", "Proxmox VE with ZFS replication, smart plugs and a QDevice", SiteStorage.Zfs, [DeviceKind.Plug]),
        new("drbd", "libvirt on DRBD, with BMCs and a PDU as second level", SiteStorage.Drbd, [DeviceKind.Bmc, DeviceKind.Pdu]),
        new("chassis", "Proxmox VE in an Intel Modular Server, with a QDevice", SiteStorage.Chassis, [DeviceKind.Chassis]),
        new("distant", "as *watchdog*, with a witness that is 100 ms away and does not fence", SiteStorage.Nfs, [DeviceKind.Bmc])
        {
            HasWatchdogs = true,
            WitnessRoundTrip = WitnessDistance.Limit,
        },
    ];

    /// <summary>Whether the hosts have drilled watchdogs.</summary>
    public bool HasWatchdogs { get; init; }

    /// <summary>The round trip of the witness's line; zero in a LAN.</summary>
    public TimeSpan WitnessRoundTrip { get; init; }

    /// <summary>Whether a second link connects the hosts.</summary>
    public bool HasSecondLink { get; init; }

    /// <summary>Whether its hypervisor is Proxmox VE. Otherwise it is libvirt.</summary>
    public bool IsProxmox => Storage != SiteStorage.Drbd;

    /// <summary>Whether the storage is a device of its own.</summary>
    public bool HasSharedStorage => Storage is SiteStorage.Nfs or SiteStorage.Chassis;

    /// <summary>Sets ActorHa up in a world that has no power yet, and starts the guests.</summary>
    internal void Protect(WorldModel world)
    {
        world.UseDevices(Devices);
        world.Network.WitnessRoundTrip = WitnessRoundTrip;
        world.Operations = world.Storage.HasDrivers = world.HostsSign = true;
        foreach (var host in world.Hosts) host.Watchdog.StaysOpen = true;
        world.Corosync.IsUsed = world.Corosync.HasQDevice = IsProxmox;
        if (Storage == SiteStorage.Nfs) world.Storage.Lease = TimeSpan.FromSeconds(90);
        foreach (var guest in Guests.Where(guest => guest.FailsOver))
        {
            if (Storage == SiteStorage.Zfs) world.Storage.Zfs.Replicate(guest.Name, world.Hosts[guest.Home]);
            if (Storage == SiteStorage.Drbd) world.Storage.Replicas.Add(new(world, guest.Name.Value, isGuarded: true));
        }
        world.Boot(Site.Config(Configure), settle: 65);
    }

    private void Configure(Site.Builder site)
    {
        var hosts = SiteSize.Two.Hosts;
        site.IsNewSite = true;
        site.Devices = Devices;
        site.Timers = WitnessDistance.Fit(site.Timers, WitnessRoundTrip);
        site.Policies = site.Policies with { WitnessFences = WitnessRoundTrip <= WitnessDistance.Near };
        if (HasSecondLink) site.OnSecondLink.AddRange(hosts);
        if (HasWatchdogs) new Watchdogs(WatchdogLevel.Beside).Configure(site);
        site.Vms.Clear();
        foreach (var guest in Guests)
            site.Vms[guest.Name] = Site.Builder.Vm(priority: 50, memory: 64, [hosts[guest.Home], hosts[1 - guest.Home]]) with
            {
                Failover = guest.FailsOver,
                Driver = IsProxmox ? "proxmox" : "libvirt",
                Definition = SimStorage.Definition([guest.Name.Value]),
                MaxDataLoss = guest.FailsOver && Storage == SiteStorage.Zfs ? MaxDataLoss : null,
            };
    }
}

/// <summary>A guest, with the number of the host on which it runs at first.</summary>
public sealed record EverydayGuest(VmName Name, int Home, bool FailsOver);
