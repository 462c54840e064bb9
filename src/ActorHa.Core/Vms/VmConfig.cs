using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>A virtual machine or a container.</summary>
/// <param name="Priority">Higher is placed and started first.</param>
/// <param name="MemoryMb">Memory that it needs on a host, MiB.</param>
/// <param name="Failover">False: it never moves and waits for its home host, the first of <paramref name="Hosts"/>.</param>
/// <param name="Hosts">Hosts it may run on, preferred first; empty = all, in name order.</param>
/// <param name="MaxRestarts">Restarts on the same host before it is tried once elsewhere.</param>
/// <param name="SteadyAfter">Running this long without failing clears the count of restarts.</param>
/// <param name="StopGrace">Time for the guest's own shutdown. Planned work then fails, and any other stop kills it.</param>
/// <param name="Driver"><c>qemu</c>, <c>libvirt</c>, <c>proxmox</c>, <c>proxmox-lxc</c>.</param>
/// <param name="Definition">The driver's own text. QEMU: a JSON array of arguments with the place holders
/// <c>{vm}</c>, <c>{host}</c>, <c>{epoch}</c>; libvirt: a domain's XML; Proxmox VE: the VM's number.</param>
public sealed record VmConfig(
    int Priority,
    long MemoryMb,
    bool Failover,
    ImmutableArray<MemberName> Hosts,
    int MaxRestarts,
    TimeSpan SteadyAfter,
    TimeSpan StopGrace,
    [property: Since("0.2.0", Word = "libvirt")]
    [property: Since("0.2.0", Word = "proxmox")]
    [property: Since("0.4.0", Word = "proxmox-lxc")]
    string Driver,
    string Definition)
{
    /// <summary>The <c>stop-grace</c> of a removed VM whose own value was not recorded.</summary>
    public static readonly TimeSpan UsualStopGrace = TimeSpan.FromSeconds(60);

    /// <summary>The longest <c>stop-grace</c>.</summary>
    public static readonly TimeSpan MaxStopGrace = TimeSpan.FromHours(1);

    /// <summary>The file omits <c>stop-grace</c>, which follows the hypervisor instead (<see cref="VmShutdownTimeDescribed"/>).</summary>
    [Since("0.9.0")]
    public bool StopGraceIsTold { get; init; }

    /// <summary>
    /// The file omits the memory size, which comes from the hypervisor's configuration instead (<see cref="VmDescribed"/>).
    /// </summary>
    [Since("0.2.0")]
    public bool MemoryIsTold { get; init; }

    /// <summary>
    /// Whether operators, or the hypervisor at boot, can start it too. It may then be running before ActorHa has started it.
    /// </summary>
    [JsonIgnore]
    public bool HasOtherStarters => Capabilities.HasOtherStarters;

    /// <summary>What its driver can do.</summary>
    internal DriverCapabilities Capabilities => DriverCapabilities.Of(Driver);

    /// <summary>It may be stopped to make room for a VM of higher priority that finds none.</summary>
    public bool Preemptible { get; init; }

    /// <summary>What follows when its guest powers itself off.</summary>
    [Since("0.3.0")]
    public GuestShutdownPolicy OnGuestShutdown { get; init; }

    /// <summary>What follows when somebody stops it through its hypervisor.</summary>
    [Since("0.3.0")]
    public HypervisorStopPolicy OnHypervisorStop { get; init; }

    /// <summary>How its guest is monitored; null = it is not.</summary>
    [Since("0.3.0")]
    public HealthConfig? Health { get; init; }

    /// <summary>It starts when these VMs answer.</summary>
    [Since("0.3.0")]
    public ImmutableArray<VmName> After { get; init; } = [];

    /// <summary>How long it waits for the VMs of <see cref="After"/> before it starts without them.</summary>
    [Since("0.3.0")]
    public TimeSpan AfterTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>VMs that it must share a host with.</summary>
    [Since("0.3.0")]
    public ImmutableArray<VmName> With { get; init; } = [];

    /// <summary>VMs that it must not share a host with.</summary>
    [Since("0.3.0")]
    public ImmutableArray<VmName> ApartFrom { get; init; } = [];

    /// <summary>VMs that it shares a host with if it can.</summary>
    [Since("0.3.0")]
    public ImmutableArray<VmName> PreferWith { get; init; } = [];

    /// <summary>VMs that it shares a host with only if it has no other.</summary>
    [Since("0.3.0")]
    public ImmutableArray<VmName> PreferApartFrom { get; init; } = [];

    /// <summary>It is migrated back to the first of its hosts.</summary>
    [Since("0.3.0")]
    public bool Failback { get; init; }

    /// <summary>How long that host must have been healthy.</summary>
    [Since("0.3.0")]
    public TimeSpan FailbackAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>If it cannot be migrated live, it is restarted for its failback.</summary>
    [Since("0.4.0")]
    public bool FailbackRestart { get; init; }

    /// <summary>It may fail over to a replica that lacks the writes of at most this time; null = never to a replica.</summary>
    [Since("0.4.0")]
    public TimeSpan? MaxDataLoss { get; init; }

    /// <summary>It may do so although it also has shared disks, which are then newer than the others.</summary>
    [Since("0.4.0")]
    public bool MixedDisks { get; init; }

    /// <summary>Before it does so, its lost host is powered on, and has this long to come back.</summary>
    [Since("0.4.0")]
    public TimeSpan WaitForHost { get; init; }

    /// <summary>Its disks that are the same on all hosts by an operator's word, whatever doubt a host has about them.</summary>
    [Since("0.5.0")]
    public ImmutableArray<string> SharedDevices { get; init; } = [];

    /// <summary>Whether its list of hosts allows this one.</summary>
    public bool MayRunOn(MemberName host) => Hosts.IsEmpty || Hosts.Contains(host);
}

/// <summary>What follows when a guest powers itself off.</summary>
public enum GuestShutdownPolicy
{
    /// <summary>It is started again on the same host.</summary>
    Restart,

    /// <summary>It stays stopped until somebody starts it.</summary>
    StayOff,
}

/// <summary>What follows when somebody stops a VM through its hypervisor.</summary>
public enum HypervisorStopPolicy
{
    /// <summary>It stays stopped until somebody starts it.</summary>
    StayOff,

    /// <summary>It is started again on the same host.</summary>
    Restart,
}
