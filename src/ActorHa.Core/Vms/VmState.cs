using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>What is known of a VM.</summary>
public sealed record VmState
{
    /// <summary>Nothing was decided about it yet: wanted, nowhere.</summary>
    public static readonly VmState New = new();

    /// <summary>Whether it should run. An operator's stop outlasts a host failure (CASES.md, 46).</summary>
    public bool Wanted { get; init; } = true;

    /// <summary>Who may run it.</summary>
    public Owner? Owner { get; init; }

    /// <summary>Number of the ownership; every order carries it, every answer repeats it.</summary>
    public Epoch Epoch { get; init; }

    /// <summary>The newest permission to start it, given by the host's agent to itself.</summary>
    public StartPermission? Start { get; init; }

    /// <summary>
    /// The newest permission to stop it, which the host's agent has committed itself. A request that was only read stops nothing.
    /// </summary>
    public StartPermission? Stop { get; init; }

    /// <summary>See <see cref="VmStopping.IsPlanned"/>. It is about <see cref="Stop"/>, and means nothing without that.</summary>
    [Since("0.9.0")]
    public bool IsStopPlanned { get; init; }

    /// <summary>
    /// An operator's stop or standby has <c>--force</c>, so the guest is killed after its <c>stop-grace</c>. That ends with the VM's next
    /// assignment, an operator's next start or stop, and the standby.
    /// </summary>
    [Since("0.9.0")]
    public bool IsStopForced { get; init; }

    /// <summary>Its last planned stop that has failed. Read it with <see cref="TimedOutStop.Of"/>.</summary>
    [Since("0.9.0")]
    public TimedOutStop? TimedOutStop { get; init; }

    /// <summary>Confirmed running.</summary>
    public bool Active { get; init; }

    /// <summary>Failures (ends, failed starts) on this host since it was last steady.</summary>
    public int Failures { get; init; }

    /// <summary>Hosts on which it failed too often; cleared when it is steady or started by an operator.</summary>
    public ImmutableSortedSet<MemberName> GaveUpOn { get; init; } = [];

    /// <summary>
    /// How often it was retried after it had failed on every allowed host; cleared when it is steady or started by an operator.
    /// </summary>
    [Since("0.2.0")]
    public int Tries { get; init; }

    /// <summary>Digest of the definition that it was started with, where that is not the one in force any more.</summary>
    [Since("0.2.0")]
    public string? StartedWith { get; init; }

    /// <summary>Its home when it may not move: the host that last owned it.</summary>
    public MemberName? LastHost { get; init; }

    /// <summary>Where an operator wants it next.</summary>
    public MemberName? MoveTo { get; init; }

    /// <summary>Why it runs nowhere, when that was recorded.</summary>
    public string? Waiting { get; init; }

    /// <summary>
    /// The entry that added it, if it may already have been running then: in a lost generation, or started by others. 0 = it cannot have
    /// been.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Added { get; init; }

    /// <summary>The ID of its adopted process, which carries no current epoch; 0 = none.</summary>
    [Since("0.2.0")]
    public int Adopted { get; init; }

    /// <summary>What it takes on a host, MiB, where its hypervisor has said it, or it was removed; 0 = not known.</summary>
    [Since("0.2.0")]
    public long MemoryMb { get; init; }

    /// <summary>Time for its guest's own shutdown where it was removed of the configuration; null = not known.</summary>
    [Since("0.2.0")]
    public TimeSpan? StopGrace { get; init; }

    /// <summary>See <see cref="VmShutdownTimeDescribed"/>; null = it has not differed from the hypervisor's default.</summary>
    [Since("0.9.0")]
    public TimeSpan? ShutdownTime { get; init; }

    /// <summary>The host that its hypervisor would start it on by itself; null = none, or any.</summary>
    [Since("0.2.0")]
    public MemberName? Home { get; init; }

    /// <summary>The open search for it on all hosts; null = none.</summary>
    [Since("0.3.0")]
    public VmSearch? Search { get; init; }

    /// <summary>An operator has stopped it, but it was started during maintenance. That process is left running until it ends.</summary>
    [Since("0.3.0")]
    public bool StartedByHand { get; init; }

    /// <summary>
    /// The disks that its process has, where the configuration has named others since its start; null = those configured.
    /// </summary>
    [Since("0.3.0")]
    public DiskSet? Writes { get; init; }

    /// <summary>What the file says of it, where its definition has followed its running disks; null = the file's is in force.</summary>
    [Since("0.3.0")]
    public FileDefinition? File { get; init; }

    /// <summary>Why one of its disks may be exchanged at any moment; null = none may.</summary>
    [Since("0.3.0")]
    public string? Unsettled { get; init; }

    /// <summary>See <see cref="UnknownReplicas"/>.</summary>
    [Since("0.5.0")]
    public bool IsReplicaUnknown { get; init; }

    /// <summary>It was running when the backup of a rebuilt cluster was made, so the first <c>actorha protect</c> starts it.</summary>
    [Since("0.5.0")]
    public bool StartsWithProtection { get; init; }

    /// <summary>Its hypervisor's records of snapshots and checkpoints; null = none.</summary>
    [Since("0.3.0")]
    public string? Records { get; init; }

    /// <summary>The host that it cannot leave, because of a disk that is not shared; null = none.</summary>
    [Since("0.3.0")]
    public VmPin? Pin { get; init; }

    /// <summary>The newest operation on it. Whether that is still open: see <see cref="ClusterState.OperationOf"/>.</summary>
    [Since("0.3.0")]
    public VmOperation? Operation { get; init; }

    /// <summary>How the move to <see cref="MoveTo"/> is carried out; null = offline.</summary>
    [Since("0.3.0")]
    public MovePlan? Move { get; init; }

