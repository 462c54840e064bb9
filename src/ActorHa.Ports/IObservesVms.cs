using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>
/// A hypervisor with its own VM definitions. The cluster can observe its VMs without managing them, and can return managed VMs to its
/// control.
/// </summary>
public interface IObservesVms
{
    /// <summary>The read-only form of <see cref="IDescribesVms.DescribeAsync"/>, for observe mode.</summary>
    Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel);

    /// <summary>
    /// Returns all VMs to the hypervisor's control by undoing ActorHa's changes to them. Call this after passing an empty list of managed
    /// VMs to <see cref="IKnowsVms"/>. The call may be repeated.
    /// </summary>
    /// <param name="autostart">VMs that are to start with this host again.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <returns>A message for each item that is not restored yet; empty when all are.</returns>
    Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel);

    /// <summary>Whether this host has a local record that the VM started at boot before the cluster managed it.</summary>
    bool HadAutostart(VmName vm);

    /// <summary>
    /// Tells the driver which host keeps the definition of each VM that has left the cluster. Called just before the driver gets the list
    /// of managed VMs.
    /// </summary>
    void Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
    }
}
