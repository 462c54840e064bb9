using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>What lies in a folder, in the order of the names.</summary>
internal static class SourceFolder
{
    /// <exception cref="HoconException">It cannot be read.</exception>
    public static IReadOnlyList<string> Files(string folder, string pattern = "*") =>
        // What other systems leave beside a file that they have copied is none: ._mail.xml.
        Read(folder, () => Directory.EnumerateFiles(folder, pattern).Where(f => !Path.GetFileName(f).StartsWith('.')));

    /// <exception cref="HoconException">It cannot be read.</exception>
    public static IReadOnlyList<string> Folders(string folder) => Read(folder, () => Directory.EnumerateDirectories(folder));

    private static string[] Read(string folder, Func<IEnumerable<string>> list)
    {
        try
        {
            // One more than may be read: the reader says what is wrong then.
            return [.. list().Take(SourceReader.MostFiles + 1).Order(StringComparer.Ordinal)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Refusal.Of(folder, $"no readable folder: {e.Message.TrimEnd('.')}", "a folder to import");
        }
    }
}
