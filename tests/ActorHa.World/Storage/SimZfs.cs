using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The guests that Proxmox VE replicates, and the one pool that each host has for them all.</summary>
public sealed class SimZfs(WorldModel world)
{
    /// <summary>The space that a volume takes.</summary>
    public const long VolumeSize = 10;

    private const long LargePool = 1_000_000;

    private readonly Dictionary<SimMember, long> _sizes = [];

    /// <summary>The guests.</summary>
    public List<SimReplication> Guests { get; } = [];

    /// <summary>The jobs' schedule. It is short unless a story is about users' times, because random runs last only minutes.</summary>
    public TimeSpan Interval { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long it takes to send or copy a whole volume. Its differences take half a second.</summary>
    public TimeSpan WholeVolume { get; set; } = TimeSpan.FromSeconds(0.5);

    /// <summary>How many whole volumes the jobs have sent.</summary>
    public int SentWhole { get; internal set; }

    /// <summary>The hosts' copies of <c>/etc/pve</c>.</summary>
    public SimClusterFiles Files { get; } = new(world);

    /// <summary>The hosts on which each rollback fails.</summary>
    public HashSet<SimMember> RefusingRollbacks { get; } = [];

    /// <summary>A VM's replication, which begins with the first call: on this host, or else on the first.</summary>
    public SimReplication Replicate(VmName vm, SimMember? home = null)
    {
        if (SimReplication.Of(world, vm) is { } known) return known;
        Guests.Add(new(world, vm, id: 100 + Guests.Count, home ?? world.Hosts[0]));
        return Guests[^1];
    }

    /// <summary>
    /// Leaves a pool the room for a second copy of all volumes but one. Nothing happens while a replica is missing there.
    /// </summary>
    public void Shrink(SimMember host)
    {
        if (!Missing(host).Any()) _sizes[host] = Used(host) + (((2 * Guests.Count) - 1) * VolumeSize);
    }

    /// <summary>Gives each pool the size at which its volumes fill this share of it.</summary>
    public void Fill(double share)
    {
        foreach (var host in world.Hosts) _sizes[host] = (long)(Used(host) / share);
    }

    /// <summary>Other data leaves a pool only the room of so many volumes. Returns what removes that data.</summary>
    public Action LeaveRoom(SimMember host, int volumes)
    {
        var size = SizeOf(host);
        _sizes[host] = Used(host) + (volumes * VolumeSize);
        return () => _sizes[host] = Math.Max(size, SizeOf(host));
    }

    /// <summary>Whether a copy of so many volumes would fit, after so many others were destroyed.</summary>
    internal bool Fits(SimMember host, int volumes, int destroyed) =>
        ReplicationFacts.HasRoom([volumes * VolumeSize], Free(host) + (destroyed * VolumeSize), SizeOf(host));

    /// <summary>Proxmox VE runs a node's jobs one at a time (pve-manager, API2::Replication, <c>run_jobs</c>).</summary>
    internal bool IsSending(SimMember host) => Guests.Exists(guest => guest.Home == host && guest.IsLocked);

    internal PoolSpace SpaceOf(SimMember host) => new("tank", Free(host), SizeOf(host), "tank", Free(host));

    internal long Free(SimMember host) => SizeOf(host) - Used(host);

    private long SizeOf(SimMember host) => _sizes.GetValueOrDefault(host, LargePool);

    private long Used(SimMember host) =>
        VolumeSize * Guests.Select(guest => guest.PoolOf(host)).Sum(pool => pool.Volumes);

    private IEnumerable<long> Missing(SimMember host) =>
        from guest in Guests
        where guest.PoolOf(host).Kept.Count > 0
        from disk in guest.PoolOf(host).Disks.SkipLast(guest.PoolOf(host).LacksADiskSince is null ? 0 : 1)
        where disk is null
        select VolumeSize;
}

/// <summary>What one host has of one guest.</summary>
public sealed class SimPool
{
    /// <summary>Its two disks; null = missing.</summary>
    public SimVolume?[] Disks { get; } = new SimVolume?[2];

    /// <summary>
    /// When the guest got a small new disk, of which this host has no replica yet; null = it has. The second disk is missing in its place,
    /// and keeps its room.
    /// </summary>
    public Instant? LacksADiskSince { get; internal set; }

    /// <summary>The copies that were kept, by name.</summary>
    public SortedDictionary<string, SimVolume?[]> Kept { get; } = new(StringComparer.Ordinal);

    /// <summary>The names of those that have a volume that was renamed.</summary>
    internal HashSet<string> Renamed { get; } = [];

    /// <summary>The number of the held snapshot of its disks; null = they have none.</summary>
    public int? Hold { get; internal set; }

    /// <summary>The disks, and the kept copies.</summary>
    internal IEnumerable<SimVolume?[]> Copies => Kept.Values.Append(Disks);

    /// <summary>How many volumes take room.</summary>
    internal int Volumes => Copies.Sum(copy => copy.Count(volume => volume is not null)) + (LacksADiskSince is null ? 0 : 1);

    internal ReplicaSnapshot? Common =>
        ReplicaSnapshot.NewestCommon([.. Disks.Select(disk => disk?.Snapshots.Select(one => one.Snapshot).ToList() ?? [])]);
}

/// <summary>A snapshot with the times of the writes that it has.</summary>
/// <param name="Snapshot">Its name, and its time by the sender's clock.</param>
/// <param name="Job">The job that has made it.</param>
/// <param name="ClockError">How far that clock was ahead.</param>
public sealed record SimSnapshot(ReplicaSnapshot Snapshot, string Job, TimeSpan ClockError)
{
    /// <summary>Its contents.</summary>
    public ImmutableSortedSet<DateTimeOffset> Writes { get; init; } = [];
}

/// <summary>A volume's contents: the times of the writes that it has, and its snapshots in the order in which they were taken.</summary>
public sealed record SimVolume(ImmutableSortedSet<DateTimeOffset> Writes, ImmutableList<SimSnapshot> Snapshots)
{
    internal static readonly SimVolume Empty = new([], []);

    /// <summary>Stands for the dataset's GUID, together with its host.</summary>
    internal int Number { get; init; }

    /// <summary>It is left over from a destroyed guest that had the same ID.</summary>
    internal bool IsForeign { get; init; }

    /// <summary>The snapshots of all its holds. They are sent with the volume, but are held only where they were taken.</summary>
    internal ImmutableHashSet<int> HoldSnapshots { get; init; } = [];

    internal SimSnapshot? Find(string snapshot) => Snapshots.Find(one => one.Snapshot.Name == snapshot);

    internal SimVolume With(SimSnapshot snapshot) => this with { Snapshots = Snapshots.Add(snapshot with { Writes = Writes }) };

    /// <summary>A run that is complete removes its job's other snapshots.</summary>
    internal SimVolume Pruned(string job)
    {
        var newest = Snapshots.FindLast(one => one.Job == job);
        return this with { Snapshots = Snapshots.RemoveAll(one => one.Job == job && !ReferenceEquals(one, newest)) };
    }

    internal SimVolume RolledBack(ReplicaSnapshot to)
    {
        var index = Snapshots.FindLastIndex(one => one.Snapshot == to);
        return new(Snapshots[index].Writes, Snapshots.GetRange(0, index + 1)) { IsForeign = IsForeign };
    }
}
