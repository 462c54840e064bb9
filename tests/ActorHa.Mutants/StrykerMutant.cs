using System.Text.Json.Nodes;

namespace ActorHa.Mutants;

/// <summary>A mutant in Stryker's report.</summary>
/// <param name="File">Its file, relative to the core's folder.</param>
/// <param name="Line">The line on which it begins.</param>
/// <param name="Replacement">The code that it puts there.</param>
/// <param name="Status">Stryker's result.</param>
public sealed record StrykerMutant(string File, int Line, string Replacement, string Status)
{
    /// <summary>Its folder; "." for the files at the top of the core.</summary>
    public string Folder => File.Contains('/', StringComparison.Ordinal) ? File.Split('/')[0] : ".";

    /// <summary>A test fails or hangs with it.</summary>
    public bool IsCaught => Status is "Killed" or "Timeout";

    /// <summary>It compiles, and all tests pass with it.</summary>
    public bool Survives => Status is "Survived" or "NoCoverage";

    /// <summary>All mutants of a report.</summary>
    public static List<StrykerMutant> ReadAll(string report) =>
    [
        .. from file in JsonNode.Parse(System.IO.File.ReadAllText(report))!["files"]!.AsObject()
           from mutant in file.Value!["mutants"]!.AsArray()
           select new StrykerMutant(
               file.Key.Replace('\\', '/').Split("/src/ActorHa.Core/")[^1],
               (int)mutant["location"]!["start"]!["line"]!,
               (string)mutant["replacement"]!,
               (string)mutant["status"]!),
    ];

    /// <summary>One line for a list of survivors.</summary>
    public override string ToString() =>
        $"{File}:{Line}: {string.Join(' ', Replacement.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))}";
}
