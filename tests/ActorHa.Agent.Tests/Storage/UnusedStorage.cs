using ActorHa.Agent.Storage;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Tests;

/// <summary>Constructor arguments for tests whose VMs claim no disks and have no replicas. Each throws if it is asked.</summary>
internal static class UnusedStorage
{
    public static IStorageAuthority Authority => new StorageAuthority(new(), _ => throw new NotSupportedException(), () => default);

    public static IReplicatesDisks Replication => new NoReplication();

    private sealed class NoReplication : IReplicatesDisks
    {
        public Task<ReplicationFacts> LookAtReplicationAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
            throw new NotSupportedException();

        public Task<ReplicationAnswer> ReplicateAsync(VmName vm, ReplicationOrder order, CancellationToken cancel) =>
            throw new NotSupportedException();
    }
}
