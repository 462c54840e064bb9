namespace ActorHa.Agent.Os;

/// <summary>Reads the kernel's small files.</summary>
internal static class SysFile
{
    /// <summary>A file's trimmed text; empty if it is missing, or if the kernel has no value for it.</summary>
    public static string Read(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllText(path).Trim() : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
