using System.Text;
using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Bytes → text: by the mark at the beginning, as UTF-8, as UTF-16 without a mark, or as the XML declaration says. What is none of these is
/// refused with its place: a guess would change names.
/// </summary>
internal static partial class SourceText
{
    /// <summary>An XML declaration stands in the first line and is short.</summary>
    private const int Head = 200;

    /// <exception cref="HoconException">It is no text that could be read for certain.</exception>
    public static string Decode(string name, ReadOnlySpan<byte> bytes)
    {
        if (bytes.StartsWith<byte>([0xEF, 0xBB, 0xBF])) bytes = bytes[3..];
        else if (bytes.StartsWith<byte>([0xFF, 0xFE])) return Encoding.Unicode.GetString(bytes[2..]);
        else if (bytes.StartsWith<byte>([0xFE, 0xFF])) return Encoding.BigEndianUnicode.GetString(bytes[2..]);
        // Every source begins with a letter or a mark of ASCII: half of such a character is empty in UTF-16.
        else if (bytes is [not 0, 0, ..]) return Encoding.Unicode.GetString(bytes);
        else if (bytes is [0, not 0, ..]) return Encoding.BigEndianUnicode.GetString(bytes);
        // Whatever is declared: an editor saves as UTF-8 and leaves the declaration, and hardly another text is UTF-8 by accident.
        if (FirstWrong(bytes) is not { } wrong) return Encoding.UTF8.GetString(bytes);
        if (Declared(bytes) is { } declared) return declared.GetString(bytes);
        var before = bytes[..wrong];
        var line = before.Count((byte)'\n') + 1;
        var column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        throw Refusal.Of(new Origin(name, line, column), $"the byte {bytes[wrong]:X2}, which is not UTF-8", "a file saved as UTF-8",
            "iconv -f ISO-8859-1 -t UTF-8 converts one of an older code page");
    }

    /// <summary>The code page that an XML declaration names; null where it names none that could be meant.</summary>
    private static Encoding? Declared(ReadOnlySpan<byte> bytes)
    {
        var declaration = Declaration().Match(Encoding.Latin1.GetString(bytes[..Math.Min(Head, bytes.Length)]));
        if (!declaration.Success) return null;
        try
        {
            var encoding = CodePagesEncodingProvider.Instance.GetEncoding(declaration.Groups[1].Value)
                ?? Encoding.GetEncoding(declaration.Groups[1].Value);
            // The declaration itself was read byte by byte: the text can be neither UTF-8, which it is not, nor UTF-16.
            return encoding.GetByteCount("<") == 1 && encoding.CodePage != Encoding.UTF8.CodePage ? encoding : null;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private static int? FirstWrong(ReadOnlySpan<byte> bytes)
    {
        if (System.Text.Unicode.Utf8.IsValid(bytes)) return null;
        for (var at = 0; at < bytes.Length;)
        {
            if (Rune.DecodeFromUtf8(bytes[at..], out _, out var length) != System.Buffers.OperationStatus.Done) return at;
            at += length;
        }
        return null;
    }

    [GeneratedRegex("""^\s*<\?xml\s[^>]*\bencoding\s*=\s*["']([A-Za-z0-9._-]+)["']""")]
    private static partial Regex Declaration();
}
