using System.Diagnostics;

namespace ActorHa.ProxmoxStandIn;

/// <summary>An exclusive lock on a file (pve-common, <c>lock_file</c>).</summary>
internal static class FileLock
{
    /// <param name="file">The file.</param>
    /// <param name="seconds">How long to wait for another holder.</param>
    /// <param name="name">Its path on a real host, for the error.</param>
    internal static IDisposable Take(string file, int seconds, string? name = null)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        for (var began = Stopwatch.GetTimestamp(); ; Thread.Sleep(50))
        {
            try
            {
                return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (Stopwatch.GetElapsedTime(began).TotalSeconds < seconds)
            {
                // Another is at work on it.
            }
            catch (IOException)
            {
                throw new PveException($"can't lock file '{name ?? file}' - got timeout");
            }
        }
    }
}
