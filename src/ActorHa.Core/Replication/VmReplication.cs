using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What is known of a VM whose local disks are replicated at intervals. Ask <see cref="ReplicaHosts"/> where it may run.</summary>
/// <param name="Source">The host with its current data. That is the one with its configuration.</param>
/// <param name="Since">The entry that named that host.</param>
public sealed record VmReplication(MemberName Source, long Since)
{
    /// <summary>The newest entry that changed the source or ended a step. A look from before it may be out of date.</summary>
    public long Changed { get; init; }

    /// <summary>How a boot of the source has ended. Read it with <see cref="EndIn"/>.</summary>
    public SourceEnd? End { get; init; }

    /// <summary>Older snapshots are from before a failover, and are no replica of the current data; null = all are.</summary>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>A takeover that may have moved the configuration, or may still do so.</summary>
    public ReplicaTakeover? Takeover { get; init; }

    /// <summary>The jobs that ActorHa has disabled, and will enable again.</summary>
    public ImmutableArray<string> HeldJobs { get; init; } = [];

    /// <summary>What is known of each host's copy.</summary>
    public ImmutableSortedDictionary<MemberName, HostReplica> Hosts { get; init; } =
        ImmutableSortedDictionary<MemberName, HostReplica>.Empty;

    /// <summary>One host's.</summary>
    public HostReplica On(MemberName host) => Hosts.GetValueOrDefault(host) ?? HostReplica.Unknown;

    /// <summary>How the source's newest boot has ended or is ending; null = that is not recorded.</summary>
    public SourceEnd? EndIn(ClusterState s) => End?.Incarnation == s.Host(Source).Joined ? End : null;

    /// <summary>What a host has reported in its present boot, and since a restore of the journal; null = nothing.</summary>
    public ReplicaReport? ReportOf(ClusterState s, MemberName host) =>
        On(host).Report is { } report && !s.IsOver(host, report.Incarnation) && Since > s.Restored ? report : null;

    /// <summary>The step that a host may be carrying out; null = none.</summary>
    public OpenStep? StepOf(ClusterState s, MemberName host) =>
        On(host).Step is { } open && !s.IsOver(host, open.Incarnation) ? open : null;

    internal VmReplication With(MemberName host, Func<HostReplica, HostReplica> change) =>
        this with { Hosts = Hosts.SetItem(host, change(On(host))) };
}

/// <summary>The end of a boot of the host with a VM's current data.</summary>
/// <param name="Incarnation">The boot.</param>
/// <param name="IsOrderly">It was shut down, which is meant to lose nothing.</param>
/// <param name="At">When its proof was known, so that no write can be later; null = it is not proven off.</param>
public sealed record SourceEnd(Incarnation Incarnation, bool IsOrderly, DateTimeOffset? At)
{
    /// <summary>The entry that recorded it.</summary>
    public long Index { get; init; }

    /// <summary>The host on whose copy an operator has accepted any loss.</summary>
    public MemberName? AcceptedOn { get; init; }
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

    /// <summary>Nothing, and a new one would not fit beside the kept copies.</summary>
    NoRoom,

    /// <summary>A move, which brings it up to date first.</summary>
    Move,

    /// <summary>A failover too: it is within the bound.</summary>
    Failover,
}

/// <summary>What a host says of its copy. A newer snapshot alone is not recorded, or every run of a job would be an entry.</summary>
/// <param name="Incarnation">Its boot.</param>
/// <param name="Use">What the copy is good for.</param>
/// <param name="Problem">Why it is not good for a failover. From the source: what is wrong with its jobs. Null = nothing.</param>
/// <param name="Snapshot">Its newest common snapshot at that time.</param>
public sealed record ReplicaReport(Incarnation Incarnation, ReplicaUse Use, string? Problem, ReplicaSnapshot? Snapshot);

/// <summary>A step that one agent process has permitted itself.</summary>
public sealed record OpenStep(ReplicationStep Step, Incarnation Incarnation, StartPermission Permission);

/// <summary>A step that has failed.</summary>
/// <param name="Step">The step.</param>
/// <param name="Reason">Why.</param>
/// <param name="Count">How often its action has failed in a row.</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record FailedStep(ReplicationStep Step, string Reason, int Count, long Index);
