namespace ActorHa.World;

/// <summary>What the receivers of a guest's replicas can know of the sender's clock: a snapshot cannot arrive before it was taken.</summary>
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
        if (Newest(host) is not { } snapshot || host == replication.Home) return;
        var sighting = Current(host);
        if (sighting?.Seconds >= SeesWithin) return;
        var seconds = canSee ? (sighting?.Seconds ?? 0) + 1 : 0;
        var earlyBy = snapshot.Snapshot.TakenAt - (world.Wall + host.Machine.WallError);
        _sightings[host] = new(snapshot.Snapshot.Name, host.Machine.WallError, seconds, earlyBy);
    }

    /// <summary>The part of the clock error in a host's newest snapshot which that host cannot have corrected.</summary>
    public TimeSpan UnknownTo(SimMember host)
    {
        var error = Newest(host)?.ClockError ?? TimeSpan.Zero;
        return Current(host) is { Seconds: >= SeesWithin } seen && seen.EarlyBy > Tolerated ? error - seen.EarlyBy : error;
    }

    private SimSnapshot? Newest(SimMember host) => replication.PoolOf(host).Disks[0]?.Snapshots.LastOrDefault();

    private Sighting? Current(SimMember host)
    {
        var sighting = _sightings.GetValueOrDefault(host);
        var isOfNewest = sighting?.Snapshot == Newest(host)?.Snapshot.Name && sighting?.OwnError == host.Machine.WallError;
        return isOfNewest && world.Journal.State.Restored == 0 ? sighting : null;
    }

    private sealed record Sighting(string Snapshot, TimeSpan OwnError, int Seconds, TimeSpan EarlyBy);
}
