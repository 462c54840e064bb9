using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// What is known of a VM whose local disks are replicated at intervals. Ask <see cref="ZfsReplicaHosts"/> where it may run.
/// </summary>
/// <param name="Source">The host with its current data. That is the one with its configuration.</param>
/// <param name="Since">The entry that named that host.</param>
public sealed record VmReplication(MemberName Source, long Since)
{
    /// <summary>The newest entry that changed the source or ended a step. A look from before it may be out of date.</summary>
    public long Changed { get; init; }

    /// <summary>How a boot of the source has ended. Read it with <see cref="EndIn"/>.</summary>
    public SourceEnd? End { get; init; }

    /// <summary>When a failover has happened, or may have; null = none has. See <see cref="FormerOn"/>.</summary>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>A takeover that may have moved the configuration, or may still do so.</summary>
    public ReplicaTakeover? Takeover { get; init; }

    /// <summary>The jobs that ActorHa has disabled, and will enable again.</summary>
    public ImmutableArray<string> HeldJobs { get; init; } = [];

    /// <summary>What is known of each host's copy.</summary>
    public ImmutableSortedDictionary<MemberName, HostReplica> Hosts { get; init; } =
        ImmutableSortedDictionary<MemberName, HostReplica>.Empty;

    /// <summary>The replica that got the last writes before the source went down. Read it with <see cref="CompleteIn"/>.</summary>
    [Since("0.5.0")]
    public CompleteReplica? Complete { get; init; }

    /// <summary>What a journal of 0.6.0 has of a stopped VM. No rule relies on it, since the VM's disks can change.</summary>
    [Since("0.6.0")]
    public SourceStop? Stopped { get; init; }

    /// <summary>Another host than the source, whose copy an operator has chosen. Read it with <see cref="ChosenIn"/>.</summary>
    [Since("0.7.0")]
    public MemberName? Chosen { get; init; }

    /// <summary>The source's volumes and their copies; null until every member can read that. See <see cref="VouchingRules"/>.</summary>
    [Since("0.9.0")]
    public Vouching? Vouched { get; init; }

    /// <summary>
    /// The host that is to become the source, whatever its copy lacks; null = none. A choice that was recorded before 0.7.0
    /// lasts only until the source's next boot.
    /// </summary>
    public MemberName? ChosenIn(ClusterState s) => Chosen is { } host && s.Config.Hosts.ContainsKey(host) ? host : EndIn(s)?.AcceptedOn;

    /// <summary>One host's.</summary>
    public HostReplica On(MemberName host) => Hosts.GetValueOrDefault(host) ?? HostReplica.Unknown;

    /// <summary>How the source's newest boot has ended or is ending; null = that is not recorded.</summary>
    public SourceEnd? EndIn(ClusterState s) => End?.Incarnation == s.Host(Source).Joined ? End : null;

    /// <summary>Whether the source cannot send the data: its boot is over, or it runs without the disks.</summary>
    internal bool IsSourceLost(ClusterState s) => !s.Host(Source).IsLiving || EndIn(s) is { LacksDisks: true };

    /// <summary>The replica that has every write; null = none is known to.</summary>
    public CompleteReplica? CompleteIn(ClusterState s) =>
        Complete is { } replica && replica.Index > Since && replica.Incarnation == s.Host(Source).Joined ? replica : null;

    /// <summary>
    /// The snapshot that a host had from before the last failover, given its newest one. That is no replica of the current data, but any
    /// other is, whatever the clocks say. Only a snapshot that the host's first report lacked is judged by its time.
    /// </summary>
    internal ReplicaSnapshot? FormerOn(MemberName host, ReplicaSnapshot? newest)
    {
        if (NotBefore is null) return null;
        if (On(host).Report is not { } report) return newest;
        return report.Former ?? (newest?.TakenAt < NotBefore ? newest : null);
    }

    /// <summary>A host's newest snapshot, if that is a replica of the current data.</summary>
    internal ReplicaSnapshot? CurrentOn(MemberName host, ReplicaSnapshot? newest) => newest == FormerOn(host, newest) ? null : newest;

    /// <summary>How far the source's clock is known to be ahead of a host's.</summary>
    internal TimeSpan AheadOf(MemberName host) => On(host).Clock is { } clock && clock.Sender == Source ? clock.Ahead : TimeSpan.Zero;

    /// <summary>A snapshot that the source has sent to a host, with its time on that host's clock.</summary>
    internal ReplicaSnapshot? OnClockOf(MemberName host, ReplicaSnapshot? sent) =>
        sent is null ? null : sent with { TakenAt = sent.TakenAt - AheadOf(host) };

    /// <summary>What a host has reported in its present boot, and since a restore of the journal; null = nothing.</summary>
    public ReplicaReport? ReportOf(ClusterState s, MemberName host) =>
        On(host).Report is { } report && !s.IsOver(host, report.Incarnation) && Since > s.Restored ? report : null;

    /// <summary>Whether a host has reported that one of the disks does not exist there, so that its copy cannot be chosen.</summary>
    internal bool LacksDiskOn(ClusterState s, MemberName host) => ReportOf(s, host) is { LacksDisk: true };

    /// <summary>The step that a host may be carrying out; null = none.</summary>
    public OpenStep? StepOf(ClusterState s, MemberName host) =>
        On(host).Step is { } open && !s.IsOver(host, open.Incarnation) ? open : null;

