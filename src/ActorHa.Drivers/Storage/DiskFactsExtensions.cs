using ActorHa.Core;

namespace ActorHa.Drivers.Storage;

/// <summary>Adds the storage drivers' findings to the facts. The first finding wins, so a message lasts as long as its cause.</summary>
internal static class DiskFactsExtensions
{
    public static DiskFacts With(this DiskFacts facts, DiskDoubt? doubt) =>
        doubt is null || facts.Doubts.Any(known => known.Name == doubt.Name) ? facts : facts with { Doubts = facts.Doubts.Add(doubt) };

    public static DiskFacts WithLack(this DiskFacts facts, string? lack) => facts with { Lack = facts.Lack ?? lack };

    /// <summary>The storage servers wait at the same time, so the longest delay counts.</summary>
    public static DiskFacts WithDelay(this DiskFacts facts, StorageDelay? delay) =>
        delay is null || facts.Delay?.Length > delay.Length ? facts : facts with { Delay = delay };

    public static DiskFacts WithMultipaths(this DiskFacts facts, IEnumerable<string> devices) =>
        facts with { Multipaths = facts.Multipaths.AddRange(devices.Except(facts.Multipaths)) };

    public static DiskFacts WithMissing(this DiskFacts facts, string disk) => facts with { Missing = facts.Missing.Union(new([disk])) };

    /// <summary>Counts a disk on an unmounted file system as missing, whatever was found at its path.</summary>
    public static DiskFacts WithUnmounted(this DiskFacts facts, string disk) => facts.WithMissing(disk) with
    {
        Unmounted = facts.Unmounted.Union(new([disk])),
        Identities = facts.Identities.RemoveAll(found => found.Name == disk),
        Doubts = facts.Doubts.RemoveAll(found => found.Name == disk),
    };

    /// <summary>Calls the volumes of pools by their names in the definition, since their paths may differ between hosts.</summary>
    public static DiskFacts WithNamesOf(this DiskFacts facts, IReadOnlyList<(string Name, string? Path)> volumes)
    {
        if (volumes.Count == 0) return facts;
        var absent = volumes.Where(volume => volume.Path is null).Select(volume => volume.Name);
        return facts with
        {
            Identities = [.. facts.Identities.Select(disk => disk with { Name = NameOf(disk.Name) })],
            Doubts = [.. facts.Doubts.Select(disk => disk with { Name = NameOf(disk.Name) })],
            DoubtedByAll = new(facts.DoubtedByAll.Names.Select(NameOf)),
            Missing = new(facts.Missing.Names.Select(NameOf).Concat(absent)),
            Unmounted = new(facts.Unmounted.Names.Select(NameOf)),
        };

        string NameOf(string path) => volumes.FirstOrDefault(volume => volume.Path == path).Name ?? path;
    }
}
