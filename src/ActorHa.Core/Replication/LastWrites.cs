namespace ActorHa.Core;

/// <summary>A time by which a replicated VM had stopped on its source.</summary>
/// <param name="Incarnation">The boot of the source.</param>
/// <param name="At">By the clock of a host with a replica.</param>
public sealed record SourceStop(Incarnation Incarnation, DateTimeOffset At)
{
    /// <summary>The entry that recorded it.</summary>
    public long Index { get; init; }
}

/// <summary>See <see cref="VmReplication.Stopped"/>. Only a journal of 0.6.0 has a stop.</summary>
[Since("0.6.0")]
public sealed record VmWritesStopped(VmName Vm, SourceStop? Stop) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Replication is { } r
        ? s.With(Vm, v => v with { Replication = r with { Stopped = Stop is null ? null : Stop with { Index = index } } })
        : s;
}

/// <summary>
/// Rule 25: a replica's loss is counted for as long as its source may have had power. Only verified readings show that it had none. A
/// silent host may still write, a stopped guest can be rolled back or restored, and an operator's confirmation says nothing about the
/// time before it.
/// </summary>
internal static class LastWrites
{
    /// <summary>Clocks that differ by more than this would make a stated loss too small.</summary>
    public static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    /// <summary>Whether a snapshot is from after the last write that it can have, so that a clock is wrong.</summary>
    public static bool IsAhead(ReplicaSnapshot snapshot, DateTimeOffset lastWrite) => snapshot.TakenAt > lastWrite + ClockTolerance;

    /// <summary>The time until which the source may have had power, for a comparison with this snapshot.</summary>
    public static DateTimeOffset PoweredUntil(ClusterState s, View v, VmReplication r, ReplicaSnapshot? snapshot)
    {
        if (r.EndIn(s)?.At is { } recorded) return Corrected(v, r, recorded, snapshot);
        var isDeviceTrusted = Arming.WhyNot(s, r.Source).Length == 0 && !s.Config.Policies.RequireTwoProofs;
        if (!isDeviceTrusted || v.Peer(r.Source).OffSince is not { } off) return v.Wall;
        return TimeOfDayBefore(v, v.Now - off);
    }

    /// <summary>
    /// Any host records the source's end, by its own clock. Where that contradicts what this host has seen, the time at which this host
    /// learned of the entry counts instead. A host whose own clock contradicts the snapshot corrects nothing.
    /// </summary>
    public static DateTimeOffset Corrected(View v, VmReplication r, DateTimeOffset recorded, ReplicaSnapshot? snapshot)
    {
        if (r.End is not { } end || snapshot is null) return recorded;
        var learned = TimeOfDayBefore(v, v.SinceLearned(end.Index));
        if (IsAhead(snapshot, learned)) return recorded;

        var source = v.Peer(r.Source);
        var wasHeardLater = !v.HasSignOf(source, end.Index) && v.Wall - (v.Now - source.LivedAt) > recorded + ClockTolerance;
        var isTooEarly = wasHeardLater || IsAhead(snapshot, recorded);
        var isTooLate = recorded > learned + ClockTolerance;
        return isTooEarly || isTooLate ? learned : recorded;
    }

    /// <summary>The latest time of day that can be so long ago.</summary>
    private static DateTimeOffset TimeOfDayBefore(View v, TimeSpan ago) => v.Wall - (ago * (1 - WatchdogTiming.Drift));
}
