using System.Collections.Immutable;
using static ActorHa.Core.ObstacleKind;

namespace ActorHa.Core;

/// <summary>What a VM or a host is wanted for: the obstacles that count, in the order in which they are named.</summary>
/// <param name="Subject">How a sentence about the VM begins.</param>
/// <param name="Obstacles">The obstacles.</param>
internal sealed record Purpose(Subject Subject, ImmutableArray<ObstacleKind> Obstacles)
{
    /// <summary>Placement may choose this host.</summary>
    public static readonly Purpose Placement = new(Subject.None, [NotAdmitted, Leaving, NotHeard]);

    /// <summary>This member's host assigns VMs to itself.</summary>
    public static readonly Purpose Failover = new(
        Subject.None, [NotJoined, AgentStopping, Unhealthy, ObstacleKind.Maintenance, NotAdmitted, ClusterStopped, Leaving, AwaitedReport]);

    /// <summary>A host has a VM's data, or can get it, so placement may consider it for that VM.</summary>
    public static readonly Purpose Candidate = new(Subject.None, [LocalDisk, OldCopy, NoReplica]);

    /// <summary>
    /// Placement chooses this host gladly. Otherwise it is the last resort, and more so for the obstacle that comes first.
    /// </summary>
    public static readonly Purpose FirstChoice = new(Subject.None, [Isolated, Standby]);

    /// <summary>A VM without an owner gets one, whichever host that is.</summary>
    public static readonly Purpose Assignment = new(
        Subject.None, [Unlooked, Search, Operation, Reported, Outside, Destroyed, UnsettledDisks, Renamed, MemoryUnknown, Frozen]);

    /// <summary>The owner keeps a VM that does not run. Otherwise it releases the VM, because others may wait for what it holds.</summary>
    public static readonly Purpose Keep = new(Subject.It, [LocalDisk, OldCopy, NoReplica, DiskInUse, FormerDisks]);

    /// <summary>The owner starts or restarts a VM.</summary>
    public static readonly Purpose Start = new(
        Subject.It,
        [
            NotWanted, AwaitedReport, ObstacleKind.Maintenance, ClusterStopped, AgentStopping, FencePending, WatchdogUnarmed, NotConfigured,
            Stray, Operation, Search, Reported, Outside, Destroyed, .. Keep.Obstacles, UnsettledDisks, UnrecordedDisks, StartOrder,
            DataElsewhere, TooManyStarts, FailedTooOften, Backoff,
        ]);

    /// <summary>A replicated VM's data is brought to its owner.</summary>
    public static readonly Purpose GetData = new(
        Subject.It,
        [
            NotWanted, AwaitedReport, ClusterStopped, NotAdmitted, Leaving, Stray, Operation, Search, Reported, Outside, Destroyed,
            NoReplica,
        ]);

    /// <summary>
    /// The owner makes its replica the VM's disks. That gives up writes, so the start must be able to follow, at once or after a pause.
    /// </summary>
    public static readonly Purpose TakeOver = new(
        Subject.It, [.. GetData.Obstacles.Union(Start.Obstacles).Except([DataElsewhere, UnrecordedDisks, TooManyStarts, Backoff])]);

    /// <summary>An operator chooses this host's replica, whatever it lacks.</summary>
    public static readonly Purpose UseCopy = new(Subject.Name, [NotConfigured, NotAHost, NotAllowed, NoFailover]);

    /// <summary>This member's host gets a process of a VM by a migration, or by an operator's start.</summary>
    public static readonly Purpose Receive = new(
        Subject.Name, [NotJoined, NotAdmitted, AgentStopping, Leaving, Unhealthy, AwaitedReport, NotAllowed, NoMemory]);

    /// <summary>The hook lets anything pass.</summary>
    public static readonly Purpose Hook = new(
        Subject.Name, [NotConfigured, ObstacleKind.Maintenance, .. Receive.Obstacles, Stray, Search, OutdatedCopy, UnmountedShare]);

    /// <summary>The hook lets a start pass that is no migration.</summary>
    public static readonly Purpose HookStart = new(
        Subject.Name,
        [
            .. Hook.Obstacles, OwnedElsewhere, Migration, Reported, Outside, Unlooked, HostWithoutAgent, ProcessHere, SearchDue,
            MovingAway, BeingStarted, OldMemory, LocalDisk, OldCopy, DiskInUse, UnsettledDisks, RequestedDisks, UnrecordedDisks,
        ]);

    /// <summary>The hook lets a migration that has failed start the VM on its source again.</summary>
    public static readonly Purpose HookRestart = HookStart with { Obstacles = HookStart.Obstacles.Remove(Migration) };

    /// <summary>This member's host adopts the only processes of VMs.</summary>
    public static readonly Purpose Adopt = new(Subject.None, [NotJoined, NotAdmitted, AwaitedReport]);

    /// <summary>An operator moves a VM, wherever to.</summary>
    public static readonly Purpose Move = new(
        Subject.Name, [NotConfigured, ObstacleKind.Maintenance, NotOwned, NoFailover, LocalDisk, StartedByHand, Migration]);

    /// <summary>A move to this host is ordered, or stays in force.</summary>
    public static readonly Purpose Target = new(
        Subject.Name, [NotAHost, NotAllowed, NotAdmitted, Standby, Isolated, Leaving, OldCopy, NoReplica]);

    /// <summary>ActorHa chooses this host as the target of a move: for standby, failback, an evacuation or a failed guest.</summary>
    public static readonly Purpose ChosenTarget = new(Subject.None, [NotAHost, NotAdmitted, Standby, Isolated, Leaving]);

    /// <summary>A VM moves to this host with its group.</summary>
    public static readonly Purpose MoveAlong = new(
        Subject.Name, [NoFailover, LocalDisk, OldCopy, NoReplica, NotAllowed, StartedByHand, Migration, MovingAway]);

    /// <summary>The guest is migrated to this host now, or shut down to be started there.</summary>
    public static readonly Purpose BeginMove = new(Subject.It, [.. Target.Obstacles, NoMemory, PlacementRule]);

    /// <summary>The running guest is migrated to this host now.</summary>
    public static readonly Purpose BeginLiveMove = new(Subject.It, [.. BeginMove.Obstacles, SecondWriter]);

    /// <summary>A VM fails back to this host.</summary>
    public static readonly Purpose Failback = new(Subject.Name, [FailedThere, Operation, Search, Stray, GaveUpThere, NotAnswering]);

    /// <summary>A VM moves to this host for one of its group that can run nowhere else.</summary>
    public static readonly Purpose Rejoin = new(Subject.Name, [FailedThere, GaveUpThere, Operation, Search, MoveJustFailed, MoveOrdered]);

    /// <summary>A host in standby moves a VM away.</summary>
    public static readonly Purpose LeaveStandby = new(Subject.It, [ObstacleKind.Task, MoveJustFailed, MoveOrdered]);
}

/// <summary>How a sentence about a VM begins.</summary>
internal enum Subject
{
    /// <summary>"waits for …": the caller puts the VM's name before it.</summary>
    None,

    /// <summary>"it waits for …".</summary>
    It,

    /// <summary>"mail waits for …".</summary>
    Name,
}
