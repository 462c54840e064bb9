using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor that has VMs of its own, which the cluster can observe without managing them, and can give back.</summary>
public interface IObservesVms
{
    /// <summary><see cref="IDescribesVms.DescribeAsync"/> for observe mode: it only reads.</summary>
    Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel);

    /// <summary>
    /// Gives back what it took of all VMs, after it was told that none is managed (<see cref="IKnowsVms"/>). It may be repeated.
    /// </summary>
    /// <param name="autostart">VMs that are to start with this host again.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <returns>What is not given back yet, for people; nothing when all is.</returns>
    Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel);

    /// <summary>Whether the VM started with this host before the cluster managed it, where only this host knows that.</summary>
    bool HadAutostart(VmName vm);

    /// <summary>Which host keeps the definition of each VM that has left the cluster. Comes just before the list of managed VMs.</summary>
    void Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
    }
}
