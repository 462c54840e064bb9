namespace ActorHa.Import;

/// <summary>Reads the files of one import, and limits their number and total size.</summary>
internal sealed class SourceReader
{
    public const int MostFiles = 10_000;

    /// <summary>The limit for all files together.</summary>
    public const long MostCharacters = 64 << 20;

    private int _files;
    private long _characters;

    /// <exception cref="Hocon.HoconException">The file cannot be read, or exceeds a limit.</exception>
    public SourceFile Read(string path)
    {
        if (++_files > MostFiles) throw Refusal.Of(path, $"more than {MostFiles} files", "fewer at once");
        var file = SourceFile.Read(path);
        _characters += file.Text.Length;
        if (_characters > MostCharacters)
            throw Refusal.Of(path, $"more than {MostCharacters >> 20} million characters in all files", "fewer at once");
        return file;
    }
}
