using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Lists a folder to import, sorted by name.</summary>
internal static class ImportFolder
{
    /// <exception cref="HoconException">The folder cannot be read.</exception>
    public static IReadOnlyList<string> Files(string folder, string pattern = "*") =>
        // Hidden files are skipped, such as the ._mail.xml that macOS leaves beside a copy.
        Read(folder, () => Directory.EnumerateFiles(folder, pattern).Where(f => !Path.GetFileName(f).StartsWith('.')));

    /// <exception cref="HoconException">The folder cannot be read.</exception>
    public static IReadOnlyList<string> Folders(string folder) => Read(folder, () => Directory.EnumerateDirectories(folder));

    private static string[] Read(string folder, Func<IEnumerable<string>> list)
    {
        try
        {
            // One entry over the limit is kept, so that ImportFileReader reports the excess.
            return [.. list().Take(ImportFileReader.MaxFiles + 1).Order(StringComparer.Ordinal)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw ImportError.Of(folder, $"no readable folder: {e.Message.TrimEnd('.')}", "a folder to import");
        }
    }
}
