namespace ActorHa.Core;

/// <summary>Something that keeps a VM from being started, stopped or moved.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Text">Text for the operator.</param>
/// <param name="IsTemporary">It ends by itself, so it is a reason to wait and never a failure.</param>
internal sealed record Obstacle(ObstacleKind Kind, string Text, bool IsTemporary);

/// <summary>The kinds of obstacles. Each has one condition, in the class that its group names.</summary>
internal enum ObstacleKind
{
    // HostEligibility: the cluster and the host.
    Maintenance,
    ClusterStopped,
    AwaitedReport,
    NotAHost,
    NotJoined,
    NotAdmitted,
    FencePending,
    Standby,
    Isolated,
    Leaving,
    AgentStopping,
    Unhealthy,
    NotHeard,
    WatchdogUnarmed,
    NotAllowed,
    NoMemory,
    PlacementRule,
    TooManyStarts,

    // VmEligibility: the VM, and what else may be running or working on it.
    NotConfigured,
    NotWanted,
    StartedByHand,
    NotOwned,
    OwnedElsewhere,
    NoFailover,
    Stray,
    Reported,
    Outside,
    Destroyed,
    Search,
    SearchDue,
    Unlooked,
    HostWithoutAgent,
    ProcessHere,
    Operation,
    Task,
    Migration,
    MovingAway,
    BeingStarted,
    Renamed,
    MemoryUnknown,
    Frozen,
    StartOrder,
    FailedTooOften,
    GaveUpThere,
    FailedThere,
    Backoff,
    MoveJustFailed,
    MoveOrdered,
    NotAnswering,

    // DiskAccess: whether the host has the VM's current data.
    LocalDisk,
    OldCopy,
    OutdatedCopy,
    NoReplica,
    DataElsewhere,
    DiskInUse,
    SecondWriter,
    FormerDisks,
    UnsettledDisks,
    UnrecordedDisks,
    OldMemory,
    RequestedDisks,
    UnmountedShare,
}
