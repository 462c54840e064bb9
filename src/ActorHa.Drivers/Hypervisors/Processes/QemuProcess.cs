using System.Text;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// A QEMU process's command line. It is parsed once for as long as it stays the same: a host may run hundreds, and each search meets all.
/// </summary>
internal sealed class QemuProcess
{
    private readonly byte[] _line;
    private readonly Lazy<DiskSet> _disks;
    private volatile VmProcess? _claimed;
    private volatile bool _isGuest;

    private QemuProcess(int pid, byte[] line)
    {
        (Pid, _line) = (pid, line);
        Words = Encoding.UTF8.GetString(line).TrimEnd('\0').Split('\0');
        Named = QemuProcessArguments.Read(pid, Words);
        MemoryMb = QemuArguments.HostMemoryMb(Words);
        _disks = new(ReadDisks);
    }

    internal int Pid { get; }

    /// <summary>The program and its arguments.</summary>
    internal IReadOnlyList<string> Words { get; }

    /// <summary>The VM according to the arguments; null if they have no name.</summary>
    internal VmProcess? Named { get; }

    /// <summary>The host memory that the process needs according to its arguments, in MiB; 0 if they do not say.</summary>
    internal long MemoryMb { get; }

    /// <summary>The process as its backend identified it in the last scan.</summary>
    internal VmProcess? Claimed
    {
        get => _claimed;
        set => _claimed = value;
    }

    /// <summary>Whether <see cref="ProcessOwnership"/> has found that the process can be a guest's.</summary>
    internal bool IsGuest
    {
        get => _isGuest;
        set => _isGuest = value;
    }

    /// <summary>The disks that its arguments let it write and do not declare shared.</summary>
    internal DiskSet Disks => _disks.Value;

    /// <summary>Parses a command line, unless it is that of <paramref name="known"/>. Null where it is not QEMU's.</summary>
    internal static QemuProcess? Read(int pid, byte[] line, QemuProcess? known)
    {
        if (known is not null && known._line.AsSpan().SequenceEqual(line)) return known;
        var isQemu = QemuProcessArguments.IsQemu(Encoding.UTF8.GetString(line, 0, Math.Max(0, Array.IndexOf(line, (byte)0))));
        if (!isQemu && line.AsSpan().IndexOf("-name"u8) < 0) return null;
        var process = new QemuProcess(pid, line);
        return isQemu || process.Named is not null ? process : null;
    }

    private DiskSet ReadDisks() => new(QemuDisks.Of(Words).Where(disk => !disk.MayShare).Select(disk => Located(disk.File)));

    /// <summary>A relative path starts in the process's working directory, unless <c>-daemonize</c> has changed that to the root.</summary>
    private string Located(string file)
    {
        if (file.StartsWith('/') || file.Contains(':', StringComparison.Ordinal)) return file;
        try
        {
            return new FileInfo($"/proc/{Pid}/cwd").LinkTarget is ['/', _, ..] folder ? Path.GetFullPath(file, folder) : file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return file;
        }
    }
}
