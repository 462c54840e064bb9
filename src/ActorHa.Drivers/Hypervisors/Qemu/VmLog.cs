using System.Collections.Concurrent;
using System.Text;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Hooks;
using Microsoft.Win32.SafeHandles;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>Manages the size-limited log of QEMU's standard output and error, which has the reason for a failed start.</summary>
internal static class VmLog
{
    private const int MaxRead = 4096;
    private const int MaxLine = 200;

    /// <summary>Logs that are kept in memory, by the path that leads there.</summary>
    private static readonly ConcurrentDictionary<string, SafeFileHandle> InMemory = new();

    /// <summary>
    /// Begins a new log, and keeps only the previous one. If the disk is full, the new log is kept in memory: the start is then likely to
    /// fail, and its reason must not be lost.
    /// </summary>
    internal static void Begin(string log)
    {
        if (InMemory.TryRemove(log, out var old))
        {
            File.Delete(log);
            old.Dispose();
        }
        if (File.Exists(log)) File.Move(log, log + ".1", overwrite: true);
        if (IsWritable(log)) return;
        File.Delete(log);
        var memory = LinuxNative.MemoryFile("qemu.log", LinuxNative.MemoryCloseOnExec);
        if (memory.IsInvalid) return;
        InMemory[log] = memory;
        // A symbolic link needs no free blocks.
        File.CreateSymbolicLink(log, $"/proc/{Environment.ProcessId}/fd/{memory.DangerousGetHandle()}");
    }

    private static bool IsWritable(string log)
    {
        try
        {
            File.AppendAllText(log, "\n");
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Cuts a log that is too long; QEMU writes with O_APPEND and goes on at the beginning.</summary>
    internal static void Shorten(string log, long limit)
    {
        try
        {
            var file = new FileInfo(log);
            if (!file.Exists || file.Length <= limit) return;
            using var open = file.Open(FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            open.SetLength(0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Housekeeping; the next round tries again.
        }
    }

    /// <summary>The log's last three lines, each shortened, for the answer to a failed start.</summary>
    internal static string LastLines(string log)
    {
        try
        {
            using var file = new FileStream(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            var from = Math.Max(0, file.Length - MaxRead);
            file.Position = from;
            var bytes = new byte[MaxRead];
            var end = Encoding.UTF8.GetString(bytes, 0, file.ReadAtLeast(bytes, MaxRead, throwOnEndOfStream: false));
            var lines = end.Split('\n').Select(l => l.Trim()).Where(IsOfHypervisor).TakeLast(3);
            return string.Join(" | ", lines.Select(l => PlainText.Short(l, MaxLine)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private static bool IsOfHypervisor(string line) =>
        line.Length > 0 && !line.StartsWith(HookScript.ReasonPrefix, StringComparison.Ordinal);
}
