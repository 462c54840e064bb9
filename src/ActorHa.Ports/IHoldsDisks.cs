using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor whose replicated disks can be held, so that no job overwrites them. See <see cref="DiskHolds"/>.</summary>
public interface IHoldsDisks
{
    /// <summary>Holds this host's copy of a VM's disks as they are now. This replaces an earlier hold.</summary>
    /// <exception cref="IOException">The disks could not be held.</exception>
    Task HoldDisksAsync(VmDefinition definition, CancellationToken cancel);

    /// <summary>Ends the holds on this host that are not needed, also those of guests that the cluster no longer has.</summary>
    /// <param name="isNeeded">Is given the text of a guest's definition. It is asked after that guest's hold was found.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="IOException">A hold may remain.</exception>
    Task EndHoldsAsync(Func<string, bool> isNeeded, CancellationToken cancel);
}
