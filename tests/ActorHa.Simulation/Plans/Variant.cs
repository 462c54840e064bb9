using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>A site: two to six hosts, up to ten VMs, and the choices of its administrator.</summary>
/// <param name="Roomy">One host can hold all VMs.</param>
/// <param name="Protected">Fencing can be armed; else why not.</param>
/// <param name="MaxFences">Fences after which a host is not admitted.</param>
/// <param name="FenceWhenAgentLost">Policy for a host whose agent alone is lost.</param>
/// <param name="Shutdown">Policy for an orderly shutdown.</param>
/// <param name="StartsAtOnce">Starts under way at once.</param>
/// <param name="Vms">VMs.</param>
public sealed record Variant(bool Roomy, Protected Protected, int MaxFences, bool FenceWhenAgentLost, ShutdownPolicy Shutdown, int StartsAtOnce, int Vms)
{
    /// <summary>Its hosts, witness and voters.</summary>
    public SiteSize Size { get; init; } = SiteSize.Two;

    /// <summary>How many of the last hosts are no members yet.</summary>
    public int Spares { get; init; }

    /// <summary>Its watchdogs; null = none.</summary>
    public Watchdogs? Watchdogs { get; init; }

    /// <summary>How fast the slowest and the fastest of its clocks may go against the world's, in thousandths more or less.</summary>
    public int Clocks { get; init; } = Alike;

    /// <summary>Any two clocks differ by less than 1 %, as the watchdogs' arithmetic assumes.</summary>
    public const int Alike = 4;

    /// <summary>Any two differ by up to 10 %: nothing but the watchdogs' level may mind.</summary>
    public const int Wild = 50;

    /// <summary>Policy for a host that was fenced.</summary>
    public PowerOnPolicy PowerOn { get; init; } = PowerOnPolicy.StayOff;

    /// <summary>Its members keep copies of the journal, and agents begin from them: the number of their dice; null = none.</summary>
    public int? Copies { get; init; }

    /// <summary>
    /// Its VMs lie with libvirt, where people start some before the cluster has them: the number of their dice; null = QEMU alone.
    /// </summary>
    public int? People { get; init; }

    /// <summary>The driver of its VMs, which then follows its hypervisor's tasks and migrates live; null = it does neither.</summary>
    public string? Operations { get; init; }

    /// <summary>See <see cref="WorldModel.CheckpointEvery"/>.</summary>
    public int? CheckpointEvery { get; init; }

    /// <summary>Every second guest is a container, beginning with the first.</summary>
    public bool HasContainers { get; init; }

    /// <summary>See <see cref="WorldModel.HostsSign"/>.</summary>
    public bool HostsSign { get; init; }

    /// <summary>See <see cref="WorldModel.Rotates"/>.</summary>
    public bool Rotates { get; init; }

    /// <summary>See <see cref="Policies.WitnessFences"/>.</summary>
    public bool WitnessFences { get; init; } = true;

    /// <summary>Seconds for which its storage keeps the image locks of a host that has lost its power: Ceph's 30, NFSv4's 90, or 0.</summary>
    public int Lease { get; init; }

    /// <summary>Its hosts look at the disks and claim them, as every real agent does. A <see cref="Storage"/> implies it.</summary>
    public bool HasStorageDrivers { get; init; }

    /// <summary>What is special about its storage.</summary>
    public StorageKind Storage { get; init; }

    /// <summary>Its VMs have placement rules, a start order and failback: the number of their dice; null = none.</summary>
    public int? Rules { get; init; }

    /// <summary>How many members have a second link: none, the hosts, or the witness too.</summary>
    public int OnSecondLink { get; init; }

    /// <summary>It has a file's defaults, and with Proxmox VE a QDevice.</summary>
    public bool IsNewSite { get; init; }

    /// <summary>The number of the member that begins with <see cref="Readers.Previous"/>; null = none does.</summary>
    public int? OlderMember { get; init; }

    /// <summary>Its first fence level.</summary>
    public DeviceKind Device { get; init; }

    /// <summary>Whether it has a PDU as second level.</summary>
    public bool HasPdu { get; init; }

    private DeviceKind[] Devices => HasPdu ? [Device, DeviceKind.Pdu] : [Device];

    /// <summary>Its durations; null = those that ship.</summary>
    public Timers? Timers { get; init; }

    /// <summary>What else a directed story wants to be configured.</summary>
    public Action<Site.Builder>? Change { get; init; }

    /// <summary>Its hosts are up by then, and the first configuration comes later.</summary>
    private static readonly TimeSpan BeforeTheCluster = TimeSpan.FromSeconds(3);

    /// <summary>How many VMs a site has; half of them have the fewest.</summary>
    public static readonly ImmutableArray<int> Sizes = [10, 6, 3, 3];

    /// <summary>The ordinary one.</summary>
    public static readonly Variant Plain = new(true, Protected.Yes, 3, false, ShutdownPolicy.Release, 4, 4);

    /// <summary>Draws one.</summary>
    public static Variant Draw(Random random) => new(
        random.Next(3) > 0,
        random.Next(20) switch { 0 => Protected.CanSleep, 1 => Protected.Swapped, _ => Protected.Yes },
        random.Next(5) == 0 ? 1 : 3,
        random.Next(6) == 0,
        random.Next(4) == 0 ? ShutdownPolicy.Freeze : ShutdownPolicy.Release,
        1 + random.Next(5),
        Sizes[random.Next(4)]);

