using System.Globalization;

namespace ActorHa.Import;

/// <summary>Numbers as other programs write them.</summary>
internal static class Numbers
{
    /// <summary>Digits alone; null for anything else.</summary>
    public static int? Whole(string? text) =>
        int.TryParse(text?.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The same within bounds.</summary>
    public static int? Whole(string? text, int least, int most) =>
        Whole(text) is { } number && number >= least && number <= most ? number : null;
}
