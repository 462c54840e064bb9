using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorHa.Simulation.Reference;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What the commands print.</summary>
internal static class Reports
{
    private const int FindingsTold = 3;

    /// <summary>Arrows in a story stay arrows.</summary>
    public static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>A written story: one of ours by its name, or any file.</summary>
    public static int Story(string name)
    {
        var stories = Path.Combine(AppContext.BaseDirectory, "stories");
        var known = Directory.Exists(stories)
            ? Directory.GetFiles(stories, "*.scenario", SearchOption.AllDirectories).ToDictionary(f => Path.GetFileNameWithoutExtension(f), f => f)
            : [];
        if (!known.TryGetValue(name, out var file) && !File.Exists(file = name)) throw new StoryException($"there is no story and no file \"{name}\"; known: {string.Join(", ", known.Keys.Order())}");
        try
        {
            Console.Write(ReferenceStory.NewPlayer().Play(File.ReadAllText(file)));
        }
        catch (StoryException e)
        {
            throw new StoryException($"{file}: {e.Message}");
        }
        catch (BreachException e)
        {
            Console.Error.WriteLine($"{file}: {e.Message}");
            return 1;
        }
        return 0;
    }

    /// <summary>One seed, again.</summary>
    public static int OneSeed(Options options)
    {
        var result = Run.Play(Planner(options)(options.Number("seed", 0)));
        if (result.Plan.Reference is null || options.Has("json")) return One(options, result);
        PrintStory(result.Breach is null ? result : Shrink.Of(result));
        return result.Breach is null ? 0 : 1;
    }

    private static void PrintStory(RunResult result)
    {
        foreach (var line in (result.Breach ?? "no finding").Split('\n')) Console.WriteLine($"# {line}");
        Console.Write(ReferenceStory.Of(result.Plan));
    }

    /// <summary>What makes the plan of a seed.</summary>
    internal static Func<int, Plan> Planner(Options options)
    {
        if (options.Has("reference")) return seed => ReferencePlans.Of(seed, options.Text("reference"));
        var hosts = options.Number("hosts", 0);
        var size = SiteSize.Of(hosts);
        if (options.Has("hosts") && size is null) throw new ArgumentException($"--hosts needs 2, 3, 4 or 6, found {hosts}");
        return seed => options.Has("noise") ? Plan.OfNoise(seed, size) : Plan.Of(seed, size ?? Plan.SizeOf(seed));
    }

    /// <summary>One pair, again.</summary>
    public static int OnePair(Options options)
    {
        var number = options.Number("pair", 0);
        var pair = Steps.Pairs().FirstOrDefault(p => p.Seed == number) ?? throw new ArgumentException($"there is no pair {number}");
        return One(options, pair.Play(), $"{pair}");
    }

    private static int One(Options options, RunResult result, string? about = null)
    {
        if (options.Has("json"))
        {
            Console.WriteLine(Told(result, result, options.Has("story")).ToJsonString(Readable));
            return result.Breach is null ? 0 : 1;
        }
        if (about is not null) Console.WriteLine(about);
        foreach (var line in result.Plan.Tell()) Console.WriteLine(line);
        if (options.Has("story")) foreach (var line in result.World.Story) Console.WriteLine(line);
        foreach (var (each, uses) in result.World.Audit.Exemptions) Console.WriteLine($"exempt {uses} time(s): {each.Name} ({each.Link})");
        Console.WriteLine(result.Breach ?? FormattableString.Invariant($"no finding; {result.World.Audit.Checks} checks, {result.World.Time.Events} steps, recovery {result.Liveness.Took:0.0} s, state {StateOf(result)}"));
        return result.Breach is null ? 0 : 1;
    }

    private static string StateOf(RunResult result) => Core.JournalCodec.Hash(result.World.Journal.State);

    /// <summary>Many seeds.</summary>
    public static int Many(Options options, IEnumerable<int> seeds, bool noise)
    {
        var size = options.Number("vms", 0);
        if (options.Has("vms") && !Variant.Sizes.Contains(size)) throw new ArgumentException($"--vms needs one of {string.Join(", ", Variant.Sizes.Distinct())}, found {size}");
        var totals = new Totals();
        using var interruption = new Interruption();
        var found = Search.Play(seeds.TakeWhile(_ => !interruption.Asked).Select(Planner(options)).Where(p => Has(options, p.AllFaults) && (size == 0 || p.Variant.Vms == size)).Select<Plan, Func<RunResult>>(p => () => Play(p)), options.Number("jobs", 1), totals);
        if (interruption.Asked) Console.Error.WriteLine("interrupted: these are the results so far");
        Print(options, totals, found, f => Shrink.Of(f));
        if (!options.Has("json"))
        {
            if (noise) Console.WriteLine(FormattableString.Invariant($"false fences: {totals.HitsWithoutReset} in {totals.Years:0.0000} simulated years of jitter, loss, starvation and a restarted switch; {totals.Resets} hosts whose agent starved were reset by their own watchdog, {totals.Hits - totals.HitsWithoutReset} of them then powered off"));
            if (found.Count > 0) Console.WriteLine($"seeds with a finding: {string.Join(" ", found.Select(f => f.Plan.Seed))}");
        }
        // What was cut short has shown less than was asked of it.
        return interruption.Asked ? 130 : found.Count == 0 && !(noise && totals.HitsWithoutReset > 0) ? 0 : 1;

        RunResult Play(Plan plan)
        {
            var result = Run.Play(plan);
            if (noise && result.World.Audit.Counts.HitsWithoutReset > 0) Console.Error.WriteLine($"seed {plan.Seed} has a false fence");
            return result;
        }
    }

