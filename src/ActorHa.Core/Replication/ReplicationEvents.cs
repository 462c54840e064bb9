using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>The journal follows a VM's replicas from here on, or anew after a restore.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Source">See <see cref="VmReplication.Source"/>.</param>
/// <param name="NotBefore">See <see cref="VmReplication.NotBefore"/>.</param>
[Since("0.4.0")]
public sealed record VmReplicationBegan(VmName Vm, MemberName Source, DateTimeOffset? NotBefore) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm)
        ? s
        : s.With(Vm, v => v with { Replication = new(Source, index) { NotBefore = NotBefore }, Pin = null });
}

/// <summary>The VM has no local disks any more, or no bound for its loss.</summary>
[Since("0.4.0")]
public sealed record VmReplicationEnded(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithReplication(Vm, _ => null);
}

/// <summary>See <see cref="VmReplication.End"/>. Null = the source is not shut down after all.</summary>
[Since("0.4.0")]
public sealed record VmSourceEnded(VmName Vm, SourceEnd? End) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithReplication(Vm, r => r with { End = End is null ? null : End with { Index = index } });
}

/// <summary>A host says what it has.</summary>
[Since("0.4.0")]
public sealed record VmReplicaReported(VmName Vm, MemberName Host, ReplicaReport Report, ImmutableArray<KeptCopy> Kept) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithReplication(Vm, r => r.With(Host, h => h with { Report = Report, Reported = index, Kept = Kept }));
}

/// <summary>A migration has brought the VM's current data to this host. What it has left behind is a replica.</summary>
[Since("0.4.0")]
public sealed record VmSourceMoved(VmName Vm, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithReplication(Vm, r => To(
        r.With(r.Source, h => h with { Report = new(s.Host(r.Source).Joined, ReplicaUse.Failover, null, null) }), Host, index));

    internal static VmReplication To(VmReplication r, MemberName host, long index)
    {
        r = r.With(r.Source, h => h with { Failed = null }).With(host, h => h with { Report = null, Outdated = null, Failed = null });
        return r with { Source = host, Since = index, Changed = index, End = null, Takeover = null, Chosen = null };
    }
}

/// <summary>The VM goes on with this host's copy. The former source is outdated, and no replica counts until a job has run again.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Host">The host.</param>
/// <param name="At">When.</param>
/// <param name="Snapshot">The copy is at least as new as this; null = not known.</param>
/// <param name="Loss">At most the writes of this time are missing; null = not known.</param>
[Since("0.4.0")]
public sealed record VmSourceChanged(VmName Vm, MemberName Host, DateTimeOffset At, ReplicaSnapshot? Snapshot, TimeSpan? Loss) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => WithoutSavedMemory(s).WithReplication(Vm, r =>
    {
        var name = KeptCopy.NameAt(At);
        r = r.Hosts.Keys.Aggregate(r, (next, host) => next.With(host, h => h with { Report = null }));
        return VmSourceMoved.To(r.With(r.Source, h => h with { Outdated = name }), Host, index) with { NotBefore = At };
    });

    /// <summary>What was lost, for entries and notifications.</summary>
    public string Describe() => (Snapshot, Loss) switch
    {
        ({ } snapshot, { Ticks: 0 }) => $"{Vm} goes on with the snapshot {snapshot.Name} on {Host}, which has all its writes",
        ({ } snapshot, { } loss) =>
            $"{Vm} goes back to the snapshot {snapshot.Name} on {Host}, and loses at most {Spans.Rounded(loss)} of writes",
        (null, { Ticks: 0 }) => $"{Vm} has not run on its replica, and goes back to the disks on {Host}, which have all its writes",
        _ => $"{Vm} goes on with the disks on {Host}, and it is not known which writes they lack",
    };

    private ClusterState WithoutSavedMemory(ClusterState s) => s.Vm(Vm).SavedOn is null ? s : s.With(Vm, v => v with { SavedOn = null });
}

