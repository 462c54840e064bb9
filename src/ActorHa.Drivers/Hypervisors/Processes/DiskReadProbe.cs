using System.Runtime.InteropServices;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>Finds out whether this host can reach a VM's disks, by reading their first block from the storage itself.</summary>
internal static class DiskReadProbe
{
    private const int Block = 4096;

    // EIO, ENXIO, ENODEV, ENOLINK, ENOTCONN, ETIMEDOUT, EHOSTDOWN, EHOSTUNREACH, ESTALE, EREMOTEIO, EBADE (a reservation conflict)
    private static readonly int[] Lost = [5, 6, 19, 67, 107, 110, 112, 113, 116, 121, 52];

    /// <summary>
    /// Reads each disk. One that is no path, or whose path is gone, proves no loss: its images could not be flushed through that path.
    /// </summary>
    /// <param name="disks">Lists them, which may hang too.</param>
    internal static ProbeAnswer Read(Func<IEnumerable<string>> disks)
    {
        List<ProbeAnswer> answers;
        try
        {
            answers = [.. disks().Select(Read)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new(ProbeOutcome.Unknown, e.Message);
        }

        if (answers.Count == 0) return new(ProbeOutcome.Unknown, "it has no disks of its own");
        return answers.Find(a => a.Outcome == ProbeOutcome.Fails) ?? answers.Find(a => a.Outcome == ProbeOutcome.Unknown) ?? ProbeAnswer.Ok;
    }

    private static ProbeAnswer Read(string disk)
    {
        var isReadable = disk.StartsWith('/') && (!disk.StartsWith("/dev/", StringComparison.Ordinal) || PageCache.IsDisk(disk));
        if (!isReadable) return new(ProbeOutcome.Unknown, $"{disk} is no file or block device on this host");
        var fd = RootSquashFileAccess.Open(disk, out var error, staysDirect: true);
        if (fd >= 0)
        {
            error = ReadBlock(fd);
            _ = LinuxNative.Close(fd);
        }

        if (error == 0) return ProbeAnswer.Ok;
        return new(Lost.Contains(error) ? ProbeOutcome.Fails : ProbeOutcome.Unknown, $"{disk}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    private static unsafe int ReadBlock(int fd)
    {
        var buffer = NativeMemory.AlignedAlloc(Block, Block);
        try
        {
            return Read(fd, buffer, Block) < 0 ? Marshal.GetLastPInvokeError() : 0;
        }
        finally
        {
            NativeMemory.AlignedFree(buffer);
        }
    }

    [DllImport("libc", EntryPoint = "read", SetLastError = true)]
    private static extern unsafe nint Read(int fd, void* buffer, nint count);
}
