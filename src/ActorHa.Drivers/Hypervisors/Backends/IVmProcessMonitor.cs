using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>The process monitor's services for backends.</summary>
internal interface IVmProcessMonitor
{
    /// <summary>
    /// Executes the program that becomes the VM's process, watches it from the start, and reaps it later. If the process cannot be watched,
    /// it is killed and the result is null.
    /// </summary>
    WatchedVm? Execute(VmName vm, string program, IReadOnlyList<string> arguments, string log);

    /// <summary>The VM's process, whoever made it; null where there is none.</summary>
    /// <exception cref="IOException">The process table could not be read: nothing is known.</exception>
    Task<WatchedVm?> FindAsync(VmName vm, CancellationToken cancel);

    /// <summary>The VM's process if it is watched already, without a search; else null.</summary>
    WatchedVm? Watched(VmName vm);

    /// <summary>
    /// Whether a disk that is missing now will be there at a start, like a logical volume that is not active. May be stuck.
    /// </summary>
    bool IsProvidedAtStart(string path) => false;

    /// <summary>See <see cref="IStorageAuthority.WasLeft"/>.</summary>
    bool WasLeft(string disk) => false;

    /// <summary>Kills a process and waits for its end; false where it does not end.</summary>
    Task<bool> KillAsync(WatchedVm vm);

    /// <summary>Publishes a hypervisor's event about a running VM.</summary>
    void Publish(VmName vm, GuestEvent news);
}

/// <summary>An event that a hypervisor reports for a running VM; see <see cref="VmNotice"/>.</summary>
internal sealed record GuestEvent(VmNoticeKind Kind, string Why, bool IsIoError = false)
{
    internal static readonly GuestEvent Resumed = new(VmNoticeKind.Resumed, "the guest has resumed");

    internal static GuestEvent Reset(bool byGuest) =>
        byGuest ? new(VmNoticeKind.ResetByGuest, "the guest has rebooted") : new(VmNoticeKind.ResetByHost, "the guest was reset");

    internal VmNotice About(VmProcess process) => new(process.Vm, process.Epoch, process.Pid, Kind, Why) { IsIoError = IsIoError };
}
