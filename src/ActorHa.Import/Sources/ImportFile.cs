using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>A file to import.</summary>
/// <param name="Name">The file's path as it was given.</param>
/// <param name="Bytes">The file's content.</param>
internal sealed record ImportFile(string Name, byte[] Bytes)
{
    /// <summary>The size limit of a file. It allows for a thousand VM definitions of a few kilobytes each.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>The position for findings about the whole file.</summary>
    public Origin Start => new(Name, 1, 1);

    /// <summary>Reads a file or a pipe.</summary>
    /// <exception cref="HoconException">The file cannot be read, or is too long.</exception>
    public static ImportFile Read(string path)
    {
        try
        {
            var bytes = PatientFile.ReadAtMost(path, MaxBytes);
            return new(path, bytes ?? throw ImportError.Of(path, $"a file of more than {MaxBytes >> 20} MiB", "a smaller one"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw Unreadable(path, e);
        }
    }

    /// <summary>The content as text, with Unix line ends. XML is parsed from its bytes, because it names its own encoding.</summary>
    /// <exception cref="HoconException">The file is no text.</exception>
    public string ReadText()
    {
        try
        {
            return TextFile.Decode(Bytes).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        }
        catch (IOException e)
        {
            throw Unreadable(Name, e);
        }
    }

    private static HoconException Unreadable(string path, Exception e) => ImportError.Of(path, PatientFile.WhyNot(e), "a file to import");
}
