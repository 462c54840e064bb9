using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Which guests a hypervisor has, and which of them the cluster manages.</summary>
internal interface IGuestInventory
{
    /// <summary>The value of <c>driver</c> in the configuration that selects this backend.</summary>
    string Driver { get; }

    /// <summary>Finds, watches and kills the guests. Null if they are QEMU processes, which <see cref="Claim"/> recognises.</summary>
    IGuestRuntime? Runtime => null;

    /// <summary>The user ID under which the hypervisor runs its guests; null if that is root's. The call must not block.</summary>
    uint? Account => null;

    /// <summary>
    /// Receives the managed VMs of this driver with their definitions, after every change. A VM that is no longer listed was removed by an
    /// operator, and may still be running.
    /// </summary>
    void Know(ManagedGuests managed)
    {
    }

    /// <summary>
    /// Returns null unless this hypervisor created the process. Otherwise adds what only the hypervisor knows: the VM, and the epoch if the
    /// arguments lack it. A start waits for this call, so it may read only small files.
    /// </summary>
    VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments) => null;

    /// <summary>
    /// Whether a claimed process is an unrelated guest that only has the VM's name or ID. The answer can change when the VM's identity
    /// becomes known. The call must not block.
    /// </summary>
    bool IsOtherGuest(VmProcess process) => false;

    /// <summary>
    /// The guests that the hypervisor has on this host, running or not, with <see cref="HostGuest.IsRunning"/> left to the caller. Called
    /// on a thread of its own, one call at a time; it changes nothing, and reads again only what has changed.
    /// </summary>
    /// <exception cref="IOException">The guests cannot be listed.</exception>
    IReadOnlyList<HostGuest> ListGuests() => [];

    /// <summary>The managed VM that a guest of <see cref="ListGuests"/> is while it has no process; null = none.</summary>
    VmName? VmOf(HostGuest guest) => null;

    /// <summary>The VM of a process that shows no arguments any more because its main thread is dead: known by a pid file.</summary>
    VmName? OwnerOf(int pid) => null;
}
