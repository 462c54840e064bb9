using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>How a hypervisor starts its guests, asks them to shut down, and cleans up after them.</summary>
/// <remarks>
/// Orders for one guest come one after the other. The hypervisor's daemon or program may hang, so whatever waits for it has a thread of
/// its own and a timeout (<see cref="DelegatedStart"/>), and delays no other guest.
/// </remarks>
internal interface IGuestLifecycle
{
    /// <summary>The device in the hypervisor's own quorum; null if its starts need no such quorum.</summary>
    IHasQuorumDevice? QuorumDevice => null;

    /// <summary>Initialises the backend. Called once, before any other method.</summary>
    void Begin(IVmProcessMonitor processes);

    /// <summary>
    /// Receives the cluster's hosts, and for each whether its last boot is proven to have ended. Called before the first order and after
    /// every change.
    /// </summary>
    void KnowHosts(IReadOnlyDictionary<MemberName, bool> hosts)
    {
    }

    /// <summary>Starts a VM that has no process on this host. Returns when it runs, or when nothing of this start is left.</summary>
    /// <exception cref="IOException">
    /// The VM did not start; the message says why. Other exceptions from files and programs mean the same.
    /// </exception>
    Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart);

    /// <summary>Presses the guest's power button, without waiting for its exit. False if that fails: the VM is then killed.</summary>
    Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel);

    /// <summary>Why a process has exited, in QEMU's terms (<c>guest-shutdown</c>); null if the hypervisor does not know soon.</summary>
    Task<string?> WhyEndedAsync(VmProcess process) => Task.FromResult<string?>(null);

    /// <summary>
    /// Reads what the hypervisor knows of a process now: when it is first seen, and before it is stopped. Reads small files at most before
    /// it returns; what needs a daemon goes into the task, for which a stop waits only briefly.
    /// </summary>
    Task RefreshAsync(VmProcess process) => Task.CompletedTask;

    /// <summary>
    /// Cleans up after a VM whose process is gone. Returns null when that is done and no earlier start can still take effect. Otherwise
    /// returns the reason, and the VM is not released.
    /// </summary>
    Task<string?> SettleAsync(VmName vm, CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>Does small periodic work for a running VM. Called with each scan.</summary>
    void OnScanned(VmProcess process)
    {
    }

    /// <summary>Whether an earlier try of this order was answered as blocked, but has gone on. It may have succeeded by now.</summary>
    bool HasBegun(StartOrder order) => false;
}
