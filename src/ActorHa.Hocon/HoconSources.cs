namespace ActorHa.Hocon;

/// <summary>Gives the parser access to files and environment variables.</summary>
/// <param name="ReadFile">
/// Text of a file by its path. Throws <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
/// </param>
/// <param name="Variable">Value of an environment variable, or null.</param>
/// <param name="Includes">Whether <c>include</c> is allowed at all.</param>
public sealed record HoconSources(Func<string, string> ReadFile, Func<string, string?> Variable, bool Includes)
{
    /// <summary>The file system and this process's environment.</summary>
    public static readonly HoconSources System = new(ReadText, Environment.GetEnvironmentVariable, true);

    /// <summary>
    /// Nothing: the text means the same on every member. For texts that come out of the journal or over the API.
    /// </summary>
    public static readonly HoconSources None = new(_ => throw new IOException("no files here"), _ => null, false);

    private static string ReadText(string path)
    {
        try
        {
            var bytes = PatientFile.ReadAtMost(path, 4 * HoconLimits.Characters);
            var text = TextFile.Decode(bytes ?? throw new IOException($"more than {HoconLimits.Characters} characters"));
            // A file with only CR line ends would be one line, and a leading comment would hide all of it.
            return text.Contains('\n') ? text : text.Replace('\r', '\n');
        }
        catch (Exception wrong) when (wrong is ArgumentException or NotSupportedException) // a path with a NUL in it
        {
            throw new IOException(wrong.Message, wrong);
        }
    }
}
