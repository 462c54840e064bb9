using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>The first line of a file that <c>init</c> or <c>config show</c> has written: which configuration it is a copy of.</summary>
/// <param name="Number">The configuration's number.</param>
/// <param name="Sha256">The hash of its text.</param>
public sealed partial record ConfigVersionHeader(long Number, string Sha256)
{
    /// <summary>The mark of a text that is, or will be, the configuration with this number.</summary>
    public static ConfigVersionHeader For(long number, string text) =>
        new(number, JournalCodec.Hash(System.Text.Encoding.UTF8.GetBytes(text)));

    /// <summary>A file's mark; null if it has none.</summary>
    public static ConfigVersionHeader? Of(string text) => Mark().Match(text) is { Success: true } mark
        ? new(long.Parse(mark.Groups[1].Value, CultureInfo.InvariantCulture), mark.Groups[2].Value)
        : null;

    /// <summary>The text without the lines that say where it came from.</summary>
    public static string Without(string text) => Marks().Replace(text, "");

    /// <summary>
    /// The first line of the text in the journal when a file with this mark is applied. It tells that file from its copies.
    /// </summary>
    public string AppliedFrom(string place) => $"# applied from {PlainText.Of(place)}, which began as configuration {Number}";

    /// <summary>
    /// Whether the file at this place is a copy of that configuration, or was applied as it. Versions before 0.4.0 stored the header.
    /// </summary>
    public bool IsInStepWith(long number, string sha256, string text, string place) =>
        this == new ConfigVersionHeader(number, sha256) || this == Of(text)
            || text.StartsWith($"{AppliedFrom(place)}\n", StringComparison.Ordinal);

    /// <inheritdoc/>
    public override string ToString() => $"# configuration {Number}, sha256 {Sha256}";

    [GeneratedRegex(@"\A\uFEFF?# configuration ([0-9]{1,18}), sha256 ([0-9a-f]{64})\s")]
    private static partial Regex Mark();

    [GeneratedRegex(@"\A\uFEFF?(# (configuration [0-9]+, sha256 [0-9a-f]{64}|applied from .*, which began as configuration [0-9]+)\r?\n)+")]
    private static partial Regex Marks();
}
