using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What the supervisor of a VM is to do.</summary>
/// <param name="Mode">What to do.</param>
/// <param name="Epoch">Number of the ownership; every answer repeats it.</param>
/// <param name="Index">Entry of the permission; an order is carried out once.</param>
/// <param name="Definition">The driver's own text.</param>
/// <param name="Grace">Time for the guest's own shutdown.</param>
public sealed record VmOrder(VmMode Mode, Epoch Epoch, long Index, string Definition, TimeSpan Grace)
{
    /// <summary>Which hypervisor starts it.</summary>
    public string Driver { get; init; } = "";

    /// <summary>
    /// See <see cref="VmState.Added"/>. An observation from before that entry does not show whether the VM has been started since.
    /// </summary>
    public long Added { get; init; }

    /// <summary>
    /// The newest entry that began an open search, operation or move of the VM, which makes this host scan again; 0 = none.
    /// </summary>
    public long Search { get; init; }

    /// <summary>A stop kills a guest that has not shut down within <see cref="Grace"/>. Otherwise it leaves it running.</summary>
    public bool MayKill { get; init; } = true;

    /// <summary>Something waits for a task of the hypervisor to end: this host searches again and again.</summary>
    public bool IsPolled { get; init; }

    /// <summary>This host's part in the VM's live migration; null = none.</summary>
    public MigrationOrder? Migration { get; init; }

    /// <summary>This host's step with the VM's replicated disks; null = none.</summary>
    public ReplicationOrder? Replication { get; init; }

    /// <summary>Memory that was saved on this host is current, and the start continues from it. Otherwise it must not be used.</summary>
    public bool RestoresMemory { get; init; }

    /// <summary>See <see cref="VmState.Records"/>; empty = none.</summary>
    public string Records { get; init; } = "";

    /// <summary>See <see cref="Core.ClearHosts"/>; null = any host counts as clear.</summary>
    public ImmutableSortedSet<MemberName>? ClearHosts { get; init; }

    /// <summary>Only monitor and report.</summary>
    public static VmOrder Watch(Epoch epoch) => new(VmMode.Watch, epoch, 0, "", TimeSpan.Zero);
}

/// <summary>What to do with a VM.</summary>
public enum VmMode
{
    /// <summary>Monitor and report; start and stop nothing.</summary>
    Watch,

    /// <summary>Start it once, then watch.</summary>
    Start,

    /// <summary>Stop it until it is drained.</summary>
    Stop,

    /// <summary>Kill a process that has no permission.</summary>
    StopStray,
}
