using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>A file to import, decoded and with Unix line ends.</summary>
/// <param name="Name">The file's path as it was given.</param>
/// <param name="Text">The file's content.</param>
internal sealed record ImportFile(string Name, string Text)
{
    /// <summary>The size limit of a file. It allows for a thousand VM definitions of a few kilobytes each.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>The position for findings about the whole file.</summary>
    public Origin Start => new(Name, 1, 1);

    /// <summary>Reads a file or a pipe.</summary>
    /// <exception cref="HoconException">The file cannot be read, is too long, or is no text.</exception>
    public static ImportFile Read(string path)
    {
        try
        {
            using var file = PatientFile.OpenRead(path);
            using var bytes = new MemoryStream();
            var part = new byte[16 << 10];
            // A pipe has no length, so the limit is checked while reading.
            for (int read; (read = file.Read(part)) > 0;)
            {
                bytes.Write(part, 0, read);
                if (bytes.Length > MaxBytes) throw ImportError.Of(path, $"a file of more than {MaxBytes >> 20} MiB", "a smaller one");
            }
            return Of(path, bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw ImportError.Of(path, PatientFile.WhyNot(e), "a file to import");
        }
    }

    /// <summary>Decodes a file's bytes.</summary>
    public static ImportFile Of(string name, ReadOnlySpan<byte> bytes)
    {
        var text = ImportTextDecoder.Decode(name, bytes);
        return new(name, text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n'));
    }
}
