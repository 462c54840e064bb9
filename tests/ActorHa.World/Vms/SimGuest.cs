using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What a process does with its guest.</summary>
public enum GuestState
{
    /// <summary>The guest runs, and writes to its disks.</summary>
    Executing,

    /// <summary>It waits for a migration, and has no complete guest.</summary>
    Incoming,

    /// <summary>It has a complete guest, which does not run.</summary>
    Paused,

    /// <summary>QEMU has paused the guest, and waits before it sends the rest.</summary>
    AtSwitchover,

    /// <summary>It has sent the whole guest, and could still be resumed.</summary>
    Sent,

    /// <summary>The hypervisor has given the guest to the target for good.</summary>
    Left,
}

/// <summary>What changes of a VM process while it runs.</summary>
public sealed class SimGuest
{
    /// <summary>The disks that it writes to; null until the cluster has the VM that people started.</summary>
    public DiskSet? Disks { get; set; }

    /// <summary>The block job that may exchange a disk; empty = none.</summary>
    public string BlockJob { get; set; } = "";

    /// <summary>It has handed its guest over to another host, and its hypervisor says so at its end.</summary>
    public bool HasMoved { get; set; }

    /// <summary>It ran when the journal was restored from a backup, which may know nothing of its name and disks.</summary>
    public bool IsOfLostEntries { get; set; }

    /// <summary>It has ended with its host's power.</summary>
    public bool HasLostPower { get; internal set; }

    /// <summary>Whether it runs.</summary>
    public GuestState State { get; set; }

    /// <summary>
    /// The VM's run to which its memory belongs; null for a guest that boots. Each start and each resume begins a new run.
    /// </summary>
    public long? Run { get; set; }

    /// <summary>It was created as the target of a migration.</summary>
    public bool CameByMigration { get; set; }

    /// <summary>It is the target of a <see cref="HandMigration"/> that has not reached its switch-over.</summary>
    public bool AwaitsHandMigration { get; set; }

    /// <summary>A person's task has created it, and it is that person's to resume.</summary>
    public bool IsLeftToPeople { get; set; }

    /// <summary>It has a complete copy, and its hypervisor still keeps the VM's configuration on the source.</summary>
    public bool IsUncommitted { get; set; }

    /// <summary>When its process appeared.</summary>
    public Instant StartedAt { get; internal set; }

    /// <summary>Its hypervisor.</summary>
    internal string Driver { get; set; } = "";

    /// <summary>Since when the journal must know of it; null = no agent has had the time to record it.</summary>
    internal Instant? KnownAt { get; set; }

    /// <summary>The disks that its guest had on the host that it was migrated from.</summary>
    internal DiskSet? SourceDisks { get; set; }

    /// <summary>What is wrong inside it; see <see cref="SimGuestHealth.Set"/>.</summary>
    public Sickness Sickness { get; internal set; }

    /// <summary>Something has been wrong that a restart would mend.</summary>
    internal bool WasSick { get; set; }

    /// <summary>When it last missed a probe because of a task that no scan had seen.</summary>
    internal Instant? SilencedUnseenAt { get; set; }

    /// <summary>How often it was resumed while its host could not read its disks.</summary>
    internal int Resumes { get; set; }

    /// <summary>Whether the guest runs.</summary>
    public bool IsExecuting => State == GuestState.Executing;

    /// <summary>See <see cref="VmActivity.IsInert"/>.</summary>
    public bool IsInert => IsUncommitted || State is not (GuestState.Executing or GuestState.Paused);

    /// <summary>Whether it is the source of a migration that is under way.</summary>
    public bool IsMigrating => Migration is { IsOver: false };

    /// <summary>The newest migration of which it is the source.</summary>
    internal SimMigration? Migration { get; set; }

    /// <summary>The guest of a process that waits for a migration.</summary>
    internal static SimGuest Incoming(DiskSet? disks) => new() { State = GuestState.Incoming, CameByMigration = true, Disks = disks };
}
