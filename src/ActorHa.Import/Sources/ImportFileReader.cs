namespace ActorHa.Import;

/// <summary>Reads the files of one import, and limits their number and total size.</summary>
internal sealed class ImportFileReader
{
    public const int MaxFiles = 10_000;

    /// <summary>The limit for all files together.</summary>
    public const long MaxBytes = 64 << 20;

    private int _files;
    private long _bytes;

    /// <exception cref="Hocon.HoconException">The file cannot be read, or exceeds a limit.</exception>
    public ImportFile Read(string path)
    {
        if (++_files > MaxFiles) throw ImportError.Of(path, $"more than {MaxFiles} files", "fewer at once");
        var file = ImportFile.Read(path);
        _bytes += file.Bytes.Length;
        if (_bytes > MaxBytes)
            throw ImportError.Of(path, $"more than {MaxBytes >> 20} MiB in all files", "fewer at once");
        return file;
    }
}
