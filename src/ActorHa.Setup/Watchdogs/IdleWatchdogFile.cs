using ActorHa.Core;

namespace ActorHa.Setup.Watchdogs;

/// <summary>
/// Names the watchdog that an agent has released in this boot, but could not stop. The next agent finds it here if the journal cannot be
/// read, or no longer names it. The file permits nothing: only the device's own timeout shows that it is still idle.
/// </summary>
public sealed class IdleWatchdogFile(string runtimeDirectory)
{
    private readonly string _path = Path.Combine(runtimeDirectory, "idle-watchdog");

    /// <summary>The device; null if there is none.</summary>
    public WatchdogConfig? Read()
    {
        try
        {
            if (!File.Exists(_path)) return null;
            return new(File.ReadAllText(_path), WatchdogTiming.MaxTimeout, ForceSoftdog: false, NeedsNowayout: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Records the device.</summary>
    public void Write(string device)
    {
        try
        {
            File.WriteAllText(_path, device);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The feeding must go on. The next agent then finds the device through the journal.
        }
    }
}