    internal VmReplication With(MemberName host, Func<HostReplica, HostReplica> change) =>
        this with { Hosts = Hosts.SetItem(host, change(On(host))) };
}

/// <summary>The end of a boot of the host with a VM's current data.</summary>
/// <param name="Incarnation">The boot.</param>
/// <param name="IsOrderly">It was shut down, which is meant to lose nothing.</param>
/// <param name="At">Since when it is known to be off, so that no write can be later; null = it is not proven off.</param>
public sealed record SourceEnd(Incarnation Incarnation, bool IsOrderly, DateTimeOffset? At)
{
    /// <summary>The entry that recorded it.</summary>
    public long Index { get; init; }

    /// <summary>The host on whose copy an operator has accepted any loss, as it was recorded before 0.7.0.</summary>
    public MemberName? AcceptedOn { get; init; }

    /// <summary>Since when it was silent before its proof; null = that is not recorded.</summary>
    [Since("0.5.0")]
    public SourceSilence? Silence { get; init; }

    /// <summary>The boot goes on, but has not had the VM's disks since <see cref="At"/>.</summary>
    [Since("0.9.0")]
    public bool LacksDisks { get; init; }
}

/// <summary>What one member knows of a source's last sign of life. It informs an operator, and decides nothing.</summary>
/// <param name="Since">When that was, or else when the member began to listen.</param>
/// <param name="WasHeard">False if the member has never heard it, as after a power failure.</param>
public sealed record SourceSilence(DateTimeOffset Since, bool WasHeard);

/// <summary>A replica that was sent after the VM had stopped.</summary>
/// <param name="Host">The host that has it.</param>
/// <param name="Incarnation">The boot of the source.</param>
/// <param name="Snapshot">This snapshot has every write, and so has any later one.</param>
public sealed record CompleteReplica(MemberName Host, Incarnation Incarnation, ReplicaSnapshot Snapshot)
{
    /// <summary>The entry that recorded it.</summary>
    public long Index { get; init; }
}

/// <summary>A host has begun to make its replica the VM's disks.</summary>
/// <param name="Host">That host.</param>
/// <param name="LastWrite">See <see cref="SourceEnd.At"/>. The source may have booted since.</param>
public sealed record ReplicaTakeover(MemberName Host, DateTimeOffset? LastWrite);

/// <summary>One host's copy of a replicated VM.</summary>
public sealed record HostReplica
{
    /// <summary>Nothing is recorded.</summary>
    public static readonly HostReplica Unknown = new();

    /// <summary>Its last report, of any boot.</summary>
    public ReplicaReport? Report { get; init; }

    /// <summary>The entry of that report.</summary>
    public long Reported { get; init; }

    /// <summary>Its disks have writes that were never sent, and are to be kept under this name; null = they have none.</summary>
    public string? Outdated { get; init; }

    /// <summary>The copies that it has kept.</summary>
    public ImmutableArray<KeptCopy> Kept { get; init; } = [];

    /// <summary>Those of them that an operator has given up.</summary>
    public ImmutableArray<string> GivenUp { get; init; } = [];

    /// <summary>The names of its copies, kept or not yet, for which <see cref="UnsentWritesBounded"/> was recorded.</summary>
    [Since("0.8.0")]
    public ImmutableArray<string> Bounded { get; init; } = [];

    /// <summary>What it has found out about a sender's clock. Read it with <see cref="VmReplication.AheadOf"/>.</summary>
    [Since("0.9.0")]
    public SenderClock? Clock { get; init; }

    /// <summary>The last step that it has begun and not ended.</summary>
    public OpenStep? Step { get; init; }

    /// <summary>Its last step, if that has failed.</summary>
    public FailedStep? Failed { get; init; }
}

/// <summary>What a replica can be used for.</summary>
public enum ReplicaUse
{
    /// <summary>Nothing: it is missing or incomplete.</summary>
    None,

    /// <summary>Nothing, and a whole new one would not fit.</summary>
    NoRoom,

    /// <summary>A move, which brings it up to date first.</summary>
    Move,

    /// <summary>A failover too: it is within the bound.</summary>
    Failover,
}

/// <summary>What a host says of its copy. A newer snapshot alone is not recorded, or every run of a job would be an entry.</summary>
/// <param name="Incarnation">Its boot.</param>
/// <param name="Use">What the copy is good for.</param>
/// <param name="Problem">What the copy lacks. From the source: what is wrong with its jobs. Null = nothing.</param>
/// <param name="Snapshot">Its newest common snapshot at that time, timed by its own clock.</param>
public sealed record ReplicaReport(Incarnation Incarnation, ReplicaUse Use, string? Problem, ReplicaSnapshot? Snapshot)
{
    /// <summary>See <see cref="VmReplication.FormerOn"/>.</summary>
    [Since("0.5.0")]
    public ReplicaSnapshot? Former { get; init; }

    /// <summary>One of the disks does not exist there, or the volume with its name is stale.</summary>
    [Since("0.8.0")]
    public bool LacksDisk { get; init; }
}

/// <summary>A step that one agent process has permitted itself.</summary>
public sealed record OpenStep(ReplicationStep Step, Incarnation Incarnation, StartPermission Permission);

/// <summary>A step that has failed.</summary>
/// <param name="Step">The step.</param>
/// <param name="Reason">Why.</param>
/// <param name="Count">How often its action has failed in a row.</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record FailedStep(ReplicationStep Step, string Reason, int Count, long Index);
