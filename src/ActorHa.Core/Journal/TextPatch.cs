using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>One part of a patched text: a range of the original, followed by new text.</summary>
/// <param name="Start">Where the range begins in the original, in UTF-16 characters.</param>
/// <param name="Length">The length of the range.</param>
/// <param name="Text">The new text.</param>
public sealed record TextPiece(int Start, int Length, [property: JsonConverter(typeof(LongTextConverter))] string Text);

/// <summary>Expresses a text as pieces of another one. Time and memory are linear in the two lengths.</summary>
public static class TextPatch
{
    /// <summary>The pieces that turn <paramref name="original"/> into <paramref name="changed"/>.</summary>
    public static ImmutableArray<TextPiece> Between(string original, string changed)
    {
        var starts = new Dictionary<string, int>(StringComparer.Ordinal);
        var offset = 0;
        foreach (var part in Parts(original))
        {
            starts.TryAdd(part, offset);
            offset += part.Length;
        }

        var pieces = ImmutableArray.CreateBuilder<TextPiece>();
        var (start, length) = (0, 0);
        var added = new StringBuilder();
        foreach (var part in Parts(changed))
        {
            var continuesRange = added.Length == 0 && original.AsSpan(start + length).StartsWith(part, StringComparison.Ordinal);
            if (continuesRange)
            {
                length += part.Length;
            }
            else if (starts.TryGetValue(part, out var found))
            {
                pieces.Add(new(start, length, added.ToString()));
                added.Clear();
                (start, length) = (found, part.Length);
            }
            else
            {
                added.Append(part);
            }
        }

        pieces.Add(new(start, length, added.ToString()));
        return pieces.ToImmutable();
    }

    /// <summary>The patched text; null if the pieces do not fit the original, or make more text than an entry could hold.</summary>
    public static string? Apply(string original, ImmutableArray<TextPiece> pieces)
    {
        if (pieces.IsDefault || !pieces.All(piece => Fits(original, piece))) return null;
        var total = pieces.Sum(piece => (long)piece.Length + piece.Text.Length);
        if (total > JournalCodec.MaxBytes) return null;
        return string.Create((int)total, pieces, (rest, all) =>
        {
            foreach (var piece in all)
            {
                original.AsSpan(piece.Start, piece.Length).CopyTo(rest);
                piece.Text.CopyTo(rest[piece.Length..]);
                rest = rest[(piece.Length + piece.Text.Length)..];
            }
        });
    }

    private static bool Fits(string original, TextPiece? piece) =>
        piece is { Start: >= 0, Length: >= 0, Text: not null } && piece.Length <= original.Length - piece.Start;

    /// <summary>Splits after each line, and after each closing brace, because a generated file may be a single line.</summary>
    private static IEnumerable<string> Parts(string text)
    {
        for (var start = 0; start < text.Length;)
        {
            var end = text.AsSpan(start).IndexOfAny('\n', '}');
            var length = end < 0 ? text.Length - start : end + 1;
            yield return text.Substring(start, length);
            start += length;
        }
    }
}
