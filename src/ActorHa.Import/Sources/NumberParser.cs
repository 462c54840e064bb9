using System.Globalization;

namespace ActorHa.Import;

/// <summary>Parses numbers in imported files.</summary>
internal static class NumberParser
{
    /// <summary>Parses a number that has only digits; null for any other text.</summary>
    public static int? Whole(string? text) =>
        int.TryParse(text?.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Parses a number that has only digits; null if it is invalid or out of range.</summary>
    public static int? Whole(string? text, int least, int most) =>
        Whole(text) is { } number && number >= least && number <= most ? number : null;
}
