using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What a replica's receiver can know of the sender's clock: a snapshot cannot arrive before it was taken.</summary>
internal sealed class SeenClockErrors(WorldModel world, SimReplication replication)
{
    /// <summary>Within so many seconds two working agents have recorded a new snapshot.</summary>
    private const int SeesWithin = 20;

    /// <summary>The manual's tolerance.</summary>
    private static readonly TimeSpan Tolerated = TimeSpan.FromSeconds(5);

    private readonly Dictionary<SimMember, Sighting> _sightings = [];

    /// <summary>Is called once a second.</summary>
    public void Tick(SimMember host, bool canSee)
    {
        if (host == replication.Home) return;
        var (last, snapshot) = (_sightings.GetValueOrDefault(host), replication.PoolOf(host).Common);
        var isNew = last is null || last.Snapshot != snapshot;
        if (!isNew && last!.Seconds >= SeesWithin) return;

        // A snapshot that follows none, or that has come unseen, may have been there for long.
        var wasSeenToArrive = canSee && (isNew ? last is { Snapshot: not null, CouldSee: true } : last!.Seconds > 0);
        var seconds = !wasSeenToArrive ? 0 : isNew ? 1 : last!.Seconds + 1;
        var earlyBy = snapshot?.TakenAt - (world.Wall + host.Machine.WallError);
        _sightings[host] = new(snapshot, host.Machine.WallError, canSee, seconds, earlyBy ?? TimeSpan.Zero);
    }

    /// <summary>The part of the clock error in a host's newest snapshot which that host cannot have corrected.</summary>
    public TimeSpan UnknownTo(SimMember host)
    {
        var newest = replication.PoolOf(host).Disks[0]?.Snapshots.LastOrDefault();
        var error = newest?.ClockError ?? TimeSpan.Zero;
        if (_sightings.GetValueOrDefault(host) is not { Seconds: >= SeesWithin } seen || world.Journal.State.Restored > 0) return error;
        var stillHolds = seen.Snapshot == newest?.Snapshot && seen.OwnError == host.Machine.WallError;
        return stillHolds && seen.EarlyBy > Tolerated ? error - seen.EarlyBy : error;
    }

    /// <summary>A host's newest complete snapshot, and for how many seconds since its arrival both agents have worked.</summary>
    private sealed record Sighting(ReplicaSnapshot? Snapshot, TimeSpan OwnError, bool CouldSee, int Seconds, TimeSpan EarlyBy);
}
