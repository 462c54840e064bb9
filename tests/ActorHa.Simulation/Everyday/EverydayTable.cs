using System.Collections.Concurrent;
using System.Text.Json;

namespace ActorHa.Simulation.Everyday;

/// <summary><c>--everyday</c>: plays each event on each site, with and without ActorHa, and prints the comparison.</summary>
internal static class EverydayTable
{
    private static readonly JsonSerializerOptions Json = new(Reports.Readable) { PropertyNamingPolicy = JsonNamingPolicy.CamelCase };

    /// <summary>Returns the exit code.</summary>
    public static int Play(Options options)
    {
        var cases = Choose(options);
        var results = new List<Comparison>();
        var played = Partitioner.Create(cases, EnumerablePartitionerOptions.NoBuffering)
            .AsParallel()
            .AsOrdered()
            .WithDegreeOfParallelism(options.Number("jobs", 1))
            .WithMergeOptions(ParallelMergeOptions.NotBuffered)
            .Select(one => Comparison.Of(one.Site, one.Event));
        foreach (var result in played)
        {
            results.Add(result);
            if (!options.Has("json")) Print(result, options.Has("story"));
        }

        var failed = results.Count(result => result.Fails);
        if (options.Has("json")) Console.WriteLine(JsonSerializer.Serialize(new { Failed = failed, Cases = results.Select(ToJson) }, Json));
        else PrintSummary(results, failed);

        var isWhole = options.All("everyday").Count == 0 && !options.Has("sample");
        if (failed > 0) return 1;
        return !isWhole || EverydayPage.Check(results, options) ? 0 : 1;
    }

    private static List<(EverydaySite Site, EverydayEvent Event)> Choose(Options options)
    {
        var parts = options.All("everyday");
        List<(EverydaySite, EverydayEvent)> cases =
        [
            .. from site in EverydaySite.All
               from happening in EverydayEvent.On(site).Concat(Damage.All.SelectMany(damage => damage.EventsOn(site)))
               where parts.All($"{site.Name}: {happening.Name}".Contains)
               select (site, happening),
        ];
        if (cases.Count == 0) throw new ArgumentException($"no case has \"{string.Join("\" and \"", parts)}\" in its name");
        return [.. Reports.Even(cases, options.Number("sample", cases.Count))];
    }

    private static void Print(Comparison result, bool withStory)
    {
        var down = result.Protected.Guests.Zip(result.Plain.Guests, (with, without) => $"{with.Name} {Down(with)} ({Down(without)})");
        var messages = result.Protected.Messages > 0 ? $"; {result.Protected.Messages} message(s)" : "";
        Console.WriteLine($"{Verdict(result),-6}  {result.Site.Name}: {result.Event.Name}: {string.Join(", ", down)}{messages}");
        foreach (var (harm, price) in result.Worse) Console.WriteLine($"          {harm.Text} [{price?.Name ?? "NOT LISTED"}]");
        if (withStory) Console.WriteLine(string.Join('\n', result.Story));

        static string Down(GuestOutcome guest) => guest.NeedsPerson ? "stays down" : $"{guest.Down:0} s";
    }

    private static void PrintSummary(List<Comparison> results, int failed)
    {
        Console.WriteLine("\nThe times say how long each guest was down with ActorHa, and in brackets without it.");
        foreach (var price in Price.All)
        {
            var uses = results.Count(result => result.Worse.Any(worse => worse.Price == price));
            if (uses > 0) Console.WriteLine($"[{price.Name}] in {uses} cases: {price.Reason}");
        }
        var verdicts = results.CountBy(Verdict).Select(verdict => $"{verdict.Value} {verdict.Key}");
        Console.WriteLine($"{results.Count} cases: {string.Join(", ", verdicts)}. {failed} have a worse result that is not listed.");
    }

    private static string Verdict(Comparison result)
    {
        if (result.Fails) return "WORSE";
        if (result.Worse.Any()) return "listed";
        return result.IsBetter ? "better" : "same";
    }

    private static object ToJson(Comparison result) => new
    {
        Site = result.Site.Name,
        Event = result.Event.Name,
        Verdict = Verdict(result).ToLowerInvariant(),
        result.Protected,
        result.Plain,
        Worse = result.Worse.Select(worse => new { worse.Harm.Text, ListedAs = worse.Price?.Name, worse.Price?.Reason }),
    };
}
