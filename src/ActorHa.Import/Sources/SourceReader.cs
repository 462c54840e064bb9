namespace ActorHa.Import;

/// <summary>Reads the files of one import, and no more than could ever become one configuration.</summary>
internal sealed class SourceReader
{
    /// <summary>How many.</summary>
    public const int MostFiles = 10_000;

    /// <summary>Their length together.</summary>
    public const long MostCharacters = 64 << 20;

    private int files;
    private long characters;

    /// <summary>One more file.</summary>
    /// <exception cref="Hocon.HoconException">It cannot be read, or is one too many.</exception>
    public SourceFile Read(string path)
    {
        if (++files > MostFiles) throw Refusal.Of(path, $"more than {MostFiles} files", "fewer at once");
        var file = SourceFile.Read(path);
        characters += file.Text.Length;
        if (characters > MostCharacters)
            throw Refusal.Of(path, $"more than {MostCharacters >> 20} million characters in all files", "fewer at once");
        return file;
    }
}
