using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Which guests a hypervisor has, and which of them the cluster manages.</summary>
internal interface IGuestInventory
{
    /// <summary>As <c>driver = …</c> in the configuration names it.</summary>
    string Driver { get; }

    /// <summary>Finds, watches and kills its guests; null = they are QEMU processes, which it recognises in <see cref="Claim"/>.</summary>
    IGuestRuntime? Runtime => null;

    /// <summary>
    /// The VMs of this driver that the cluster manages, with their definitions; again with each change. What is missing then was taken out
    /// by people, and may still run.
    /// </summary>
    void Know(IReadOnlyDictionary<VmName, string> definitions)
    {
    }

    /// <summary>The VMs of this driver whose <see cref="VmDefinition.Identity"/> is known. Comes just before <see cref="Know"/>.</summary>
    void KnowIdentities(IReadOnlyDictionary<VmName, string> identities)
    {
    }

    /// <summary>The same for <see cref="VmDefinition.Name"/>.</summary>
    void KnowNames(IReadOnlyDictionary<VmName, string> names)
    {
    }

    /// <summary>
    /// Whether a process is of this hypervisor's making; null where it is not. Else with what only the hypervisor knows: which VM that
    /// is, and its epoch where the arguments do not say it. Reads small files at most: a start waits for it.
    /// </summary>
    VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments) => null;

    /// <summary>
    /// Whether a process that it has claimed is another guest, which only has the VM's name or number. That may turn out later, when the
    /// VM's identity is told. Must not wait for anything.
    /// </summary>
    bool IsOtherGuest(VmProcess process) => false;

    /// <summary>
    /// The guests that the hypervisor has on this host, running or not, with <see cref="HostGuest.IsRunning"/> left to the caller. Called
    /// on a thread of its own, one call at a time; it changes nothing, and reads again only what has changed.
    /// </summary>
    /// <exception cref="IOException">They are not known.</exception>
    IReadOnlyList<HostGuest> ListGuests() => [];

    /// <summary>The managed VM that a guest of <see cref="ListGuests"/> is while it has no process; null = none.</summary>
    VmName? VmOf(HostGuest guest) => null;

    /// <summary>The VM of a process that shows no arguments any more because its main thread is dead: known by a pid file.</summary>
    VmName? OwnerOf(int pid) => null;
}
