using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary>Counts the test guest's lost and duplicated writes.</summary>
/// <param name="Lost">Writes that were completed and are no longer on the disk.</param>
/// <param name="Doubled">Writes of a second process: a number that is repeated, or a boot that writes after its successor.</param>
internal readonly record struct SelfTestWriteCheck(long Lost, long Doubled)
{
    /// <summary>The guest writes at most once in each tick of the PC's timer.</summary>
    private const double TickSeconds = 65536 / 1193182.0;

    /// <summary>The guest has needed at least this time for the lost writes.</summary>
    public double LostSeconds => Math.Max(0, Lost - 1) * TickSeconds;

    /// <param name="completed">For each boot, the highest number that was seen before the disk was read.</param>
    /// <param name="disk">All records, by rising sector.</param>
    public static SelfTestWriteCheck Of(IReadOnlyDictionary<long, long> completed, IReadOnlyList<TestRecordDto> disk)
    {
        HashSet<(long Boot, long Number)> found = [];
        List<long> boots = [];
        var doubled = 0;
        foreach (var record in disk)
        {
            if (!boots.Contains(record.Boot)) boots.Add(record.Boot);
            var isRepeated = !found.Add((record.Boot, record.Number));
            if (isRepeated || record.Boot != boots[^1]) doubled++;
        }
        var kept = found.Count(write => write.Number <= completed.GetValueOrDefault(write.Boot));
        return new(completed.Values.Sum() - kept, doubled);
    }
}