/// <summary>A takeover is over, and has not moved the configuration.</summary>
[Since("0.4.0")]
public sealed record VmTakeoverDropped(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithReplication(Vm, r => r with { Takeover = null });
}

/// <summary>A host's agent process permits itself one step.</summary>
[Since("0.4.0")]
public sealed record ReplicationStepBegan(VmName Vm, MemberName Host, AgentRun Run, ReplicationStep Step) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithReplication(Vm, r =>
    {
        if (Step.Action == ReplicationAction.TakeOver) r = r with { Takeover = new(Host, r.EndIn(s)?.At) };
        r = r with { HeldJobs = [.. r.HeldJobs.Union(Step.Jobs)] };
        return r.With(Host, h => h with { Step = new(Step, s.Host(Host).Joined, new(Run, index)) });
    });
}

/// <summary>A host's step is over. If it had none open, its last failure no longer counts.</summary>
[Since("0.4.0")]
public sealed record ReplicationStepEnded(VmName Vm, MemberName Host, string? Failure) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithReplication(Vm, r =>
    {
        var (step, failed) = (r.On(Host).Step?.Step, r.On(Host).Failed);
        r = r.With(Host, h => h with { Step = null, Failed = null }) with { Changed = index };
        if (step is null) return r;
        var count = failed?.Step.Action == step.Action ? failed.Count + 1 : 1;
        return Failure is null ? Done(r, step) : r.With(Host, h => h with { Failed = new(step, Failure, count, index) });
    });

    private VmReplication Done(VmReplication r, ReplicationStep step) => step.Action switch
    {
        // Its next report says whether a new replica has room.
        ReplicationAction.Keep when r.On(Host).Outdated == step.Copy => r.With(Host, h => h with { Outdated = null, Report = null }),
        ReplicationAction.Discard => r.With(Host, h => h with { GivenUp = h.GivenUp.Remove(step.Copy!) }),
        ReplicationAction.EnableJobs => r with { HeldJobs = r.HeldJobs.RemoveRange(step.Jobs) },
        _ => r,
    };
}

/// <summary>An operator no longer needs a kept copy.</summary>
[Since("0.4.0")]
public sealed record KeptCopyGivenUp(VmName Vm, MemberName Host, string Copy, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithReplication(Vm, r => r.With(Host, h => h with { GivenUp = h.GivenUp.Add(Copy), Failed = null }));
}

/// <summary>See <see cref="VmReplication.Complete"/>. Null = the VM may write on its source again.</summary>
[Since("0.5.0")]
public sealed record VmReplicaCompleted(VmName Vm, CompleteReplica? Replica) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithReplication(Vm, r => r with { Complete = Replica is null ? null : Replica with { Index = index } });
}

/// <summary>See <see cref="HostReplica.Outdated"/>. Null = a job has overwritten that host's disks.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Host">The host.</param>
/// <param name="Copy">The name under which its disks are to be kept.</param>
/// <param name="Jobs">The disabled jobs to enable when they are.</param>
[Since("0.5.0")]
public sealed record VmCopyOutdated(VmName Vm, MemberName Host, string? Copy, ImmutableArray<string> Jobs) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithReplication(Vm, r => r.With(Host, h => h with { Outdated = Copy }) with { HeldJobs = [.. r.HeldJobs.Union(Jobs)] });
}

/// <summary>See <see cref="ClusterState.UnsentWrites"/>. It replaces what was noted of that guest.</summary>
[Since("0.5.0")]
public sealed record UnsentWritesNoted(UnsentWrites Guest) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var others = s.UnsentWrites.RemoveAll(other => (other.Driver, other.Definition) == (Guest.Driver, Guest.Definition));
        return s with { UnsentWrites = Guest.Copies.IsEmpty ? others : others.Add(Guest) };
    }
}

/// <summary>What these events share.</summary>
file static class ReplicationChanges
{
    public static ClusterState WithReplication(this ClusterState s, VmName vm, Func<VmReplication, VmReplication?> change) =>
        s.Vm(vm).Replication is { } r ? s.With(vm, v => v with { Replication = change(r) }) : s;
}
