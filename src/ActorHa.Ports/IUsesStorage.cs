using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor that prepares a VM's storage before a start, and releases it after a stop.</summary>
public interface IUsesStorage
{
    /// <summary>Comes once, before any start. Without it, no replica is promoted and no client is evicted.</summary>
    void Use(IStorageAuthority authority);

    /// <summary>Looks at a VM's disks, wherever it runs, and changes nothing.</summary>
    /// <exception cref="IOException">They are not known, as when the storage does not answer.</exception>
    Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel);

    /// <summary>Lets another host use the disks of a VM that has no process here. What is open stays as it is.</summary>
    Task ReleaseDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) => Task.CompletedTask;

    /// <summary>This host's copy of a DRBD resource; null = it has none.</summary>
    /// <exception cref="IOException">DRBD does not say.</exception>
    Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel);
}

/// <summary>What a storage driver asks the cluster.</summary>
public interface IStorageAuthority
{
    /// <summary>The newest entry that this member has read.</summary>
    long Index { get; }

    /// <summary>The policies in force.</summary>
    Policies Policies { get; }

    /// <summary>See <see cref="Evictions.Allowed"/>. The answer can take seconds, and holds for its moment only.</summary>
    IReadOnlyList<StorageClient> Evictable(VmName vm);

    /// <summary>Has <see cref="ClaimDisks"/> decided.</summary>
    /// <exception cref="TimeoutException">The outcome is not known.</exception>
    Task<AnswerCommand> ClaimAsync(VmName vm, DiskFacts facts);
}
