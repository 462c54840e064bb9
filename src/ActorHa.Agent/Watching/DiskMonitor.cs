using ActorHa.Agent.Os;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>A folder that a member cannot do without.</summary>
/// <param name="Path">The folder's path.</param>
/// <param name="Use">Describes the folder's content in alarms.</param>
/// <param name="IsOwn">The agent itself writes there.</param>
public sealed record MonitoredFolder(string Path, string Use, bool IsOwn);

/// <summary>
/// Checks that the folders which a member needs are writable and have free space. It warns early, because etcd exits when its disk is
/// full, and its vote is then missing.
/// </summary>
/// <param name="member">This member.</param>
/// <param name="folders">The folders to check.</param>
/// <param name="look">Returns a folder's file system, or null if that is unknown. By default it asks the kernel.</param>
public sealed class DiskMonitor(MemberName member, IReadOnlyList<MonitoredFolder> folders, Func<string, FileSystem?>? look = null)
{
    private const long MiB = 1 << 20;
    private const long MinReserve = 200 * MiB;
    private const long MaxReserve = 1024 * MiB;
    private const int MinFreeInodes = 1000;

    /// <summary>The test file is written once in so many checks, because each write wears the disk, which may be an SD card.</summary>
    public const int LooksPerTestWrite = 30;

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(10);

    private readonly Func<string, FileSystem?> _look = look ?? FileSystem.Of;
    private readonly Dictionary<string, string> _refusals = [];
    private long _looks;

    /// <summary>The member is the witness's container, which has no systemd and cannot mount.</summary>
    public bool IsInContainer { get; init; }

    /// <summary>The alarms of the last check.</summary>
    public IReadOnlyList<AlarmDto> Alarms { get; private set; } = [];

    /// <summary>Checks periodically until cancelled, on a dedicated thread because a file system may hang.</summary>
    public Task RunAsync(CancellationToken cancel)
    {
        Task OnItsOwn() => Task.Factory.StartNew(Look, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return PeriodicLoop.RunAsync(Every, TimeProvider.System, OnItsOwn, cancel);
    }

    /// <summary>Checks all folders once.</summary>
    public void Look()
    {
        var seen = folders.Select(f => (Folder: f, Disk: TryLook(f.Path))).ToList();
        var isTestDue = _looks++ % LooksPerTestWrite == 0;
        if (isTestDue || Alarms.Count > 0) TestWrites();
        var disks = seen.Where(s => s.Disk is not null).GroupBy(s => s.Disk!.Mount);
        Alarms = [.. disks.Select(d => Judge(d.First().Disk!, [.. d.Select(s => s.Folder)])).OfType<AlarmDto>()];
    }

    /// <summary>The free space that a file system needs: a tenth of its size, within bounds. etcd allocates 64 MiB at a time.</summary>
    public static long Needed(long total) => Math.Min(Math.Clamp(total / 10, MinReserve, MaxReserve), total / 4);

    private FileSystem? TryLook(string folder)
    {
        try
        {
            return _look(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private AlarmDto? Judge(FileSystem disk, IReadOnlyList<MonitoredFolder> on)
    {
        var subject = $"{disk.Mount} of {member}";
        var what = $"{subject} ({string.Join(", ", on.Select(f => f.Use).Distinct())})";
        if (disk.ReadOnly) return AlarmKind.DiskReadOnly.Raise($"{what} is read-only: {MakeWritable(disk)}", subject);
        if (disk.Free < Needed(disk.Total))
            return AlarmKind.DiskFull.Raise($"{what} has {disk.Free / MiB} of {disk.Total / MiB} MiB left: {MakeRoom(disk)}", subject);
        if (disk.Files > 0 && disk.FreeFiles < MinFreeInodes)
            return AlarmKind.DiskFull.Raise(
                $"{what} has room for {disk.FreeFiles} more files: du --inodes -x {disk.Mount} | sort -n | tail", subject);
        var refusal = on.Select(f => _refusals.GetValueOrDefault(f.Path)).FirstOrDefault(why => why is not null);
        return refusal is null ? null : AlarmKind.DiskReadOnly.Raise($"{what} cannot be written: {refusal}", subject);
    }

    private string MakeWritable(FileSystem disk) =>
        IsInContainer ? "check that disk on the container's machine" : $"journalctl -k says why; mount -o remount,rw {disk.Mount}";

    private string MakeRoom(FileSystem disk)
    {
        if (disk.Kind == "tmpfs") return $"du -axm {disk.Mount} | sort -n | tail shows what uses the space";
        return IsInContainer ? "make room on the container's machine" : "journalctl --vacuum-size=100M and apt-get clean make room";
    }

    /// <summary>
    /// Writes a test file, because a failing disk or a quota shows only then: ext4 may refuse writes and still report "rw".
    /// </summary>
    private void TestWrites()
    {
        _refusals.Clear();
        foreach (var folder in folders.Where(f => f.IsOwn && Directory.Exists(f.Path)))
            if (WhyNotWritten(folder.Path) is { } why) _refusals[folder.Path] = why;
    }

    private static string? WhyNotWritten(string folder)
    {
        var trial = Path.Combine(folder, ".written");
        try
        {
            File.WriteAllText(trial, "x");
            File.Delete(trial);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
