using System.Text;
using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Decodes a file by its byte order mark, as UTF-16 without one, as UTF-8, or by its XML declaration. Any other file is refused, because a
/// wrong guess would change names.
/// </summary>
internal static partial class ImportTextDecoder
{
    /// <summary>The number of bytes that are searched for an XML declaration.</summary>
    private const int Head = 200;

    /// <exception cref="HoconException">The encoding cannot be determined.</exception>
    public static string Decode(string name, ReadOnlySpan<byte> bytes)
    {
        if (bytes.StartsWith<byte>([0xEF, 0xBB, 0xBF])) bytes = bytes[3..];
        else if (bytes.StartsWith<byte>([0xFF, 0xFE])) return Encoding.Unicode.GetString(bytes[2..]);
        else if (bytes.StartsWith<byte>([0xFE, 0xFF])) return Encoding.BigEndianUnicode.GetString(bytes[2..]);
        // Every source begins with an ASCII character, which has one zero byte in UTF-16.
        else if (bytes is [not 0, 0, ..]) return Encoding.Unicode.GetString(bytes);
        else if (bytes is [0, not 0, ..]) return Encoding.BigEndianUnicode.GetString(bytes);
        // Valid UTF-8 overrides the declaration. Editors convert a file without updating it, and other text is rarely valid UTF-8.
        if (FirstWrong(bytes) is not { } wrong) return Encoding.UTF8.GetString(bytes);
        if (Declared(bytes) is { } declared) return declared.GetString(bytes);
        var before = bytes[..wrong];
        var line = before.Count((byte)'\n') + 1;
        var column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        throw ImportError.Of(new Origin(name, line, column), $"the byte {bytes[wrong]:X2}, which is not UTF-8", "a file saved as UTF-8",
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
            // The text is not valid UTF-8, and it is not UTF-16 because the declaration was readable as single bytes.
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
