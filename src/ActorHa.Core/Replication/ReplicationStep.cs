using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a driver can do with a replicated VM. Each may be repeated after an interruption.</summary>
public enum ReplicationAction
{
    /// <summary>
    /// Make this host's replica the VM's disks: end pending receives, disable all its jobs, roll back to the newest common snapshot,
    /// hold the disks (<see cref="DiskHolds"/>), and then move the configuration here, and take out of it what these disks lack. It
    /// fails before any change if this host lacks something for the start. If the configuration is here already, no disk is rolled back.
    /// </summary>
    TakeOver,

    /// <summary>Have the hypervisor migrate the stopped VM, which replicates it a last time and then moves the configuration.</summary>
    Migrate,

    /// <summary>Keep this host's outdated disks under names that no job touches: see <see cref="ReplicationStep.Aside"/>.</summary>
    Keep,

    /// <summary>Destroy a kept copy.</summary>
    Discard,

    /// <summary>Disable jobs.</summary>
    DisableJobs,

    /// <summary>Enable jobs, and have them run soon, even if they pause after a failure.</summary>
    EnableJobs,

    /// <summary>Run the stopped VM's job to one host, and wait for its end.</summary>
    [Since("0.5.0")]
    Send,
}

/// <summary>An action with its arguments.</summary>
public sealed record ReplicationStep(ReplicationAction Action)
{
    /// <summary>The host that a takeover expects to have the configuration, or the target of a migration or a run.</summary>
    public MemberName? Peer { get; init; }

    /// <summary>A takeover does not wait until <see cref="Peer"/> is offline: the journal has it running without the VM.</summary>
    [Since("0.7.0")]
    public bool IsPeerRunning { get; init; }

    /// <summary>A takeover needs a common snapshot from this time or later; null = an operator has accepted any loss.</summary>
    public DateTimeOffset? NotBefore { get; init; }

    /// <summary>A takeover does not roll back to a snapshot from before this time: the disks may have unsent writes of their own.</summary>
    public DateTimeOffset? RollsBackFrom { get; init; }

    /// <summary>The name of the copy to keep or discard: digits and hyphens.</summary>
    public string? Copy { get; init; }

    /// <summary>How the disks are copied to that name; null = they are renamed.</summary>
    [Since("0.8.0")]
    public CopyTerms? Aside { get; init; }

    /// <summary>The jobs to disable or enable. For a takeover, which disables all: those to enable again later.</summary>
    public ImmutableArray<string> Jobs { get; init; } = [];

    /// <summary>Why a takeover must not begin on a host that lacks this for the start; null = it may. An operator may insist.</summary>
    public string? WhyNoStart(string? missing) => NotBefore is null || missing is null ? null : $"its start would fail without {missing}";

    /// <summary>Why a takeover must not use disks with this common snapshot; null = it may.</summary>
    public string? WhyNot(ReplicaSnapshot? common)
    {
        if (NotBefore is not { } limit) return null;
        if (common is null) return "its disks have no snapshot in common";
        return common.TakenAt < limit ? $"the snapshot {common.Name} is too old" : null;
    }

    /// <summary>The snapshot that a takeover rolls back to; null = it uses the disks as they are.</summary>
    public ReplicaSnapshot? RollbackTarget(ReplicaSnapshot? common) => common?.TakenAt < RollsBackFrom ? null : common;

    /// <summary>For messages, after "could not".</summary>
    internal string Describe(VmName vm) => Action switch
    {
        ReplicationAction.TakeOver => $"prepare its replica of {vm}",
        ReplicationAction.Migrate or ReplicationAction.Send => $"send the last writes of {vm} to {Peer}",
        ReplicationAction.Keep => $"keep its outdated disks of {vm} as the copy {Copy}",
        ReplicationAction.Discard => $"discard the copy {Copy} of {vm}",
        ReplicationAction.DisableJobs => $"disable the job {string.Join(", ", Jobs)} of {vm}",
        _ => $"let the job {string.Join(", ", Jobs)} of {vm} run again",
    };
}

/// <summary>A step that this agent process has committed itself to.</summary>
/// <param name="Index">Its entry.</param>
/// <param name="Step">What to do.</param>
/// <param name="Driver">The VM's hypervisor.</param>
/// <param name="Definition">The VM's definition.</param>
public sealed record ReplicationOrder(long Index, ReplicationStep Step, string Driver, string Definition)
{
    /// <summary>The step is to end as soon as it can. Only copying disks aside takes long enough for that.</summary>
    public bool IsToStop { get; init; }
}

/// <summary>What became of a step. Nothing of it takes effect later.</summary>
/// <param name="Failure">Why it has failed; null = it is done.</param>
public sealed record ReplicationAnswer(string? Failure)
{
    /// <summary>Success.</summary>
    public static readonly ReplicationAnswer Done = new(Failure: null);

    /// <summary>After a takeover or a run: the newest snapshot that all disks have; null = none.</summary>
    public ReplicaSnapshot? Snapshot { get; init; }

    /// <summary>After copying disks aside: what has become of their unsent writes.</summary>
    public CopyOutcome Copied { get; init; }

    /// <summary>The older copies that were destroyed to make room for that.</summary>
    public ImmutableArray<string> Replaced { get; init; } = [];

    /// <summary>After keeping disks: the volumes that the guest's configuration no longer names, and that were left as they are.</summary>
    public ImmutableArray<string> Left { get; init; } = [];

    /// <summary>After a takeover: the snapshots that were taken out of the configuration, because these disks lack them.</summary>
    public ImmutableArray<string> LostSnapshots { get; init; } = [];

    /// <summary>The same for detached disks.</summary>
    public ImmutableArray<string> LostDisks { get; init; } = [];

    /// <summary>For the end of a takeover's entry; empty if the configuration has lost nothing.</summary>
    internal string DescribeLost(VmReplication before)
    {
        var lost = LostSnapshots.Select(name => $"the snapshot {name}").Concat(LostDisks.Select(name => $"the detached disk {name}"));
        var names = PlainText.Short(string.Join(", ", lost), 2000);
        return names.Length == 0 ? "" : $"; it also loses {names}, which only {before.Source} has";
    }
}

/// <summary>Carry out a step; answer with <see cref="VmReplicated"/>.</summary>
public sealed record ReplicateVm(ReplicationOrder Order) : VmEffect;

/// <summary>End the step that is being carried out. Its answer still comes.</summary>
public sealed record StopReplicatingVm : VmEffect;

/// <summary>The driver's answer to the order with this index.</summary>
public sealed record VmReplicated(long Index, ReplicationAnswer Answer) : VmMessage;
