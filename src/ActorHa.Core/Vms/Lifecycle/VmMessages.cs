using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>An input to one VM's supervisor.</summary>
public closed record VmMessage;

/// <summary>The order that follows from the journal now.</summary>
public sealed record VmOrdered(VmOrder Order) : VmMessage;

/// <summary>The hypervisor was searched, beginning at that time: the process found, or none.</summary>
public sealed record VmScanned(int? Pid, Epoch? Epoch, Instant Asked) : VmMessage
{
    /// <summary>What the hypervisor was doing to the VM just before.</summary>
    public VmActivity Activity { get; init; } = VmActivity.None;
}

/// <summary>A step of a live migration has ended.</summary>
public sealed record VmMigrated(long Id, MigrationStep Step, MigrationAnswer Answer) : VmMessage;

/// <summary>The hypervisor does not answer.</summary>
public sealed record VmScanFailed(string Why) : VmMessage;

/// <summary>A start has ended.</summary>
public sealed record VmStarted(Epoch Epoch, bool Started, int Pid, string Detail) : VmMessage
{
    /// <summary>A temporary obstacle kept it from starting, which does not count as a failure.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>It is blocked, but goes on by itself. See <see cref="VmActivity.IsStarting"/>.</summary>
    public bool GoesOn { get; init; }

    /// <summary>It was not started because it may run on another host.</summary>
    public bool MayHaveMoved { get; init; }
}

/// <summary>A stop has ended; drained = process reaped, images flushed, no earlier start order can take effect.</summary>
public sealed record VmStopped(bool Drained, string Detail) : VmMessage
{
    /// <summary>The process may have ended by a migration, and not by the stop.</summary>
    public bool MayHaveMoved { get; init; }

    /// <summary>Its hypervisor says that a completed migration ended the process.</summary>
    public bool WasMigrated { get; init; }

    /// <summary>The guest was given time to shut down, did not, and was killed.</summary>
    public bool WasKilled { get; init; }
}

/// <summary>A stop that may not kill has ended, and the guest has not shut down.</summary>
public sealed record VmLeftRunning(int Pid, Epoch? Epoch) : VmMessage;

/// <summary>The process has ended.</summary>
public sealed record VmEnded(int Pid, bool ByGuest, string Detail) : VmMessage
{
    /// <summary>It may have ended by a migration.</summary>
    public bool MayHaveMoved { get; init; }

    /// <summary>Its hypervisor says that a completed migration ended the process.</summary>
    public bool WasMigrated { get; init; }

    /// <summary>The task that ended it; null = none did.</summary>
    public HypervisorTask? By { get; init; }
}

/// <summary>Time has passed.</summary>
public sealed record VmTick : VmMessage;

/// <summary>Time to search again while an operation is open.</summary>
public sealed record VmPoll : VmMessage;

/// <summary>An effect for the supervisor's actor to execute.</summary>
public closed record VmEffect;

/// <summary>Start the process.</summary>
public sealed record StartVm(Epoch Epoch, string Definition) : VmEffect
{
    /// <summary>Which hypervisor starts it.</summary>
    public string Driver { get; init; } = "";

    /// <summary>See <see cref="VmOrder.Records"/>.</summary>
    public string Records { get; init; } = "";

    /// <summary>See <see cref="VmOrder.ClearHosts"/>.</summary>
    public ImmutableSortedSet<MemberName>? ClearHosts { get; init; }

    /// <summary>See <see cref="VmOrder.RestoresMemory"/>.</summary>
    public bool RestoresMemory { get; init; }
}

/// <summary>Execute a step of a live migration; answer with <see cref="VmMigrated"/>.</summary>
public sealed record MigrateVm(MigrationOrder Order) : VmEffect;

/// <summary>Send <see cref="VmPoll"/> after this time.</summary>
public sealed record PollVm(TimeSpan After) : VmEffect;

/// <summary>Search this host's processes now.</summary>
public sealed record ScanForVm : VmEffect;

/// <summary>Stop the process until drained.</summary>
public sealed record StopVm(TimeSpan Grace) : VmEffect
{
    /// <summary>See <see cref="VmOrder.MayKill"/>. A guest that is left running is answered with <see cref="VmLeftRunning"/>.</summary>
    public bool MayKill { get; init; } = true;
}

/// <summary>Send a <see cref="VmTick"/> after this time.</summary>
public sealed record WakeVm(TimeSpan After) : VmEffect;

/// <summary>Report the observation to the decision loop.</summary>
public sealed record ReportVm(VmObservation Seen) : VmEffect;
