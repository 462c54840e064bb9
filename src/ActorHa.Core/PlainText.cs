using System.Globalization;
using System.Text;

namespace ActorHa.Core;

/// <summary>
/// Sanitises text from devices, guests, programs and operators for the journal, logs and terminals. The result has no control characters,
/// direction overrides or line breaks, and can be limited in length.
/// </summary>
public static class PlainText
{
    /// <summary>The default length limit for external text.</summary>
    public const int Most = 400;

    /// <summary>The text with each control or formatting character replaced by a space.</summary>
    public static string Of(string? text)
    {
        StringBuilder? plain = null;
        for (var i = 0; i < text?.Length; i++)
        {
            var wide = i + 1 < text.Length && char.IsSurrogatePair(text[i], text[i + 1]);
            if (IsObeyed(text, i))
            {
                plain ??= new StringBuilder(text);
                plain[i] = ' ';
                if (wide) plain[i + 1] = ' ';
            }
            if (wide) i++;
        }
        return plain?.ToString() ?? text ?? "";
    }

    /// <summary>The same, truncated to a maximum length.</summary>
    public static string Short(string? text, int most = Most)
    {
        if (text is null || text.Length <= most) return Of(text);
        var end = char.IsHighSurrogate(text[most - 1]) ? most - 1 : most;
        return $"{Of(text[..end])}…";
    }

    /// <summary>The zero-width joiner and non-joiner are kept, because some scripts need them.</summary>
    private static bool IsObeyed(string text, int at) => CharUnicodeInfo.GetUnicodeCategory(text, at) switch
    {
        UnicodeCategory.Control or UnicodeCategory.Surrogate => true,
        UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator => true,
        UnicodeCategory.Format => text[at] is not ('\u200C' or '\u200D'),
        _ => false,
    };
}
