namespace ActorHa.Core;

/// <summary>A time by which a replicated VM had stopped on its source.</summary>
/// <param name="Incarnation">The boot of the source.</param>
/// <param name="At">By the clock of a host with a replica.</param>
public sealed record SourceStop(Incarnation Incarnation, DateTimeOffset At)
{
    /// <summary>The entry that recorded it.</summary>
    public long Index { get; init; }
}

/// <summary>See <see cref="VmReplication.Stopped"/>. Null = the VM may write on its source again.</summary>
[Since("0.6.0")]
public sealed record VmWritesStopped(VmName Vm, SourceStop? Stop) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Replication is { } r
        ? s.With(Vm, v => v with { Replication = r with { Stopped = Stop is null ? null : Stop with { Index = index } } })
        : s;
}

/// <summary>
/// Rule 25: a replica's loss is not counted for time in which its guest is known not to have run. Only a committed stop and verified
/// readings show that. A host that is silent may still write, and an operator's confirmation says nothing about the time before it.
/// </summary>
internal static class LastWrites
{
    /// <summary>Clocks that differ by more than this would make a stated loss too small.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    /// <summary>Whether a snapshot is from after the last write that it can have, so that a clock is wrong.</summary>
    public static bool IsAhead(ReplicaSnapshot snapshot, DateTimeOffset lastWrite) => snapshot.TakenAt > lastWrite + ClockTolerance;

    /// <summary>The time until which the source may have had power.</summary>
    public static DateTimeOffset PoweredUntil(ClusterState s, View v, VmReplication r)
    {
        if (r.EndIn(s)?.At is { } recorded) return recorded;
        var isDeviceTrusted = Arming.WhyNot(s, r.Source).Length == 0 && !s.Config.Policies.RequireTwoProofs;
        if (!isDeviceTrusted || v.Peer(r.Source).OffSince is not { } off) return v.Wall;
        return v.Wall - ((v.Now - off) * (1 - WatchdogTiming.Drift));
    }

    /// <summary>A host with a replica records that the VM is stopped. Any host takes that back.</summary>
    public static Decision? Follow(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (r.StoppedIn(s) is not null)
            return Presence.Of(s, vm, r.Source).IsThere == false
                ? null
                : Decision.Record("replica", $"{vm} may write on {r.Source} again", new VmWritesStopped(vm, null));

        var staysStopped = !s.Vm(vm).Wanted || s.IsStopped;
        if (!staysStopped || v.Self == r.Source || !s.Host(r.Source).IsLiving) return null;
        if (Presence.IsAnywhere(s, vm) || Presence.Of(s, vm, r.Source).IsThere != false) return null;
        if (facts?.Snapshot is not { } snapshot || IsAhead(snapshot, v.Wall)) return null;
        var stopped = new VmWritesStopped(vm, new(s.Host(r.Source).Joined, v.Wall));
        return s.AllRead(stopped) ? Decision.Record("replica", $"{vm} is stopped, so its replicas lose no more writes", stopped) : null;
    }
}
