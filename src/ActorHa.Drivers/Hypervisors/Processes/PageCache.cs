using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Flushes what a dead process has left in this host's page cache. If the VM were released before that, the next host would read outdated
/// data from the shared storage.
/// </summary>
internal static class PageCache
{
    private const int NoEntry = 2, NoDevice = 6, NoDirectory = 20, Invalid = 22, ReadOnlyFileSystem = 30;

    /// <summary>DRBD's answer on a Secondary, which holds no writes: it cannot be demoted while anything has it open for writing.</summary>
    private const int WrongMediumType = 124;

    /// <summary>
    /// Flushes each file or disk; null when all are flushed, else what went wrong. Files that are gone need none; one that only cannot be
    /// reached is not gone.
    /// </summary>
    internal static string? Flush(IEnumerable<string> images)
    {
        foreach (var image in images)
        {
            if (image.StartsWith("/dev/", StringComparison.Ordinal) && !IsDisk(image)) continue;
            var fd = RootSquashFileAccess.Open(image, out var error);
            if (fd >= 0)
            {
                if (LinuxNative.Fsync(fd) != 0) error = Marshal.GetLastPInvokeError();
                _ = LinuxNative.Close(fd);
            }

            if (error is not (0 or NoEntry or NoDevice or NoDirectory or Invalid or ReadOnlyFileSystem or WrongMediumType))
                return $"{image} could not be flushed: {Marshal.GetPInvokeErrorMessage(error)}";
        }

        return null;
    }

    /// <summary>Drops a block device's clean pages. One that cannot be opened is left to the start, which then says why.</summary>
    internal static void Drop(string device)
    {
        var fd = RootSquashFileAccess.Open(device, out _);
        if (fd < 0) return;
        _ = LinuxNative.Advise(fd, offset: 0, length: 0, LinuxNative.DontNeed);
        _ = LinuxNative.Close(fd);
    }

    /// <summary>Whether a path under /dev is a block device. Others are not even opened: opening a watchdog arms it.</summary>
    internal static bool IsDisk(string path)
    {
        try
        {
            var real = new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? path;
            return Directory.Exists($"/sys/class/block/{Path.GetFileName(real)}");
        }
        catch (IOException)
        {
            return false;
        }
    }
}
