namespace ActorHa;

/// <summary>Replaces a file so that a reader sees its old or its new content, never a part. Linked into several projects.</summary>
internal static class AtomicFile
{
    /// <summary>Readable and writable by the owner alone.</summary>
    public const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Writes UTF-8 text to a temporary file and renames that.</summary>
    /// <param name="path">The file.</param>
    /// <param name="text">All of its content.</param>
    /// <param name="durable">
    /// Flush before the rename. After a power loss, some file systems otherwise have the new name without its content.
    /// </param>
    /// <param name="mode">The file's permissions, whatever the umask; null leaves them to the umask.</param>
    /// <param name="temporary">Where it is written first, on the same file system; by default beside it.</param>
    public static void Write(string path, string text, bool durable, UnixFileMode? mode = null, string? temporary = null)
    {
        temporary ??= path + ".new";
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (mode is not null && !OperatingSystem.IsWindows()) options.UnixCreateMode = mode;
        using (var file = new FileStream(temporary, options))
        {
            if (mode is not null && !OperatingSystem.IsWindows()) File.SetUnixFileMode(file.SafeFileHandle, mode.Value);
            file.Write(System.Text.Encoding.UTF8.GetBytes(text));
            file.Flush(durable);
        }

        File.Move(temporary, path, overwrite: true);
    }
}
