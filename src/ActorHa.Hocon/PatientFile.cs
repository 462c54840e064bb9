namespace ActorHa.Hocon;

/// <summary>
/// Opens a user-supplied path with a timeout. Opening a named pipe without a writer would otherwise block for ever. Directories are
/// refused.
/// </summary>
public static class PatientFile
{
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Describes why a file could not be read, for messages.</summary>
    /// <param name="failure">Why it could not be read.</param>
    public static string WhyNot(Exception failure) => failure is FileNotFoundException or DirectoryNotFoundException
        ? "no file of that name"
        : $"no readable file: {failure.Message.TrimEnd('.')}";

    /// <summary>A file's content; null if it is longer than the limit.</summary>
    /// <exception cref="IOException">The file cannot be read, or does not open.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static byte[]? ReadAtMost(string path, int maxBytes)
    {
        using var file = OpenRead(path);
        using var bytes = new MemoryStream();
        var part = new byte[16 << 10];
        // A pipe or a device has no length, so the limit is checked while reading.
        for (int read; (read = file.Read(part)) > 0;)
        {
            bytes.Write(part, 0, read);
            if (bytes.Length > maxBytes) return null;
        }
        return bytes.ToArray();
    }

    private static FileStream OpenRead(string path)
    {
        if (Directory.Exists(path)) throw new IOException($"{path} is a folder");
        // A path with a length is a regular file, which opens at once.
        if (new FileInfo(path) is { Exists: true, LinkTarget: null, Length: > 0 }) return File.OpenRead(path);
        var opening = Task.Factory.StartNew(
            () => File.OpenRead(path), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (Task.WaitAny([opening], OpenTimeout) == 0) return opening.GetAwaiter().GetResult();
        _ = opening.ContinueWith(
            late => late.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        throw new IOException($"{path} does not open: it is a pipe into which nobody writes, or lies on storage that does not answer");
    }
}
