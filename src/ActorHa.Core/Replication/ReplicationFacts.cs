using System.Collections.Immutable;
using System.Globalization;

namespace ActorHa.Core;

/// <summary>What a host has found out about a VM whose local disks the hypervisor replicates at intervals.</summary>
public sealed record ReplicationFacts
{
    /// <summary>A VM without local disks.</summary>
    public static readonly ReplicationFacts Shared = new() { HasLocalDisks = false };

    /// <summary>Whether it writes to any disk that is not shared.</summary>
    public bool HasLocalDisks { get; init; } = true;

    /// <summary>Whether it also writes to a shared disk, which would be newer than a replica.</summary>
    public bool HasSharedDisks { get; init; }

    /// <summary>The machine that has its configuration; null while the hypervisor's files on this host may be out of date.</summary>
    public MemberName? Home { get; init; }

    /// <summary>Names the local disks that no job would replicate, and why; null = there are none.</summary>
    public string? Unreplicated { get; init; }

    /// <summary>Its replication jobs.</summary>
    public ImmutableArray<ReplicationJob> Jobs { get; init; } = [];

    /// <summary>The newest snapshot that all its replicated disks have on this host; null = none.</summary>
    public ReplicaSnapshot? Snapshot { get; init; }

    /// <summary>When this agent first saw that snapshot; null unless it has seen it replace an older one. The core sets this.</summary>
    public Instant? Arrived { get; init; }

    /// <summary>The volumes that its jobs send.</summary>
    public ImmutableArray<ReplicaVolume> Volumes { get; init; } = [];

    /// <summary>One of its replicated disks does not exist on this host, or its pool is not imported.</summary>
    public bool LacksDisk { get; init; }

    /// <summary>It is on this host, whose pool would have no room for a copy of its disks after a failover.</summary>
    public bool LacksRoomForCopy { get; init; }

    /// <summary>Why the newest look has failed, so that these facts are older; null = it has not.</summary>
    public string? LookFailure { get; init; }

    /// <summary>The copies that this host has kept after failovers, by name.</summary>
    public ImmutableArray<KeptCopy> Kept { get; init; } = [];

    /// <summary>Why the hypervisor would refuse to migrate it; null = nothing is known.</summary>
    public string? Immovable { get; init; }

    /// <summary>
    /// Whether a pool can take these replicas or copies. A tenth of it stays free: guests on thin volumes get write errors
    /// in a full pool, and the host's own file system may be there too.
    /// </summary>
    public static bool HasRoom(IEnumerable<long> missing, long free, long size) => missing.Sum() <= free - (size / 10);
}

/// <summary>One of the hypervisor's replication jobs.</summary>
/// <param name="Id">Its name.</param>
/// <param name="Target">Where its next run would send to. The hypervisor reverses a job whose VM has come to its target.</param>
/// <param name="IsEnabled">Whether it runs by its schedule.</param>
public sealed record ReplicationJob(string Id, MemberName Target, bool IsEnabled)
{
    /// <summary>Why its last run has failed; null = it has not. Only the sending host knows.</summary>
    public string? Failure { get; init; }

    /// <summary>
    /// When its last complete run to that target began; null = none is known. Only the sending host knows. A migration passes that
    /// knowledge on, and a configuration that is only moved does not.
    /// </summary>
    public DateTimeOffset? LastRun { get; init; }
}

/// <summary>A snapshot that a replication job has made.</summary>
/// <param name="Name">Its name on each disk.</param>
/// <param name="TakenAt">When its run began, by the sending host's clock. It has every write that was completed by then.</param>
public sealed record ReplicaSnapshot(string Name, DateTimeOffset TakenAt)
{
    /// <summary>How much of a VM's writes it may lack at that time, rounded up to seconds.</summary>
    public TimeSpan LossAt(DateTimeOffset time) => TimeSpan.FromSeconds(Math.Max(0, Math.Ceiling((time - TakenAt).TotalSeconds)));

    /// <summary>The newest snapshot that all disks have; null = none. An interrupted run leaves a newer one on some.</summary>
    /// <param name="disks">Each disk's snapshots in the order of their arrival. Their times may be of different senders' clocks.</param>
    public static ReplicaSnapshot? NewestCommon(IReadOnlyList<IReadOnlyCollection<ReplicaSnapshot>> disks) => disks.Count == 0
        ? null
        : disks[0].LastOrDefault(snapshot => disks.All(disk => disk.Contains(snapshot)));
}

/// <summary>A VM's former disks with the writes that were never replicated.</summary>
/// <param name="Name">See <see cref="ReplicationStep.Copy"/>.</param>
/// <param name="Volumes">Where the disks are now.</param>
/// <param name="Bytes">The space that they take.</param>
public sealed record KeptCopy(string Name, DiskSet Volumes, long Bytes)
{
    private const string NameFormat = "yyyyMMdd-HHmmss";

    /// <summary>When the disks with this name became outdated; null if ActorHa has not given that name.</summary>
    public static DateTimeOffset? TimeOf(string name) =>
        DateTimeOffset.TryParseExact(name, NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    /// <summary>The name for the disks that were outdated at that time.</summary>
    internal static string NameAt(DateTimeOffset time) => time.UtcDateTime.ToString(NameFormat, CultureInfo.InvariantCulture);

    /// <summary>Whether the disks with this name were outdated by that time.</summary>
    internal static bool IsBefore(string name, DateTimeOffset time) => string.CompareOrdinal(name, NameAt(time)) <= 0;
}
