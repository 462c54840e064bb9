namespace ActorHa.Core;

/// <summary>What the supervisor of a VM sees on this host.</summary>
/// <param name="Condition">What is there.</param>
/// <param name="Epoch">Epoch of the process, or of the order reported on.</param>
/// <param name="Order">
/// The order (the index of its permission) that this reports on. For a process that was found, the last stop executed before it appeared. 0
/// = none in this agent run.
/// </param>
/// <param name="Pid">Process, where there is one.</param>
/// <param name="Detail">The exit reason or fault, for the operator.</param>
/// <param name="Since">Since when.</param>
public sealed record VmObservation(VmCondition Condition, Epoch? Epoch, long Order, int Pid, string Detail, Instant Since)
{
    /// <summary>The newest entry that added the VM (<see cref="VmState.Added"/>) and was followed by a scan of this host.</summary>
    public long LookedSince { get; init; }

    /// <summary>The newest entry that asked for a search (<see cref="VmOrder.Search"/>) and was followed by one on this host.</summary>
    public long SearchedSince { get; init; }

    /// <summary>Its process may have ended by a migration, or its start was refused because it may run elsewhere.</summary>
    public bool MayHaveMoved { get; init; }

    /// <summary>The VM's epoch when a completed migration ended its last process here; null = none did.</summary>
    public Epoch? MigratedUnder { get; init; }

    /// <summary>For a failed start: how many in a row were blocked by a temporary obstacle; 0 = this one really failed.</summary>
    public int Blocked { get; init; }

    /// <summary>The disks of its newest process here, also after its end; null = not known.</summary>
    public LiveDisks? Disks { get; init; }

    /// <summary>The epoch of that process.</summary>
    public Epoch? DisksEpoch { get; init; }

    /// <summary>What its hypervisor was doing to it at the last search.</summary>
    public VmActivity Activity { get; init; } = VmActivity.None;

    /// <summary>The task that ended its last process here; null = none did.</summary>
    public HypervisorTask? EndedBy { get; init; }

    /// <summary>A reboot has ended its process, and the hypervisor may still start the next. A container's reboot asks no hook.</summary>
    internal bool IsRebooting => IsGone && EndedBy?.Kind == OperationKind.Reboot && Activity.IsBusy;

    /// <summary>An older process runs the same guest on this host, so this one is not its only copy.</summary>
    internal bool IsSecondCopy => Activity.SecondCopy == Pid;

    /// <summary>See <see cref="VmStopped.WasKilled"/>.</summary>
    public bool WasKilled { get; init; }

    /// <summary>The newest stop whose guest did not shut down, and was left running; 0 = none in this agent run.</summary>
    public long LeftRunningBy { get; init; }

    /// <summary>This host's steps in its live migration.</summary>
    public MigrationReport Migration { get; init; } = MigrationReport.None;

    /// <summary>When the last of those steps was answered.</summary>
    public Instant MigrationSince { get; init; }

    /// <summary>The answer to this host's last step with its replicated disks; null = there was none.</summary>
    public VmReplicated? Replicated { get; init; }

    /// <summary>Whether it is known that no process is here, and that none is on its way.</summary>
    internal bool IsGone => Condition is VmCondition.Absent or VmCondition.StartFailed or VmCondition.Ended or VmCondition.GuestShutdown;
}

/// <summary>Conditions of a VM on this host.</summary>
public enum VmCondition
{
    /// <summary>Not checked yet, or the hypervisor does not respond.</summary>
    Unknown,

    /// <summary>No process, and no earlier start order can still take effect.</summary>
    Absent,

    /// <summary>Ordered to start, not answered yet.</summary>
    Starting,

    /// <summary>A process runs.</summary>
    Running,

    /// <summary>Being stopped.</summary>
    Stopping,

    /// <summary>The start ordered did not succeed, and nothing of it is left.</summary>
    StartFailed,

    /// <summary>The process ended by itself, reaped, and nothing of it is left.</summary>
    Ended,

    /// <summary>The guest shut itself down, reaped.</summary>
    GuestShutdown,
}
