namespace ActorHa.Hooks;

/// <summary>Reads and atomically replaces the files that a hypervisor or its hook may read at any time.</summary>
internal static class HookFileAccess
{
    internal const UnixFileMode Program =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    internal const UnixFileMode Private = AtomicFile.Private;

    /// <summary>Replaces a file atomically.</summary>
    /// <param name="path">The file.</param>
    /// <param name="text">The file's content.</param>
    /// <param name="mode">The file's permissions.</param>
    /// <param name="beside">A folder on the same file system in which the temporary file is not mistaken for a finished one.</param>
    internal static void Write(string path, string text, UnixFileMode mode, string beside) =>
        AtomicFile.Write(path, text, durable: true, mode, Path.Combine(beside, ".actorha.new"));

    /// <summary>A file's text; null if the file does not exist.</summary>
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
