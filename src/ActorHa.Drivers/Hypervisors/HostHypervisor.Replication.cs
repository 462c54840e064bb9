using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// Local disks that a hypervisor replicates.
public sealed partial class HostHypervisor : IReplicatesDisks
{
    /// <inheritdoc/>
    public Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        (BackendOf(definition.Driver) as IReplicatesDisks)?.LookAtReplicationAsync(vm, definition, cancel)
        ?? Task.FromResult(ReplicationFacts.Shared);

    /// <inheritdoc/>
    public Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel) =>
        (BackendOf(order.Driver) as IReplicatesDisks)?.ReplicateAsync(vm, order, cancel)
        ?? Task.FromResult(new ReplicationAnswer($"the driver {order.Driver} replicates no disks"));
}
