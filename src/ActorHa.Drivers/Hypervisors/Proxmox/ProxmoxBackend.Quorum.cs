using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// The QDevice. Each call has a thread of its own, because corosync and the cluster file system may hang.
internal abstract partial class ProxmoxBackend : IHasQuorumDevice
{
    public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) =>
        Task.Factory.StartNew(_quorum.LookAtDevice, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancel);

    public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) => Task.Factory
        .StartNew(() => _quorum.RestoreVote(isOtherHostRunning), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .WaitAsync(cancel);
}
