using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Cli.Commands;

/// <summary>
/// Sorts a file's errors by position, and keeps one for each cause. Several checks may report the same value, and the same address appears
/// in each member's section.
/// </summary>
internal static partial class ConfigErrorList
{
    /// <summary>The first error of each cause.</summary>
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

    /// <summary>Matches an import's named placeholder, which means the same value everywhere. A bare FILL_IN does not.</summary>
    [GeneratedRegex("FILL_IN_[A-Z0-9_]+")]
    private static partial Regex WordToFillIn();
}
