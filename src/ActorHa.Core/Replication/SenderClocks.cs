using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>How far the clock of a host that sends a replica is ahead of the receiver's.</summary>
public sealed record SenderClock(MemberName Sender, TimeSpan Ahead);

/// <summary>See <see cref="HostReplica.Clock"/>. Null = the sender's clock is no longer ahead.</summary>
[Since("0.9.0")]
public sealed record SenderClockMeasured(VmName Vm, MemberName Host, SenderClock? Clock) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Replication is { } r
        ? s.With(Vm, v => v with { Replication = r.With(Host, h => h with { Clock = Clock }) })
        : s;
}

/// <summary>
/// Rule 25: a replica's age is counted on the receiver's clock. A snapshot has its time from the sender, and cannot have been taken after
/// it arrived. The difference is recorded, so that it outlasts the receiver's agent.
/// </summary>
public static class SenderClocks
{
    /// <summary>A short run takes this long, together with the time until the receiver has seen it.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(10);

    /// <summary>A smaller change is no entry, because runs take different times.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMinutes(1);

    /// <summary>This host's newest snapshot of each replica, with its time on this host's clock.</summary>
    public static IEnumerable<(VmName Vm, ReplicaSnapshot Snapshot)> Replicas(ClusterState s, View v) =>
        from vm in v.Storage
        let facts = vm.Value.Replication
        where facts is { Snapshot: not null } && facts.Home != v.Self
        select (vm.Key, s.Vm(vm.Key).Replication?.OnClockOf(v.Self, facts.Snapshot) ?? facts.Snapshot!);

    /// <summary>A host's new facts, with <see cref="ReplicationFacts.Arrived"/>.</summary>
    internal static ImmutableSortedDictionary<VmName, DiskFacts> WithArrivals(View v, StorageReported report, Instant now)
    {
        var all = report.Vms;
        foreach (var (vm, disks) in report.Vms)
        {
            if (disks.Replication is not { } facts || v.Storage.GetValueOrDefault(vm)?.Replication is not { } before) continue;
            if (ArrivalOf(before, facts, now) is { } at) all = all.SetItem(vm, disks with { Replication = facts with { Arrived = at } });
        }
        return all;
    }

    /// <summary>A receiver records that the sender's clock is ahead, or no longer is.</summary>
    internal static Decision? News(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (facts is not { Snapshot: { } snapshot, Arrived: { } arrived } || v.Self == r.Source || !s.AllRunThisRelease()) return null;
        var seen = snapshot.TakenAt - (v.Wall - (v.Now - arrived));
        var known = r.AheadOf(v.Self);
        if (known > TimeSpan.Zero && seen <= TimeSpan.Zero) return Record("no longer", null);

        var hasGrown = seen > LastWrites.ClockTolerance && seen > known;
        var hasShrunk = seen > TimeSpan.Zero && seen + Delay < known - Step;
        if (!hasGrown && !hasShrunk) return null;
        var ahead = TimeSpan.FromSeconds(Math.Ceiling(seen.TotalSeconds)) + Delay;
        return Record($"about {Spans.Rounded(seen)}", new(r.Source, ahead));

        Decision Record(string howFar, SenderClock? clock) => Decision.Record(
            "replica", $"{vm}: the clock of {r.Source} is {howFar} ahead of that of {v.Self}", new SenderClockMeasured(vm, v.Self, clock));
    }

    /// <summary>A snapshot that follows none, or a look that has failed, may have been there for long.</summary>
    private static Instant? ArrivalOf(ReplicationFacts before, ReplicationFacts facts, Instant now)
    {
        if (facts.Snapshot == before.Snapshot) return before.Arrived;
        return before.LookFailure is null && facts.Snapshot?.TakenAt > before.Snapshot?.TakenAt ? now : null;
    }
}
