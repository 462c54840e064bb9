using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Cli.Commands;

/// <summary>
/// The errors of a file as a person mends them: from its first line to its last, and one for each cause. Several readers may find fault
/// with one word, and one address stands in each member's part.
/// </summary>
internal static partial class FileErrors
{
    /// <summary>The first one of each cause.</summary>
    public static IReadOnlyList<HoconError> Once(IEnumerable<HoconError> errors) =>
    [
        .. errors
            .OrderBy(e => e.Origin.File, StringComparer.Ordinal)
            .ThenBy(e => e.Origin.Line)
            .ThenBy(e => e.Origin.Column)
            .GroupBy(CauseOf)
            .Select(First),
    ];

    private static HoconError First(IEnumerable<HoconError> same)
    {
        var first = same.First();
        return same.All(e => e.Origin == first.Origin) ? first : first with { Why = "it appears in several places: fill in all of them" };
    }

    private static string CauseOf(HoconError error) =>
        WordToFillIn().Match(error.Found) is { Success: true } word ? word.Value : $"{error.Origin} {error.Found} {error.Expected}";

    /// <summary>An import's word for one thing in all its places; FILL_IN alone stands for something else each time.</summary>
    [GeneratedRegex("FILL_IN_[A-Z0-9_]+")]
    private static partial Regex WordToFillIn();
}
