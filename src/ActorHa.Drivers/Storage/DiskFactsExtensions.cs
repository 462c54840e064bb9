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

    public static DiskFacts WithMissing(this DiskFacts facts, string disk) => facts with { Missing = facts.Missing.Union(new([disk])) };
}