    /// <summary>Its last move, if that has failed.</summary>
    [Since("0.3.0")]
    public FailedMove? FailedMove { get; init; }

    /// <summary>The host that has its saved memory, until it runs again anywhere.</summary>
    [Since("0.3.0")]
    public MemberName? SavedOn { get; init; }

    /// <summary>How often its guest has powered itself off since it was last steady. That delays restarts, but never moves it.</summary>
    [Since("0.3.0")]
    public int PowerOffs { get; init; }

    /// <summary>What is known of its guest; null = nothing.</summary>
    [Since("0.3.0")]
    public GuestHealth? Health { get; init; }

    /// <summary>Its wait for the VMs that it starts after has timed out, and they have not answered since.</summary>
    [Since("0.3.0")]
    public bool IsOutOfOrder { get; init; }

    /// <summary>The host that its group is being moved from; null = it is not being moved with a group.</summary>
    [Since("0.3.0")]
    public MemberName? GroupMoveFrom { get; init; }

    /// <summary>Hosts that an operator has moved it to, until it gets another one. It does not fail back from them.</summary>
    [Since("0.3.0")]
    public ImmutableSortedSet<MemberName> KeptOn { get; init; } = [];

    /// <summary>Its recent failbacks; null = none.</summary>
    [Since("0.3.0")]
    public FailbackAttempts? Failbacks { get; init; }

    /// <summary>Which guest of its hypervisor it is; null = not known. Read it with <see cref="VmIdentity.Of"/>.</summary>
    [Since("0.4.0")]
    public VmIdentity? Identity { get; init; }

    /// <summary>Why its hypervisor no longer has that guest; null = it has.</summary>
    [Since("0.4.0")]
    public string? Destroyed { get; init; }

    /// <summary>It may run on a machine outside the cluster; null = it does not.</summary>
    [Since("0.4.0")]
    public VmDeparture? Outside { get; init; }

    /// <summary>An operator has run it during maintenance since its owner last had a process of it.</summary>
    [Since("0.4.0")]
    public bool RanByHand { get; init; }

    /// <summary>The hosts that it has left because it did not work there. Read it with <see cref="LeftHosts.Why"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedDictionary<MemberName, LeftHost> Left { get; init; } = ImmutableSortedDictionary<MemberName, LeftHost>.Empty;

    /// <summary>The last pause of its health checks. Read it with <see cref="CheckPause.Of"/>.</summary>
    [Since("0.4.0")]
    public CheckPause? CheckPause { get; init; }

    /// <summary>How its hypervisor had it before; null = not known, or no host had a definition.</summary>
    [Since("0.4.0")]
    public VmOrigin? Origin { get; init; }

    /// <summary>What its disks are; null = nothing is known.</summary>
    [Since("0.4.0")]
    public VmStorage? Storage { get; init; }

    /// <summary>
    /// What the hosts have found unexpected in their copies of its disks. Ask <see cref="NewestData"/> what follows from it.
    /// </summary>
    [Since("0.5.0")]
    public ImmutableSortedDictionary<MemberName, CopyReport> Copies { get; init; } =
        ImmutableSortedDictionary<MemberName, CopyReport>.Empty;

    /// <summary>The clients that hold locks for it; null = none is known. Read it with <see cref="Evictions.Allowed"/>.</summary>
    [Since("0.4.0")]
    public VmClients? Clients { get; init; }

    /// <summary>The hosts from or to which its failover would have to wait for the storage.</summary>
    [Since("0.4.0")]
    public ImmutableSortedDictionary<MemberName, StorageDelay> Delays { get; init; } =
        ImmutableSortedDictionary<MemberName, StorageDelay>.Empty;

    /// <summary>Where its replicated disks are; null = it has none, or no <see cref="VmConfig.MaxDataLoss"/>.</summary>
    [Since("0.4.0")]
    public VmReplication? Replication { get; init; }

    /// <summary>It is not started until an operator acts, and has an alarm of its own for that.</summary>
    internal bool WaitsForAPerson => Outside is not null || Destroyed is not null;

    /// <summary>Entry that last changed its state: "since" in the status.</summary>
    public long Since { get; init; }

    /// <summary>A process that ran without permission and is to be stopped: host, and the entry that says so.</summary>
    public StrayOrder? Stray { get; init; }

    /// <summary>Whether the move that was ordered is to be live. A VM that has ended meanwhile is simply started on the target.</summary>
    internal bool IsMovingLive => this is { MoveTo: not null, Move.Mode: not MoveMode.Offline, Active: true, Wanted: true };

    /// <summary>
    /// Its phase according to its own record, whether or not its owner's boot has ended. See <see cref="ClusterState.PhaseOf"/>.
    /// </summary>
    [JsonIgnore]
    public VmPhase Phase
    {
        get
        {
            if (Active) return VmPhase.Active;
            if (Stop is not null) return VmPhase.Stopping;
            if (Start is not null) return VmPhase.Starting;
            if (Owner is not null) return VmPhase.Assigned;
            return Wanted ? VmPhase.Waiting : VmPhase.Stopped;
        }
    }
}

/// <summary>The one host, and boot of it, that may run a VM.</summary>
public sealed record Owner(MemberName Host, Incarnation Incarnation);

/// <summary>Rule 2: the committed permission of one agent process to start (or stop) a VM once.</summary>
/// <param name="Run">The agent process.</param>
/// <param name="Index">Its entry: the number of the start order.</param>
public sealed record StartPermission(AgentRun Run, long Index);

/// <summary>A VM process without permission, to be stopped by the agent that found it.</summary>
public sealed record StrayOrder(MemberName Host, Incarnation Incarnation, AgentRun Run, long Index);
