using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor that prepares a VM's storage before a start, and releases it after a stop.</summary>
public interface IUsesStorage
{
    /// <summary>
    /// Connects the driver to the cluster. Called once, before any start. Without it, no replica is promoted and no client is evicted.
    /// </summary>
    void Use(IStorageAuthority authority);

    /// <summary>Looks at a VM's disks, wherever it runs, and changes nothing.</summary>
    /// <exception cref="IOException">The disks' state cannot be read, as when the storage does not answer.</exception>
    Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel);

    /// <summary>Lets another host use the disks of a VM that has no process here. Open disks are left unchanged.</summary>
    Task ReleaseDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) => Task.CompletedTask;

    /// <summary>This host's copy of a DRBD resource; null = it has none.</summary>
    /// <exception cref="IOException">DRBD cannot be queried.</exception>
    Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel);
}

/// <summary>The cluster's state and decisions, as a storage driver needs them.</summary>
public interface IStorageAuthority
{
    /// <summary>The newest entry that this member has read.</summary>
    long Index { get; }

    /// <summary>The policies in force.</summary>
    Policies Policies { get; }

    /// <summary>See <see cref="Evictions.Allowed"/>. The answer can take seconds, and holds for its moment only.</summary>
    IReadOnlyList<StorageClient> Evictable(VmName vm);

    /// <summary>Whether a VM has left this disk for another one. See <see cref="ClusterState.ReplacedDisks"/>.</summary>
    bool WasLeft(string disk) => false;

    /// <summary>Submits <see cref="ClaimDisks"/> and returns the cluster's decision.</summary>
    /// <exception cref="TimeoutException">The outcome is not known.</exception>
    Task<AnswerCommand> ClaimAsync(VmName vm, DiskFacts facts);
}
