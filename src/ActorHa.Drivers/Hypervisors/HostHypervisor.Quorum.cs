using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// The device in a hypervisor's own quorum.
public sealed partial class HostHypervisor : IHasQuorumDevice
{
    /// <summary>Proxmox VE's backends share their device, so either answers for both.</summary>
    private IHasQuorumDevice QuorumDevice => _backends.OfType<IHasQuorumDevice>().First();

    /// <inheritdoc/>
    public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) => QuorumDevice.LookAtDeviceAsync(cancel);

    /// <inheritdoc/>
    public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) =>
        QuorumDevice.RestoreVoteAsync(isOtherHostRunning, cancel);
}