    /// <summary>Faults at steps.</summary>
    public static int Pairs(Options options)
    {
        var (all, totals) = (Steps.Pairs().Where(m => Has(options, m.Faults.Select(f => f.Fault))).ToList(), new Totals());
        return AtSteps(options, Even(all, options.Number("sample", all.Count)), totals);
    }

    /// <summary>Two faults at two steps.</summary>
    public static int Triples(Options options) => AtSteps(options, Steps.Triples(options.Number("triples", 0), options.Number("from", 1)), new Totals());

    private static int AtSteps(Options options, IEnumerable<Meeting> meetings, Totals totals)
    {
        var table = new Coverage();
        var found = Search.Play(meetings.Select<Meeting, Func<RunResult>>(m => () => table.Note(m, m.Play())), options.Number("jobs", 1), totals);
        if (!options.Has("json")) table.Print(Console.Out);
        Print(options, totals, found, finding => finding, table);
        if (!options.Has("json")) foreach (var m in table.Failed) Console.WriteLine($"finding at: {m}");
        return found.Count == 0 ? 0 : 1;
    }

    /// <summary>Whether these faults include the kind or class that <c>--fault</c> names, if it is given.</summary>
    internal static bool Has(Options options, IEnumerable<Fault> faults)
    {
        if (!options.Has("fault")) return true;
        var name = string.Join(' ', options.All("fault"));
        var ofClass = Catalogue.All.Where(kind => kind.Class == name).Select(kind => kind.Name).ToHashSet();
        if (ofClass.Count == 0) ofClass.Add(Catalogue.Of(name).Name);
        return faults.Any(fault => ofClass.Contains(fault.Kind));
    }

    /// <summary>So many of them, chosen evenly.</summary>
    internal static IEnumerable<T> Even<T>(List<T> all, int count) =>
        count >= all.Count ? all : Enumerable.Range(0, count).Select(i => all[(int)((long)i * all.Count / count)]);

    /// <summary>The totals, and the first findings as stories.</summary>
    private static void Print(Options options, Totals totals, IReadOnlyList<RunResult> found, Func<RunResult, RunResult> shrink, Coverage? table = null)
    {
        var told = found.Take(FindingsTold).Select(f => (Small: shrink(f), Finding: f));
        if (options.Has("json"))
        {
            var all = totals.Json();
            if (table is not null) (all["pairs"], all["failed"]) = (table.Json(), Lines(table.Failed.Select(m => $"{m}")));
            else all["seedsWithAFinding"] = new JsonArray([.. found.Select(f => (JsonNode)f.Plan.Seed)]);
            all["findings"] = new JsonArray([.. told.Select(t => Told(t.Small, t.Finding, story: true))]);
            Console.WriteLine(all.ToJsonString(Readable));
            return;
        }
        totals.Print(Console.Out);
        foreach (var (small, finding) in told)
        {
            Console.WriteLine($"\n== {finding.Breach}");
            if (small.Plan.Reference is not null)
            {
                PrintStory(small);
                continue;
            }

            foreach (var line in small.Plan.Tell()) Console.WriteLine(line);
            foreach (var line in small.World.Story) Console.WriteLine(line);
            Console.WriteLine(small.Breach);
        }
    }

    /// <summary>A run for machines.</summary>
    private static JsonObject Told(RunResult small, RunResult finding, bool story)
    {
        var run = new JsonObject
        {
            ["seed"] = finding.Plan.Seed,
            ["finding"] = finding.Breach,
            ["plan"] = Lines(small.Plan.Reference is null ? small.Plan.Tell() : ReferenceStory.Of(small.Plan).TrimEnd().Split('\n')),
            ["checks"] = small.World.Audit.Checks,
            ["exemptions"] = JsonSerializer.SerializeToNode(small.World.Audit.Exemptions.ToDictionary(e => e.Key.Name, e => e.Value)),
            ["steps"] = small.World.Time.Events,
            ["recoverySeconds"] = small.Liveness.Took,
            ["state"] = StateOf(small),
        };
        if (story) run["story"] = Lines(small.World.Story);
        return run;
    }

    private static JsonArray Lines(IEnumerable<string> lines) => new([.. lines.Select(l => (JsonNode)l)]);
}
