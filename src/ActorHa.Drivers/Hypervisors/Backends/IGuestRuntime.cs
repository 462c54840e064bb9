using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Finds the running guests of one kind, by asking the kernel alone.</summary>
internal interface IGuestRuntime
{
    /// <summary>All guests as of the last scan, also those that the cluster does not manage.</summary>
    IEnumerable<ScannedGuest> Guests { get; }

    /// <summary>The guests that may be the cluster's.</summary>
    /// <exception cref="IOException">The guests cannot be listed.</exception>
    List<VmProcess> Scan();

    /// <summary>The fallback while <see cref="Scan"/> hangs. It may leave out processes that are already known.</summary>
    /// <exception cref="IOException">The guests cannot be listed.</exception>
    List<VmProcess> ScanLikely(Func<int, bool> isKnown) => Scan();

    /// <summary>A handle of a guest that a scan has found; null if that guest has ended since.</summary>
    IGuestHandle? Open(VmProcess process);
}

/// <summary>A handle of one run of a guest. Unlike a pid, it is never reused. Dispose of it only if it is not watched.</summary>
internal interface IGuestHandle : IDisposable
{
    /// <summary>Whether the files that its process has open are this host's, and must be flushed after its end.</summary>
    bool HoldsImages { get; }

    /// <summary>Kills the guest without waiting. Returns false if it has already exited.</summary>
    bool Kill();

    /// <summary>Calls <paramref name="ended"/> once, on the monitor's thread, with how the guest has ended if that is known.</summary>
    void Watch(ProcessExitMonitor monitor, Action<ProcessExitStatus?> ended);
}

/// <summary>A running guest, for the inventory.</summary>
/// <param name="Pid">The guest's main process.</param>
/// <param name="Claimed">The hypervisor's description of the guest; null if it has no name.</param>
/// <param name="Name">The name that it shows by itself; null = none.</param>
/// <param name="Disks">The disks that it shows by itself.</param>
/// <param name="MemoryMb">The memory that it shows by itself, MiB; 0 = none.</param>
internal sealed record ScannedGuest(int Pid, VmProcess? Claimed, string? Name, DiskSet Disks, long MemoryMb = 0);
