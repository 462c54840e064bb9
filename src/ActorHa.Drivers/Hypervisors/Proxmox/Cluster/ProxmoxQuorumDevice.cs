using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>The QDevice. Each call has a thread of its own, because corosync and the cluster file system may hang.</summary>
internal sealed class ProxmoxQuorumDevice(ProxmoxQuorumControl quorum) : IHasQuorumDevice
{
    public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) =>
        Task.Factory.StartNew(quorum.LookAtDevice, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancel);

    public Task<bool?> HasQuorumAsync(CancellationToken cancel) =>
        Task.Factory.StartNew(quorum.LookAtQuorum, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancel);

    public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) => Task.Factory
        .StartNew(() => quorum.RestoreVote(isOtherHostRunning), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .WaitAsync(cancel);
}
