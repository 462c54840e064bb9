using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>What an operator or a tool does to a VM through its hypervisor.</summary>
public enum OperationKind
{
    /// <summary>
    /// Any other task that works on the VM, such as a disk move or a clone. It is also a stop by the host's own shutdown.
    /// </summary>
    Other,

    /// <summary>A start, also from saved memory.</summary>
    Start,

    /// <summary>A shutdown or a hard stop.</summary>
    Stop,

    /// <summary>A reboot that ends the VM's process and starts another.</summary>
    Reboot,

    /// <summary>A backup in any mode. It may stop and start the VM.</summary>
    Backup,

    /// <summary>A snapshot is taken or deleted.</summary>
    Snapshot,

    /// <summary>A rollback to a snapshot. It stops the VM, and may start it.</summary>
    Rollback,

    /// <summary>The guest's memory is saved, and its process ends.</summary>
    Hibernate,

    /// <summary>A migration to another host.</summary>
    Migration,
}

/// <summary>A task of the hypervisor.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="User">Who began it; the hypervisor's name if that names no user.</param>
/// <param name="Id">The hypervisor's own name for it, such as Proxmox VE's UPID; may be empty.</param>
public sealed record HypervisorTask(OperationKind Kind, string User, string Id)
{
    /// <summary>For messages: "a backup by root@pam".</summary>
    public override string ToString() => Kind switch
    {
        OperationKind.Other => $"a task of {User}",
        OperationKind.Hibernate => $"a hibernation by {User}",
        _ => $"a {Kind.ToString().ToLowerInvariant()} by {User}",
    };
}

/// <summary>An open operation on a VM. While it is open, ActorHa neither restarts nor moves the VM, and counts no failure.</summary>
/// <param name="Index">The entry that began it: only what a host saw after learning of it can end it.</param>
/// <param name="Task">Who does what.</param>
/// <param name="Host">The VM's owner when it began, where the task runs.</param>
/// <param name="Incarnation">The boot of that host.</param>
public sealed record VmOperation(long Index, HypervisorTask Task, MemberName Host, Incarnation Incarnation)
{
    /// <summary>The VM was to stay stopped when it began.</summary>
    public bool WasStopped { get; init; }

    /// <summary>An operator has forced a move or a stop, which does not wait for it.</summary>
    public bool IsOverridden { get; init; }

    /// <summary>For a migration: its target and progress; null while the target is not known.</summary>
    public VmMigration? Migration { get; init; }

    /// <summary>For a migration: its task is over, and it ends with the search that is open.</summary>
    public bool IsEnding { get; init; }

    /// <summary>Whether it involves other hosts than the owner.</summary>
    [JsonIgnore]
    public bool IsMigration => Task.Kind == OperationKind.Migration;

    /// <summary>Whether it is a migration whose hosts are still working on it.</summary>
    [JsonIgnore]
    public bool IsMigrating => IsMigration && !IsEnding;

    /// <summary>Whether the current boot of this host may have a process of the VM because of this operation.</summary>
    public bool Involves(ClusterState s, MemberName host) =>
        (host == Host && !s.IsOver(Host, Incarnation)) || (Migration is { } m && host == m.Target && !s.IsOver(m.Target, m.Incarnation));

    /// <summary>For messages: "a backup by root@pam", "a migration by ann to pve2".</summary>
    public override string ToString() => Migration is { } m ? $"{Task} to {m.Target}" : $"{Task}";
}

/// <summary>What a host's hypervisor is doing to a VM. It is read before the host's processes are searched.</summary>
public sealed record VmActivity
{
    /// <summary>Nothing.</summary>
    public static readonly VmActivity None = new();

    /// <summary>The task that an operator or a tool has begun; null = none.</summary>
    public HypervisorTask? Task { get; init; }

    /// <summary>
    /// Something may still start, stop or migrate the VM here: any task, also our own, or the hypervisor does not answer.
    /// </summary>
    public bool IsBusy { get; init; }

    /// <summary>A start by ActorHa goes on in the background, as a container's does while it waits for its mount.</summary>
    public bool IsStarting { get; init; }

    /// <summary>How many percent of its memory a migration that ActorHa leads has copied from here; null = none is copying.</summary>
    public int? CopiedPercent { get; init; }

    /// <summary>Its process was created as the target of a migration.</summary>
    public bool CameByMigration { get; init; }

    /// <summary>Its process has no guest that may run: it has not received all of it, or has sent it away. Null = not known.</summary>
    public bool? IsInert { get; init; } = false;

    /// <summary>The newest of its processes if this host runs the guest more than once; otherwise null.</summary>
    public int? SecondCopy { get; init; }

    /// <summary>It has no process, and this task is known to have ended the last one, perhaps while no agent was running.</summary>
    public HypervisorTask? EndedBy { get; init; }

    /// <summary>It has no process, and a completed migration ended the last one, perhaps while no agent was running.</summary>
    public bool WasMigrated { get; init; }

    /// <summary>The hypervisor has not answered in full, so <see cref="EndedBy"/> and <see cref="WasMigrated"/> are not known.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>Whether a backup is running. It may have started a process that is not meant to stay.</summary>
    internal bool IsBackup => Task?.Kind == OperationKind.Backup;
}
