using System.Text;

namespace ActorHa.Hocon;

/// <summary>Turns the bytes of a user's file into text. It is UTF-8, or UTF-16 with a byte order mark.</summary>
public static class TextFile
{
    /// <summary>The text of a file.</summary>
    /// <exception cref="IOException">The file has another encoding.</exception>
    public static string Decode(byte[] bytes)
    {
        const string Remedy = "save it as UTF-8";
        try
        {
            var text = Read(bytes, throwOnBadByte: true);
            return text.Contains('\0') ? throw new IOException($"it has zero bytes, like UTF-16 without a byte order mark; {Remedy}") : text;
        }
        catch (DecoderFallbackException e)
        {
            throw new IOException($"the byte {Convert.ToHexString(e.BytesUnknown!)} is not UTF-8; {Remedy}", e);
        }
    }

    /// <summary>The text of a file that must not stop an agent. A bad byte becomes U+FFFD, which the caller has to report.</summary>
    public static string DecodeDespiteBadBytes(byte[] bytes) => Read(bytes, throwOnBadByte: false);

    private static string Read(byte[] bytes, bool throwOnBadByte)
    {
        // An encoding without a mark of its own would be replaced, in a file that has one, by an encoding that never throws.
        using var reader = new StreamReader(new MemoryStream(bytes), new UTF8Encoding(true, throwOnBadByte));
        return reader.ReadToEnd();
    }
}
