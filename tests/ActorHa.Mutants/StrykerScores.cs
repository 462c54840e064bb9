using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorHa.Mutants;

/// <summary>The table in STRYKER.md: the share of mutants that the tests must catch in each safety folder, in whole per cent.</summary>
public sealed partial class StrykerScores(string repository)
{
    /// <summary>The file that holds the table.</summary>
    public const string File = "tests/ActorHa.Core.Tests/STRYKER.md";

    private readonly string _path = Path.Combine(repository, File);

    /// <summary>The score of each folder.</summary>
    public Dictionary<string, int> Read() => Row().Matches(System.IO.File.ReadAllText(_path))
        .ToDictionary(row => row.Groups["folder"].Value, row => int.Parse(row.Groups["score"].Value, CultureInfo.InvariantCulture));

    /// <summary>Replaces a folder's score.</summary>
    public void Write(string folder, int score)
    {
        var text = System.IO.File.ReadAllText(_path);
        text = Row().Replace(text, row => row.Groups["folder"].Value == folder ? $"| `{folder}` | {score} |" : row.Value);
        System.IO.File.WriteAllText(_path, text);
    }

    [GeneratedRegex(@"^\| `(?<folder>[^`]+)` \| (?<score>\d+) \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
