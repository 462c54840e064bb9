using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a host has found out about a VM's disks, by looking alone.</summary>
public sealed record DiskFacts
{
    /// <summary>Disks of which there is nothing to know.</summary>
    public static readonly DiskFacts None = new();

    /// <summary>The newest entry that the host had read before it looked.</summary>
    public long AsOf { get; init; }

    /// <summary>What the disks are, whatever the definition calls them.</summary>
    public ImmutableArray<DiskIdentity> Identities { get; init; } = [];

    /// <summary>The disks that are here, but of which nothing shows that another host has the same data.</summary>
    public ImmutableArray<DiskDoubt> Doubts { get; init; } = [];

    /// <summary>The disks whose doubt is stored on the disk itself, so that each host sees it for as long as it holds.</summary>
    public DiskSet DoubtedByAll { get; init; } = DiskSet.Empty;

    /// <summary>The disks of the definition that this host does not have at present.</summary>
    public DiskSet Missing { get; init; } = DiskSet.Empty;

    /// <summary>Those of <see cref="Missing"/> that it may have after all, because their file system is not mounted.</summary>
    public DiskSet Unmounted { get; init; } = DiskSet.Empty;

    /// <summary>What else this host would lack for a failover, as the end of "… which lacks"; null = nothing.</summary>
    public string? Lack { get; init; }

    /// <summary>This host's copies of the disks that are replicated.</summary>
    public ImmutableArray<ReplicaCopy> Replicas { get; init; } = [];

    /// <summary>This host's clients that the storage would wait for if the host died.</summary>
    public ImmutableArray<StorageClient> Clients { get; init; } = [];

    /// <summary>The kernel's names of the multipath devices below the disks. No rule reads them.</summary>
    public ImmutableArray<string> Multipaths { get; init; } = [];

    /// <summary>Null unless <see cref="ZfsReplicaHosts.AreFollowed"/>.</summary>
    public ReplicationFacts? Replication { get; init; }

    /// <summary>Null unless a failover from or to this host would have to wait for the storage.</summary>
    public StorageDelay? Delay { get; init; }

    /// <summary>What the disk of this name is; null = it is missing, or has no identity.</summary>
    internal DiskIdentity? IdentityOf(string disk) => Identities.FirstOrDefault(identity => identity.Name == disk);
}

/// <summary>What a disk is.</summary>
/// <param name="Name">The disk in the definition.</param>
/// <param name="Id">The same under any name, such as a LUN's WWID.</param>
/// <param name="IsExact">It is also the same on every host that has this disk, so a different ID means a different disk.</param>
public sealed record DiskIdentity(string Name, string Id, bool IsExact)
{
    /// <summary>
    /// A second ID of a file on NFS, which does not contain the server's address: the mount's server name, the path on the server, the
    /// export's FSID and the file's inode. Null = the disk is not on NFS, one of these is unknown, or it was recorded before 0.7.0.
    /// </summary>
    [Since("0.7.0")]
    public string? NfsId { get; init; }
}

/// <summary>A disk that may have other data on another host. See <see cref="VmConfig.SharedDevices"/>.</summary>
/// <param name="Name">The disk in the definition.</param>
/// <param name="Reason">Why, after the disk's name: "is a thin volume".</param>
/// <param name="Remedy">What to change; null = it only has no identity, so an operator can declare it shared.</param>
public sealed record DiskDoubt(string Name, string Reason, string? Remedy);

/// <summary>A host's copy of a DRBD resource.</summary>
/// <param name="Resource">Its name.</param>
public sealed record ReplicaCopy(string Resource)
{
    /// <summary>This host may write to it.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>It is complete, and DRBD does not know of newer data.</summary>
    public bool IsUsable { get; init; }

    /// <summary>It has also been attached without interruption since it was last in sync.</summary>
    public bool IsUpToDate { get; init; }

    /// <summary>Every other copy is connected and up to date.</summary>
    public bool IsPeerUpToDate { get; init; }

    /// <summary>Another host was Primary when it was last heard.</summary>
    public bool IsPeerPrimary { get; init; }

    /// <summary>A write completes only on both copies, and without the link it waits for ActorHa's <c>fence-peer</c> handler.</summary>
    public bool IsGuarded { get; init; }

    /// <summary>DRBD holds its writes back until the <c>fence-peer</c> handler allows them, or the link is back.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>Its state in DRBD's words.</summary>
    public string Detail { get; init; } = "";

    /// <summary>Whether all copies have the same data.</summary>
    public bool IsInSync => IsUpToDate && IsPeerUpToDate;
}

/// <summary>A client for which a storage server keeps locks.</summary>
/// <param name="Kind">The storage driver that can evict it.</param>
/// <param name="Place">The server or the image.</param>
/// <param name="Id">What the server calls it.</param>
public sealed record StorageClient(string Kind, string Place, string Id)
{
    /// <summary>The host's next boot has the same ID, so it may be evicted only while the host is known to be off.</summary>
    public bool IsOfAnyBoot { get; init; }

    /// <summary>How long the storage waits for such a client if it is not evicted; zero = not known.</summary>
    [Since("0.5.0")]
    public TimeSpan Lease { get; init; }
}

/// <summary>How long the storage waits for a dead host, and why ActorHa cannot shorten that.</summary>
/// <param name="Length">The wait.</param>
/// <param name="Reason">What waits.</param>
/// <param name="Remedy">What would shorten it; empty = it is usual for this storage.</param>
public sealed record StorageDelay(TimeSpan Length, string Reason, string Remedy);

/// <summary>This host's newest facts about the VMs' disks.</summary>
public sealed record StorageReported(ImmutableSortedDictionary<VmName, DiskFacts> Vms) : LocalReport
{
    /// <summary>Its copies of the resources that <see cref="DrbdCopies.Unmanaged"/> names.</summary>
    public DiskFacts UnmanagedReplicas { get; init; } = DiskFacts.None;
}
