using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor whose own quorum may have a device with a vote. A start on the last host lowers that vote if it must.</summary>
public interface IHasQuorumDevice
{
    /// <summary>Reads what this host has done with the vote, and whether a configured device fails to vote here. Changes nothing.</summary>
    /// <exception cref="IOException">That is not known.</exception>
    Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel);

    /// <summary>Whether the hypervisor has its own quorum here; null where it has no such thing. It runs no program.</summary>
    /// <exception cref="IOException">That is not known.</exception>
    Task<bool?> HasQuorumAsync(CancellationToken cancel) => Task.FromResult<bool?>(null);

    /// <summary>Gives a lowered vote back if another node or the device has returned. Call it every few seconds meanwhile.</summary>
    /// <param name="isOtherHostRunning">Another host runs again, whether the hypervisor sees it or not.</param>
    /// <param name="cancel">Ends the waiting.</param>
    /// <exception cref="IOException">The hypervisor does not answer, or has not taken the change.</exception>
    Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel);
}
