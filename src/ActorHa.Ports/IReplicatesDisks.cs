using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor that replicates local disks to other hosts at intervals.</summary>
public interface IReplicatesDisks
{
    /// <summary>Looks at a VM's jobs and at this host's copy of its disks, wherever it runs, and changes nothing.</summary>
    /// <exception cref="IOException">The replication state cannot be read.</exception>
    Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel);

    /// <summary>Carries out a step, after whatever an earlier step or agent has left running. A failure is returned.</summary>
    Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel);
}
