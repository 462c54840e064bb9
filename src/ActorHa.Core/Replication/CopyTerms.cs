using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>How much depends on a copy of unsent writes.</summary>
public enum CopyNeed
{
    /// <summary>Without room the step fails, and the job stays disabled.</summary>
    Required,

    /// <summary>Without room nothing is kept.</summary>
    IfRoom,

    /// <summary>An operator has given the writes up, so nothing is copied.</summary>
    None,
}

/// <summary>What has become of the unsent writes on the disks that kept their names.</summary>
public enum CopyOutcome
{
    /// <summary>They are kept, or there are no such disks.</summary>
    Kept,

    /// <summary>The guest has written nothing since the common snapshot.</summary>
    NothingWritten,

    /// <summary>They are given up, because the pool has no room for them.</summary>
    NoRoom,
}

/// <summary>
/// The terms on which outdated disks are copied aside. They keep their names, so their job then sends only the differences.
/// </summary>
/// <param name="Snapshot">A snapshot that the current disks have. A volume without it is renamed instead, and sent whole.</param>
/// <param name="Need">What happens without room.</param>
public sealed record CopyTerms(string Snapshot, CopyNeed Need)
{
    /// <summary>The guest's older copies that may be destroyed to make room, the oldest first.</summary>
    public ImmutableArray<string> Replaceable { get; init; } = [];

    /// <summary>The fewest older copies that must be destroyed; null if the new one would not fit even without them all.</summary>
    /// <param name="fitsWithout">Whether the new copy would fit without these.</param>
    /// <param name="hasRenamedVolume">
    /// Whether a copy has a volume that was renamed. It may share nothing with the current disk, so only an operator discards it.
    /// </param>
    public IReadOnlyList<string>? GivingWay(Func<IReadOnlyList<string>, bool> fitsWithout, Func<string, bool> hasRenamedVolume)
    {
        var older = Replaceable.Where(copy => !hasRenamedVolume(copy)).ToList();
        return Enumerable.Range(0, older.Count + 1).Select(count => older.Take(count).ToList()).FirstOrDefault(fitsWithout);
    }

    /// <summary>The answer to a step whose copy of so many bytes does not fit.</summary>
    public ReplicationAnswer WithoutRoom(long bytes) => Need == CopyNeed.IfRoom
        ? ReplicationAnswer.Done with { Copied = CopyOutcome.NoRoom }
        : new($"a copy of {Sizes.Of(bytes)} would leave less than a tenth of its pool free");
}