    /// <summary>The configuration.</summary>
    public ClusterConfig Config() => Site.Config(b =>
    {
        (b.HasFileDefaults, b.Devices) = (IsNewSite, Devices);
        b.Written.Add("wait-for-host");
        b.Vms.Clear();
        for (var i = 0; i < Vms; i++)
            b.Vms[new($"vm{i}")] = Site.Builder.Vm(100 - (i * 5), 64, HostsOf(i)) with
            {
                Failover = i < Vms - 1,
                StopGrace = TimeSpan.FromSeconds(3),
                SteadyAfter = TimeSpan.FromMinutes(2),
                Driver = HasContainers && i % 2 == 0 ? "proxmox-lxc" : People is null ? Operations ?? "qemu" : "libvirt",
                FailbackRestart = HasContainers && i % 4 == 0,
                Definition = SimStorage.Definition([$"disk{i}"]),
                MaxDataLoss = i < ReplicationFaults.GuestsOf(Storage) ? TimeSpan.FromSeconds(30) : null,
                WaitForHost = TimeSpan.FromSeconds(i == 0 && Storage == StorageKind.ZfsAfterAWait ? 25 : 0),
            };
        var room = Roomy ? Vms : Math.Max(2, Vms * 12 / (10 * Size.Count));
        foreach (var host in b.Hosts.Keys.ToList()) b.Hosts[host] = b.Hosts[host] with { MemoryMb = 64 * room };
        var givesWritesUp = ReplicationFaults.GuestsOf(Storage) > 0 && StartsAtOnce % 2 == 0;
        if (givesWritesUp) b.Policies = b.Policies with { UnsentWrites = UnsentWritesPolicy.KeepIfRoom };
        b.Policies = b.Policies with { MaxFences = MaxFences, FenceWhenAgentLost = FenceWhenAgentLost, Shutdown = Shutdown, StartsAtOnce = StartsAtOnce, PowerOnAfterFence = PowerOn };
        b.Policies = b.Policies with { WitnessFences = WitnessFences };
        if (Timers is { } timers) b.Timers = timers;
        Watchdogs?.Configure(b);
        if (Rules is { } dice) RandomRules.Draw(b, new Random(dice));
        foreach (var spare in Size.Hosts.TakeLast(Spares)) b.Remove(spare);
        b.OnSecondLink.AddRange(Size.Hosts.Concat(Size.Witnesses).Take(OnSecondLink));
        if (OnSecondLink > 0) b.Policies = b.Policies with { IsolationLimit = TimeSpan.FromSeconds(50) };
        Change?.Invoke(b);
    }, Size);

    /// <summary>VMs prefer the hosts in turn. On a larger site half of them have no list, and a quarter may use only two hosts.</summary>
    private ImmutableArray<MemberName> HostsOf(int vm)
    {
        var inTurn = Enumerable.Range(vm, Size.Count).Select(i => Size.Hosts[i % Size.Count]);
        if (Size == SiteSize.Two || vm % 4 == 1) return [.. inTurn];
        return vm % 2 == 0 ? [] : [.. inTurn.Take(2)];
    }

    /// <summary>Prepares a world that has no power yet.</summary>
    public void Prepare(WorldModel world)
    {
        if (Protected == Protected.CanSleep)
            foreach (var m in world.Members.Where(m => m.IsHost)) world.CanSleep.Add(m.Name);
        foreach (var spare in world.Hosts.TakeLast(Spares)) spare.IsInstalled = false;
        if (OlderMember is { } older) world.Members[older].InstalledVersion = Readers.Previous;
        world.Chassis.Swapped = Protected == Protected.Swapped;
        world.UseDevices(Devices);
        world.Corosync.IsUsed = world.Corosync.HasQDevice = IsNewSite && People is null && Operations == "proxmox";
        world.CheckpointEvery = CheckpointEvery;
        world.Operations = Operations is not null;
        (world.HostsSign, world.Rotates) = (HostsSign, Rotates);
        world.Storage.Lease = TimeSpan.FromSeconds(Lease);
        StorageFaults.Prepare(world, Storage);
        world.Storage.HasDrivers |= HasStorageDrivers;
        Watchdogs?.Prepare(world);
        if (Copies is { } dice) world.Copies = new Random(dice);
        if (People is { } people) world.Time.After(BeforeTheCluster, () => PeopleFaults.StartSome(world, new Random(people), Vms));
        SetClocks(world, Clocks);
    }

    /// <summary>Gives each machine's clock a random speed. See <see cref="Clocks"/>.</summary>
    internal static void SetClocks(WorldModel world, int thousandths)
    {
        foreach (var m in world.Members) m.Machine.ClockRate = 1 + (world.Pick(-4, -2, 0, 0, 2, 4) * thousandths / 4000.0);
    }
}

/// <summary>Whether fencing can be armed.</summary>
public enum Protected
{
    /// <summary>It can.</summary>
    Yes,

    /// <summary>The hosts could come back from sleep.</summary>
    CanSleep,

    /// <summary>The slots are wired the wrong way round.</summary>
    Swapped,
}
