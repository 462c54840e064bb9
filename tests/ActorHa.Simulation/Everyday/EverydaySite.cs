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

/// <summary>A site as the manual describes it, with a file that has only its members, devices and guests.</summary>
/// <param name="Name">Its name in the table.</param>
/// <param name="Description">What it has, for the manual.</param>
/// <param name="Storage">Its storage.</param>
/// <param name="Devices">Its fence levels.</param>
public sealed record EverydaySite(string Name, string Description, SiteStorage Storage, ImmutableArray<DeviceKind> Devices)
{
    /// <summary>The bound of a replicated guest's loss.</summary>
    public static readonly TimeSpan MaxDataLoss = TimeSpan.FromMinutes(10);

    /// <summary>How long a replicated guest waits for its fenced host. <c>vm add</c> proposes this and that bound.</summary>
    public static readonly TimeSpan WaitForHost = TimeSpan.FromMinutes(3);

    /// <summary>Each host has a guest that can fail over, and the first also has one that cannot.</summary>
    public static readonly ImmutableArray<EverydayGuest> Guests =
        [new(new("mail"), 0, FailsOver: true), new(new("blogs"), 1, FailsOver: true), new(new("voice"), 0, FailsOver: false)];

    /// <summary>How long a slow device, or a BMC whose port negotiates again, does not show that its host is off.</summary>
    private static readonly TimeSpan DeviceLag = TimeSpan.FromSeconds(8);

    /// <summary>All sites. The first three are the reference sites.</summary>
    public static readonly ImmutableArray<EverydaySite> All =
    [
        new("servers", "BMCs and watchdogs, a switch and a direct cable, NFS with `nfs-command`", SiteStorage.Nfs, [DeviceKind.Bmc])
        {
            HasWatchdogs = true,
            HasSecondLink = true,
        },
        new("small-pcs", "smart plugs with meters, a switch, ZFS replication every 5 min, pools that are two thirds full",
            SiteStorage.Zfs, [DeviceKind.Plug]),
        new("chassis", "an Intel Modular Server, with its switch and its shared storage", SiteStorage.Chassis, [DeviceKind.Chassis]),
        new("drbd", "BMCs and a PDU as second level, a switch, libvirt on DRBD", SiteStorage.Drbd, [DeviceKind.Bmc, DeviceKind.Pdu]),
        new("distant", "as *servers* without the cable; the witness is 100 ms away and does not fence", SiteStorage.Nfs, [DeviceKind.Bmc])
        {
            HasWatchdogs = true,
            WitnessRoundTrip = WitnessDistance.Limit,
        },
        new("bmc", "only BMCs, a switch, NFS", SiteStorage.Nfs, [DeviceKind.Bmc]) { IsDeviceVariant = true },
        new("pdu", "only a PDU, a switch, NFS", SiteStorage.Nfs, [DeviceKind.Pdu]) { IsDeviceVariant = true },
        new("shared-port", "as *servers* without the cable; each BMC uses its host's network port", SiteStorage.Nfs, [DeviceKind.Bmc])
        {
            HasWatchdogs = true,
            BmcSharesPort = true,
            IsDeviceVariant = true,
        },
        new("slow-bmcs", "as *bmc*, with BMCs that show \"off\" 8 s late", SiteStorage.Nfs, [DeviceKind.Bmc])
        {
            ShowsOffAfter = DeviceLag,
            IsDeviceVariant = true,
        },
        new("slow-plugs", "as *small-pcs*, with meters that show \"off\" 8 s late", SiteStorage.Zfs, [DeviceKind.Plug])
        {
            ShowsOffAfter = DeviceLag,
            IsDeviceVariant = true,
        },
    ];

    /// <summary>Whether it is one of the three reference sites.</summary>
    public bool IsReference => All[..3].Contains(this);

    /// <summary>Whether the hosts have drilled watchdogs. On NFS they then have <c>nfs-command</c> too, as the manual asks.</summary>
    public bool HasWatchdogs { get; init; }

    /// <summary>Whether each BMC is unreachable while its host's main link is down, and for 8 s after it has cut the power.</summary>
    public bool BmcSharesPort { get; init; }

    /// <summary>How late the fence devices show that a host is off.</summary>
    public TimeSpan ShowsOffAfter { get; init; }

    /// <summary>
    /// Whether it is listed only for its fence devices. To save time, it leaves the long power failure and the events while a member is
    /// away to the other sites.
    /// </summary>
    public bool IsDeviceVariant { get; init; }

