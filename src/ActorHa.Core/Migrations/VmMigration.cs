namespace ActorHa.Core;

/// <summary>How a VM is to be moved.</summary>
public enum MoveMode
{
    /// <summary>It is stopped, and started on the target.</summary>
    Offline,

    /// <summary>By live migration, or offline if that is not possible.</summary>
    PreferLive,

    /// <summary>By live migration, or not at all.</summary>
    Live,
}

/// <summary>How the move that was ordered is carried out.</summary>
/// <param name="Index">The entry that says so. The owner looks for tasks of its hypervisor after learning of it.</param>
/// <param name="Mode">How.</param>
/// <param name="Operator">Who ordered it.</param>
public sealed record MovePlan(long Index, MoveMode Mode, string Operator)
{
    /// <summary>It waits for no task of the hypervisor, not even for a later one, and kills a guest that does not shut down.</summary>
    public bool IsForced { get; init; }

    /// <summary>Why it cannot be live. The guest runs on until the target has said that it could boot it. Null = it may be live.</summary>
    [Since("0.4.0")]
    public string? NeedsRestart { get; init; }
}

/// <summary>A live move that has failed, with the VM still on its source.</summary>
/// <param name="Index">The entry that says so.</param>
/// <param name="Reason">Why.</param>
public sealed record FailedMove(long Index, string Reason);

/// <summary>The steps of a live migration, as the journal knows them.</summary>
public enum MigrationPhase
{
    /// <summary>The target's memory is reserved. The target has not agreed yet.</summary>
    Preparing,

    /// <summary>The target has permitted itself to prepare for the guest.</summary>
    Receiving,

    /// <summary>The target waits for the guest.</summary>
    Ready,

    /// <summary>The source has permitted itself to copy the guest.</summary>
    Sending,

    /// <summary>The copy is complete. The source does not resume the guest without a further entry.</summary>
    Sent,

    /// <summary>The target owns the VM, and resumes the guest.</summary>
    HandedOver,

    /// <summary>The source has permitted itself to abort the copy and to resume the guest.</summary>
    Cancelling,
}

/// <summary>A live migration. Its source is the host of its <see cref="VmOperation"/>.</summary>
/// <param name="Target">Where the VM goes.</param>
/// <param name="Incarnation">The boot of that host.</param>
public sealed record VmMigration(MemberName Target, Incarnation Incarnation)
{
    /// <summary>The entry that planned the move, or else began the operation. Orders and reports repeat it.</summary>
    public long Id { get; init; }

    /// <summary>ActorHa has begun it; otherwise an operator or a tool has.</summary>
    public bool IsOurs { get; init; }

    /// <summary>The hypervisor resumes the guest on the target by itself, and the journal follows.</summary>
    public bool IsCommittedByHypervisor { get; init; }

    /// <summary>The source resumes the guest after a complete copy only by an entry of its own. That is so for plain QEMU.</summary>
    public bool SourceWaits { get; init; }

    /// <summary>How far it is.</summary>
    public MigrationPhase Phase { get; init; }

    /// <summary>It has been in <see cref="MigrationPhase.Sent"/>.</summary>
    public bool WasSent { get; init; }

    /// <summary>What the source's driver tells the target's, in its own format.</summary>
    public string? Offer { get; init; }

    /// <summary>What the target's driver answers, in its own format.</summary>
    public string? Endpoint { get; init; }

    /// <summary>The source's newest permission: to send, or to cancel.</summary>
    public StartPermission? SourcePermission { get; init; }

    /// <summary>The target's newest permission: to receive, or to resume.</summary>
    public StartPermission? TargetPermission { get; init; }

    /// <summary>Why it is being aborted; null = it is not.</summary>
    public string? Failure { get; init; }

    /// <summary>That failure means that the VM cannot be migrated live to this target at all.</summary>
    public bool IsImpossible { get; init; }
}
