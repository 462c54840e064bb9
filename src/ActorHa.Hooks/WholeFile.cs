namespace ActorHa.Hooks;

/// <summary>Files that others read at any moment: whole or not at all.</summary>
internal static class WholeFile
{
    internal const UnixFileMode Program =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    internal const UnixFileMode Private = AtomicFile.Private;

    /// <summary>Writes one.</summary>
    /// <param name="path">The file.</param>
    /// <param name="text">All of it.</param>
    /// <param name="mode">Who may do what with it.</param>
    /// <param name="beside">Where it grows, on the same file system: a folder whose files nobody takes for finished ones.</param>
    internal static void Write(string path, string text, UnixFileMode mode, string beside) =>
        AtomicFile.Write(path, text, durable: true, mode, Path.Combine(beside, ".actorha.new"));

    /// <summary>Its text; null where there is none.</summary>
    internal static string? Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
