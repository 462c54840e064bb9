namespace ActorHa.Mutants;

/// <summary>A small patch that takes a rule out of the core: a file of tests/mutants.</summary>
/// <param name="Name">Its file's name.</param>
/// <param name="Sentence">What it does.</param>
/// <param name="Member">The member that it changes, after its type.</param>
/// <param name="Find">What stands there, exactly once; format and comments do not matter.</param>
/// <param name="Replace">What stands there then.</param>
/// <param name="OnlyUnitTests">Why no check on the world can see it; null where one must.</param>
public sealed record Mutant(string Name, string Sentence, string Member, string Find, string Replace, string? OnlyUnitTests)
{
    private const string SeenBy = "SEEN BY unit tests: ";
    private const string In = "IN ";

    /// <summary>A fault of the simulator that it needs to do harm. Only seeds with that fault are played against it.</summary>
    public string? Fault { get; init; }

    /// <summary>A scenario whose expectations it breaks. Only that is played against it.</summary>
    public string? Story { get; init; }

    /// <summary>A reference site whose search must find it. Only that is played against it.</summary>
    public string? Site { get; init; }

    /// <summary>Reads a file.</summary>
    /// <exception cref="FormatException">It lacks a part.</exception>
    public static Mutant Read(string path)
    {
        var lines = File.ReadAllLines(path);
        int At(string mark, int from)
        {
            var at = Array.IndexOf(lines, mark, from);
            return at >= 0 ? at : throw new FormatException($"{path}: no line \"{mark}\"");
        }
        string? After(string word) => Array.Find(lines, l => l.StartsWith(word, StringComparison.Ordinal))?[word.Length..];
        var find = At("FIND", 0);
        var replace = At("REPLACE", find);
        var end = At("END", replace);
        return new Mutant(
            Path.GetFileNameWithoutExtension(path),
            lines[0].TrimStart('#', ' '),
            After(In) ?? throw new FormatException($"{path}: no line \"{In}Type.Member\""),
            string.Join('\n', lines[(find + 1)..replace]),
            string.Join('\n', lines[(replace + 1)..end]),
            After(SeenBy))
        { Fault = After("FAULT "), Story = After("STORY "), Site = After("SITE ") };
    }

    /// <summary>All of a repository, by name.</summary>
    public static List<Mutant> ReadAll(string repository) =>
        [.. Directory.GetFiles(Path.Combine(repository, "tests", "mutants"), "*.mutant").Order(StringComparer.Ordinal).Select(Read)];

    /// <summary>The file that it changes, and its text then; or why it has no place.</summary>
    public (string File, string Text, string WhyNot) Apply(CoreSources sources)
    {
        var place = sources.Find(Member, Find, out var whyNot);
        return place is null ? ("", "", whyNot) : (place.Member.File, sources.Replace(place, Replace), "");
    }
}
