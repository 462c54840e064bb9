using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>
/// How one hypervisor migrates a running VM; see <see cref="MigrationStep"/>. <see cref="LiveMigrations"/> does what they share. Any method
/// may throw <see cref="IOException"/>, which fails its step.
/// </summary>
internal interface IMigrationBackend
{
    /// <summary>Whether the two agents carry the stream between two Unix sockets. If not, the hypervisor has an encrypted one.</summary>
    bool UsesTunnel { get; }

    /// <summary>Whether a copy waits for <see cref="FinishAsync"/>, and the source's process outlives it.</summary>
    bool WaitsAtSwitchover => false;

    /// <summary>Source: whether the VM can be migrated. Touches nothing.</summary>
    Task<MigrationCheck> CheckAsync(WatchedVm vm, MigrationOrder order);

    /// <summary>Target: prepares for the guest. The text of a success is the Unix socket that the tunnel leads to.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="order">The step.</param>
    /// <param name="machine">See <see cref="MigrationCheck.Machine"/>.</param>
    /// <param name="cancel">A stop of the VM voids it.</param>
    Task<MigrationAnswer> ReceiveAsync(VmName vm, MigrationOrder order, string machine, CancellationToken cancel);

    /// <summary>
    /// Source: copies the guest. When <paramref name="abort"/> is cancelled, it aborts the copy and returns when that is over.
    /// </summary>
    /// <param name="vm">The VM's process.</param>
    /// <param name="order">The step.</param>
    /// <param name="socket">The Unix socket at which the tunnel begins; empty without one.</param>
    /// <param name="progress">Receives the percentage that has been copied.</param>
    /// <param name="abort">Aborts the copy.</param>
    Task<MigrationAnswer> SendAsync(WatchedVm vm, MigrationOrder order, string socket, Action<int> progress, CancellationToken abort);

    /// <summary>Source: lets a copy complete that waits at the switch-over.</summary>
    Task<MigrationAnswer> FinishAsync(WatchedVm vm) => throw new NotSupportedException("this hypervisor does not wait at the switch-over");

    /// <summary>Target: whether the process has the whole guest, paused or running. Asked every few milliseconds.</summary>
    Task<bool> IsCompleteAsync(WatchedVm vm);

    /// <summary>Target: lets the guest run, unless it does already.</summary>
    Task ResumeAsync(WatchedVm vm);

    /// <summary>
    /// Source: aborts a migration that is under way, also one that an earlier agent process has begun, and waits for its end.
    /// </summary>
    /// <param name="vm">The VM's process.</param>
    /// <param name="mayResume">The journal excludes the hand-over: a guest that is paused after a complete copy is resumed.</param>
    Task AbortAsync(WatchedVm vm, bool mayResume);
}

/// <summary>The result of the source's check before a migration.</summary>
/// <param name="Obstacle">Why the VM cannot be migrated live, as a clause such as "it uses a host device"; null = it can.</param>
internal sealed record MigrationCheck(string? Obstacle)
{
    /// <summary>The guest sees the host's own processor, so the target must have the same.</summary>
    internal bool NeedsSameProcessor { get; init; }

    /// <summary>The exact machine type, if the target must be told.</summary>
    internal string Machine { get; init; } = "";
}
