using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace ActorHa.Hocon;

/// <summary>Gives the parser access to files and environment variables.</summary>
/// <param name="ReadFile">
/// Text of a file by its path. Throws <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
/// </param>
/// <param name="Variable">Value of an environment variable, or null.</param>
/// <param name="Includes">Whether <c>include</c> is allowed at all.</param>
public sealed record HoconSources(Func<string, string> ReadFile, Func<string, string?> Variable, bool Includes)
{
    /// <summary>The file system and this process's environment.</summary>
    public static readonly HoconSources System = new(ReadUtf8, Environment.GetEnvironmentVariable, true);

    /// <summary>
    /// Nothing: the text means the same on every member. For texts that come out of the journal or over the API.
    /// </summary>
    public static readonly HoconSources None = new(_ => throw new IOException("no files here"), _ => null, false);

    private static string ReadUtf8(string path)
    {
        try
        {
            // A device file has no length, so the size limit is checked while reading.
            using var file = PatientFile.OpenRead(path);
            using var bytes = new MemoryStream();
            var part = new byte[16 << 10];
            for (int read; (read = file.Read(part)) > 0;)
            {
                bytes.Write(part, 0, read);
                if (bytes.Length > 4L * HoconLimits.Characters) throw new IOException($"more than {HoconLimits.Characters} characters");
            }
            var text = Decode(bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
            // A file with only CR line ends would be one line, and a leading comment would hide all of it.
            return text.Contains('\n') ? text : text.Replace('\r', '\n');
        }
        catch (ArgumentException wrong) // a path with a NUL in it
        {
            throw new IOException(wrong.Message, wrong);
        }
        catch (NotSupportedException wrong)
        {
            throw new IOException(wrong.Message, wrong);
        }
    }

    /// <summary>Decodes UTF-8, or UTF-16 with a byte order mark. Invalid UTF-8 throws with the position of the first bad byte.</summary>
    private static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.StartsWith<byte>([0xff, 0xfe])) return Encoding.Unicode.GetString(bytes[2..]);
        if (bytes.StartsWith<byte>([0xfe, 0xff])) return Encoding.BigEndianUnicode.GetString(bytes[2..]);
        var wrong = Utf8.IsValid(bytes) ? -1 : FirstWrong(bytes);
        if (wrong < 0) return Encoding.UTF8.GetString(bytes);
        var before = bytes[..wrong];
        var line = before.Count((byte)'\n') + 1;
        var column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        throw new NotUtf8Exception(line, column, bytes[wrong]);
    }

    private static int FirstWrong(ReadOnlySpan<byte> bytes)
    {
        for (var at = 0; at < bytes.Length;)
        {
            if (Rune.DecodeFromUtf8(bytes[at..], out _, out var length) != OperationStatus.Done) return at;
            at += length;
        }
        return -1;
    }
}

/// <summary>A file that is no UTF-8, mostly of an older code page.</summary>
/// <param name="line">Line of the first wrong byte.</param>
/// <param name="column">The wrong byte's column.</param>
/// <param name="wrong">The byte.</param>
public sealed class NotUtf8Exception(int line, int column, byte wrong) : IOException($"the byte {wrong:X2} at {line}:{column} is not UTF-8")
{
    /// <summary>Line of the first wrong byte.</summary>
    public int Line => line;

    /// <summary>The wrong byte's column.</summary>
    public int Column => column;
}
