using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorHa.Mutants;

namespace ActorHa.Simulation;

/// <summary>
/// Takes rules out of the core one by one, builds each such core aside and hunts in it: every mutant must be found by a check
/// on the world or by the liveness bound. One that no longer applies, does not build or survives is a failure.
/// </summary>
public static partial class Mutants
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);

    /// <summary>Plays all, or those named; prints the table.</summary>
    public static int Play(Options options)
    {
        var repository = options.Repository;
        var folder = Path.Combine(repository, "tests", "mutants");
        var names = options.All("mutants");
        foreach (var name in names.Where(n => !File.Exists(Path.Combine(folder, n + ".mutant")))) throw new ArgumentException($"there is no mutant {name} in tests/mutants");
        var mutants = Mutant.ReadAll(repository).Where(m => names.Count > 0 ? names.Contains(m.Name) : m.OnlyUnitTests is null).ToList();
        var sources = CoreSources.Read(repository);
        var (bad, json, told) = (0, options.Has("json"), new SortedDictionary<string, JsonObject>(StringComparer.Ordinal));
        if (!json) Console.WriteLine($"{"mutant",-38} {"runs",5} {"seconds",7}  caught by");
        using var place = new Workplace(repository);
        Parallel.ForEach(mutants, new ParallelOptions { MaxDegreeOfParallelism = options.Number("jobs", 1) }, mutant =>
        {
            var began = Stopwatch.GetTimestamp();
            var (caught, runs, verdict) = Try(place, sources, mutant, HuntFor(mutant, options));
            if (!caught) Interlocked.Increment(ref bad);
            var seconds = Math.Round(Stopwatch.GetElapsedTime(began).TotalSeconds);
            lock (place)
            {
                told[mutant.Name] = new() { ["mutant"] = mutant.Name, ["caught"] = caught, ["runs"] = int.TryParse(runs, CultureInfo.InvariantCulture, out var n) ? n : null, ["seconds"] = seconds, ["by"] = verdict };
                if (!json) Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{mutant.Name,-38} {runs,5} {seconds,7}  {verdict}"));
            }
        });
        if (json) Console.WriteLine(new JsonArray([.. told.Values]).ToJsonString(Reports.Readable));
        else Console.WriteLine(bad == 0 ? $"all {mutants.Count} are caught" : $"{bad} of {mutants.Count} are not caught");
        return bad == 0 ? 0 : 1;
    }

    private static string[] HuntFor(Mutant mutant, Options options)
    {
        string[] seeds = ["--hunt", "--seeds", $"{options.Number("seeds", 2000)}"];
        if (mutant.Fault is { } fault) seeds = [.. seeds, "--fault", fault];
        if (options.Has("reference")) return [.. seeds, "--reference", .. options.All("reference")];
        if (mutant.Site is { } site) return [.. seeds, "--reference", site];
        if (mutant.Story is { } story) return ["--story", StoryFiles.Find(options.Repository, story)];
        return options.Has("seeds") || mutant.Fault is not null ? seeds : ["--hunt", $"{Hunt.Seeds}"];
    }

    private static (bool Caught, string Runs, string Verdict) Try(Workplace place, CoreSources sources, Mutant mutant, string[] options)
    {
        var (file, mutated, whyNot) = mutant.Apply(sources);
        if (whyNot.Length > 0) return (false, "", $"NO LONGER APPLIES: {whyNot}");
        var folder = place.Build(mutant.Name, file, mutated, out var error);
        if (folder is null) return (false, "", $"DOES NOT BUILD: {error}");
        try
        {
            using var hunt = Process.Start(new ProcessStartInfo(Workplace.Dotnet, [Path.Combine(folder, "ActorHa.Simulation.dll"), .. options]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            var said = hunt.StandardOutput.ReadToEndAsync();
            var failed = hunt.StandardError.ReadToEndAsync();
            if (Hangs(hunt))
            {
                hunt.Kill();
                return (true, "", "it hangs");
            }
            if (options is ["--story", _] && mutant.Story is { } story) return OfStory(story, hunt.ExitCode, failed.Result);
            var words = said.Result.Trim().Split('\t');
            if (hunt.ExitCode == 2) return (false, "", $"THE SEARCH DID NOT START: {failed.Result.Split('\n')[0]}");
            // An end by itself (a stack overflow, out of memory) is the end of an agent, and found as well.
            if (hunt.ExitCode == 3) return (true, words[0], $"RECORDS ONLY: {words[1]}: {words[2]}");
            if (hunt.ExitCode is not (0 or 1)) return (true, "", $"the run was aborted: {failed.Result.Split('\n')[0]}");
            return hunt.ExitCode == 1 ? (true, words[0], $"{words[1]}: {words[2]}") : (false, words[0], "SURVIVES");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>A story ends at its first unmet expectation, or earlier at a broken guarantee.</summary>
    private static (bool Caught, string Runs, string Verdict) OfStory(string story, int exitCode, string errors) =>
        exitCode != 0 && StoryFinding().Match(errors) is { Success: true } finding
            ? (true, "1", $"story {story}: {finding.Value}")
            : (false, "1", $"SURVIVES the story {story}");

    [GeneratedRegex(@"line \d+: .* is not met.*|\b(I\d+|worse|message|headline|downtime|advice) at [\d.]+: .*")]
    private static partial Regex StoryFinding();

    /// <summary>By processor time: on a busy machine, a mutant that survives would otherwise count as caught.</summary>
    private static bool Hangs(Process hunt)
    {
        while (!hunt.WaitForExit(Patience))
            if (hunt.TotalProcessorTime > Patience) return true;
        return false;
    }
}