    /// <summary>The round trip of the witness's line; zero in a LAN.</summary>
    public TimeSpan WitnessRoundTrip { get; init; }

    /// <summary>Whether a second link connects the hosts.</summary>
    public bool HasSecondLink { get; init; }

    /// <summary>Whether its hypervisor is Proxmox VE. Otherwise it is libvirt.</summary>
    public bool IsProxmox { get; init; } = Storage != SiteStorage.Drbd;

    /// <summary>Whether a failover loses writes, so that the old host comes first.</summary>
    public bool HasReplicas => Storage == SiteStorage.Zfs;

    /// <summary>The seconds that the manual states. They are not read from the product, so that a changed timer fails the table.</summary>
    public int SuspectAfter => HasReplicas ? 30 : 10;

    /// <summary>Whether the storage is a device of its own.</summary>
    public bool HasSharedStorage => Storage is SiteStorage.Nfs or SiteStorage.Chassis;

    /// <summary>Sets ActorHa up in a world that has no power yet, and starts the guests.</summary>
    /// <param name="world">The world.</param>
    /// <param name="settle">The seconds for which the site then runs.</param>
    /// <param name="change">What its administrator has added to the configuration.</param>
    internal void Protect(WorldModel world, double settle = 65, Action<Site.Builder>? change = null)
    {
        world.UseDevices(Devices);
        world.FenceLevels[0].ShowsOffAfter = ShowsOffAfter;
        if (BmcSharesPort) world.FenceLevels[0].IsUnreachable = machine => IsPortDown(world, machine);
        world.Network.WitnessRoundTrip = WitnessRoundTrip;
        world.Operations = world.Storage.HasDrivers = world.HostsSign = true;
        foreach (var host in world.Hosts) host.Watchdog.StaysOpen = true;
        world.Corosync.IsUsed = world.Corosync.HasQDevice = IsProxmox;
        if (Storage == SiteStorage.Nfs) world.Storage.Lease = TimeSpan.FromSeconds(90);

        // With nfs-command, a host knows the server's name for the client of each boot.
        world.Storage.NamesBoots = Storage == SiteStorage.Nfs && HasWatchdogs;
        foreach (var guest in Guests.Where(guest => guest.FailsOver))
        {
            if (HasReplicas) world.Storage.Zfs.Replicate(guest.Name, world.Hosts[guest.Home]);
            if (Storage == SiteStorage.Drbd) world.Storage.Replicas.Add(new(world, guest.Name.Value, isGuarded: true));
        }
        var config = Site.Config(Configure + change);
        var mail = new NotifyConfig("mail", ImmutableSortedDictionary<string, string>.Empty);
        world.Boot(config with { Notify = config.Notify.Add("ops", mail) }, settle);
        if (HasReplicas) UseRealPools(world.Storage.Zfs);
    }

    /// <summary>A whole volume is 100 GB on a gigabit link.</summary>
    private static void UseRealPools(SimZfs zfs)
    {
        zfs.Interval = TimeSpan.FromMinutes(5);
        zfs.WholeVolume = TimeSpan.FromMinutes(15);
        zfs.Fill(2.0 / 3);
    }

    private static bool IsPortDown(WorldModel world, SimMachine machine)
    {
        var hasLink = world.Network.ReachesChassis(world.Member(machine.Name));
        var negotiatesAgain = machine.CutByFence && world.Time.Now - machine.DarkAt < DeviceLag;
        return !hasLink || negotiatesAgain;
    }

    private void Configure(Site.Builder site)
    {
        var hosts = SiteSize.Two.Hosts;
        site.HasFileDefaults = true;
        site.Written.Clear();
        site.Devices = Devices;
        if (HasSecondLink) site.OnSecondLink.AddRange(hosts);
        if (HasWatchdogs) new Watchdogs(WatchdogLevel.Beside).Configure(site);
        site.Vms.Clear();
        foreach (var guest in Guests)
            site.Vms[guest.Name] = Site.Builder.Vm(priority: 50, memory: 64, [hosts[guest.Home], hosts[1 - guest.Home]]) with
            {
                Failover = guest.FailsOver,
                Driver = IsProxmox ? "proxmox" : "libvirt",
                Definition = SimStorage.Definition([guest.Name.Value]),
                MaxDataLoss = guest.FailsOver && HasReplicas ? MaxDataLoss : null,
            };
    }
}

/// <summary>A guest, with the number of the host on which it runs at first.</summary>
public sealed record EverydayGuest(VmName Name, int Home, bool FailsOver);
