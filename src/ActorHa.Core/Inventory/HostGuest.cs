using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>A guest that a host has, managed or not, as its hypervisor reports it.</summary>
/// <param name="Driver">Its hypervisor.</param>
/// <param name="Id">What that hypervisor calls it, unique on the host: a Proxmox VM's ID, a domain's name, a QEMU process's name.</param>
/// <param name="Name">Its name for messages.</param>
public sealed record HostGuest(string Driver, string Id, string Name)
{
    /// <summary>The managed VM that it is; null = none.</summary>
    public VmName? Vm { get; init; }

    /// <summary>What its hypervisor gave it at its creation, such as a UUID. Names and IDs are reused. Empty = not known.</summary>
    public string Identity { get; init; } = "";

    /// <summary>Whether it has a process.</summary>
    public bool IsRunning { get; init; }

    /// <summary>The disks that it writes to and has not declared shared, named as the disks of managed VMs are.</summary>
    public DiskSet Disks { get; init; } = DiskSet.Empty;

    /// <summary>Disks that it writes to, and whose mark as shared may only mean that every host has them.</summary>
    public DiskSet SharedDisks { get; init; } = DiskSet.Empty;

    /// <summary>What its disks are, whatever their names (<see cref="DiskIdentity.Id"/>); null = it is stopped, or not known yet.</summary>
    public DiskSet? DiskIds { get; init; }

    /// <summary>The memory that it takes on its host, MiB; 0 = it is stopped, or that is not known.</summary>
    [Since("0.5.0")]
    public long MemoryMb { get; init; }

    /// <summary>Whether its hypervisor holds saved memory of it.</summary>
    public bool HasSavedMemory { get; init; }

    /// <summary>A person has marked it in its hypervisor as one that is to be protected.</summary>
    public bool IsTagged { get; init; }

    /// <summary>The managed VM whose identity or MAC address it has, as a restored backup does; null = none.</summary>
    [Since("0.8.0")]
    public VmName? CopyOf { get; init; }

    /// <summary>Its key in its host's inventory.</summary>
    [JsonIgnore]
    public string Key => $"{Driver}/{Id}";

    /// <summary>For messages: "web", or "web (105)".</summary>
    public override string ToString() => Name == Id || Name.Length == 0 ? Id : $"{Name} ({Id})";
}

/// <summary>All guests of this host. It is sent before the <see cref="VmScanned"/> messages of the same scan.</summary>
/// <param name="Guests">Managed and unmanaged, running or not.</param>
/// <param name="Asked">When the scan began.</param>
public sealed record GuestsListed(ImmutableArray<HostGuest> Guests, Instant Asked) : LocalReport;
