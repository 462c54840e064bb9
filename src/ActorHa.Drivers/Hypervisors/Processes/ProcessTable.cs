using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>The VM processes of this process namespace, read from <c>/proc</c> (proc(5)).</summary>
/// <param name="read">Reads a small file; null where it is not there.</param>
/// <param name="runtimeDirectory">Where the VMs that we execute ourselves have their pid files.</param>
/// <param name="backends">The backends that may claim a process. An unclaimed process belongs to no driver.</param>
/// <param name="ownership">Tells guests from other users' processes; null = every QEMU is the VM that it names.</param>
internal sealed class ProcessTable(
    Func<string, byte[]?> read, string runtimeDirectory, IReadOnlyList<IGuestInventory> backends, ProcessOwnership? ownership = null)
    : IGuestRuntime
{
    private const int NoEntry = 2, NoProcess = 3, NoAccess = 13;

    /// <summary>The kernel truncates a process's name to this length.</summary>
    private const int NameLength = 15;

    private const ulong KernelThread = 0x00200000;
    private readonly ConcurrentDictionary<int, QemuProcess> _qemus = new();
    private volatile int _at;

    /// <summary>All QEMU processes as of the last scan, also those that are no VM of the cluster; the lowest pid first.</summary>
    public IEnumerable<ScannedGuest> Guests =>
        _qemus.Values.OrderBy(qemu => qemu.Pid)
            .Select(qemu => new ScannedGuest(qemu.Pid, qemu.Claimed, qemu.Named?.Vm.Value, qemu.Disks, qemu.MemoryMb));

    /// <summary>
    /// The pid that the scan is reading, for error messages. The read hangs if a stuck thread has locked that process's memory.
    /// </summary>
    internal int CurrentPid => _at;

    /// <summary>Finds all VM processes. A start waits for this, so it uses plain system calls: some hundred processes take 2 ms.</summary>
    /// <exception cref="IOException">The table could not be read (out of descriptors): nothing is known.</exception>
    public List<VmProcess> Scan() => Scan(_ => true);

    /// <summary>
    /// Scans without reading the arguments of known processes, or of those whose program and name show that they are no VM. Reading the
    /// program and the name never blocks.
    /// </summary>
    /// <param name="isKnown">Whether a process is known already: it is left out.</param>
    /// <exception cref="IOException">The table could not be read (out of descriptors): nothing is known.</exception>
    public List<VmProcess> ScanLikely(Func<int, bool> isKnown) => Scan(pid => !isKnown(pid) && MayBeVm(pid));

    /// <inheritdoc/>
    public IGuestHandle? Open(VmProcess process)
    {
        if (PidFd.Open(process.Pid) is not { } fd) return null;
        // Check again, because the pid may have been reused since the scan. From now on the descriptor identifies the process.
        if (Look(process.Pid) is { } again && (again.Is(process.Vm) || process.Is(again.Vm))) return new ProcessHandle(fd, isChild: false);
        fd.Dispose();
        return null;
    }

    private List<VmProcess> Scan(Func<int, bool> isAsked)
    {
        var found = new List<VmProcess>();
        var gone = _qemus.Keys.ToHashSet();
        foreach (var pid in HostProcesses.List())
        {
            gone.Remove(pid);
            if (isAsked(pid) && Look(pid) is { } vm) found.Add(vm);
        }

        foreach (var pid in gone) _qemus.TryRemove(pid, out _);
        return found;
    }

    /// <summary>
    /// Whether a process may be a VM. That includes one whose program is hidden, and systemd-run, which is about to become one.
    /// </summary>
    private bool MayBeVm(int pid)
    {
        if (new FileInfo($"/proc/{pid}/exe").LinkTarget is not { } program) return true;
        var file = Path.GetFileName(program);
        if (file.Contains("qemu", StringComparison.Ordinal) || file.Contains("kvm", StringComparison.Ordinal)) return true;
        if (file.StartsWith("systemd-run", StringComparison.Ordinal)) return true;
        return read($"/proc/{pid}/comm") is { } name
            && Encoding.UTF8.GetString(name).StartsWith(QemuProcessArguments.NameMark, StringComparison.Ordinal);
    }

    /// <summary>Reads one process; null where it is gone or no VM.</summary>
    /// <exception cref="IOException">The table could not be read (out of descriptors): nothing is known.</exception>
    internal VmProcess? Look(int pid)
    {
        _at = pid;
        for (var tries = 0; read($"/proc/{pid}/cmdline") is { } arguments; tries++)
        {
            if (arguments.Length > 0) return Parse(pid, arguments);
            if (LookWithoutArguments(pid, out var isBeingExecuted) is { } vm) return IsOthers(vm) ? null : vm;
            if (!isBeingExecuted) break;
            if (tries == 1000) throw new IOException($"process {pid} is being executed and shows no arguments");
            // An exec takes microseconds, and the kernel has no event for its end. Sleeping is fine on the scan's own thread.
            Thread.Sleep(1);
        }

        _qemus.TryRemove(pid, out _);
        return null;
    }

    private bool IsOthers(VmProcess process) => HostProcesses.IsInContainer(process.Pid) || ownership?.IsRunByHypervisor(process) == false;

    /// <summary>
    /// Examines a process that shows no arguments. There are four cases:
    /// 1. A kernel thread is no VM.
    /// 2. A zombie that only waits to be reaped is no VM.
    /// 3. If the main thread is dead, another may be stuck in storage and still write. The VM exists while any thread is left.
    /// 4. A process in the middle of an exec will show its arguments in a moment.
    /// </summary>
    private VmProcess? LookWithoutArguments(int pid, out bool isBeingExecuted)
    {
        isBeingExecuted = false;
        if (read($"/proc/{pid}/stat") is not { Length: > 0 } line) return null;
        var stat = Encoding.UTF8.GetString(line);
        // The name is in parentheses and may contain anything. The fields used after it are: state (3rd), flags (9th), threads (20th),
        // memory size (23rd), start of the code (26th; 1 if addresses are hidden), and end of the environment (51st; an exec sets it last).
        var end = stat.LastIndexOf(')');
        var fields = stat[(end + 2)..].Split(' ');
        if ((ulong.Parse(fields[6]) & KernelThread) != 0) return null;
        if (fields[0] is "Z" or "X" && int.Parse(fields[17]) <= 1) return null;
        isBeingExecuted = fields[20] != "0" && fields[23] != "1" && fields[48] == "0";
        try
        {
            // Each thread shows the same arguments, until it has let go of the process's memory.
            foreach (var thread in Directory.EnumerateDirectories($"/proc/{pid}/task"))
                if (read($"{thread}/cmdline") is { Length: > 0 } arguments) return Parse(pid, arguments);
        }
        catch (Exception e) when (e is DirectoryNotFoundException or FileNotFoundException)
        {
            return null;
        }

        return ByName(pid, stat[(stat.IndexOf('(') + 1)..end]);
    }

    /// <summary>
    /// Recognises a VM by its process name (see <see cref="CommandLine.Build"/>), and by its pid file if that name is truncated.
    /// </summary>
    private VmProcess? ByName(int pid, string name)
    {
        if (QemuProcessArguments.IsQemu(name) || name.StartsWith("qemu-system", StringComparison.Ordinal)) return ByPidFile(pid);
        if (!name.StartsWith(QemuProcessArguments.NameMark, StringComparison.Ordinal)
            || name.Length == QemuProcessArguments.NameMark.Length) return null;
        var vm = new VmProcess(new VmName(name[QemuProcessArguments.NameMark.Length..]), null, pid, null, [])
        {
            IsNameTruncated = name.Length >= NameLength,
        };
        if (!vm.IsNameTruncated) return vm;
        foreach (var known in NamesLike(vm))
            if (read(Path.Combine(runtimeDirectory, known.Value, "pid")) is { } file && Encoding.UTF8.GetString(file).Trim() == $"{pid}")
                return vm with { Vm = known, IsNameTruncated = false };
        return vm;
    }

    /// <summary>Recognises a QEMU that has kept its default process name by its hypervisor's pid file.</summary>
    private VmProcess? ByPidFile(int pid)
    {
        foreach (var one in backends)
            if (one.OwnerOf(pid) is { } vm) return new VmProcess(vm, null, pid, null, []) { Driver = one.Driver };
        return null;
    }

    /// <summary>The VMs that have run in this boot and match a process's truncated name.</summary>
    internal IEnumerable<VmName> NamesLike(VmProcess process) => Directory.Exists(runtimeDirectory)
        ? Directory.EnumerateDirectories(runtimeDirectory).Select(d => new VmName(Path.GetFileName(d))).Where(process.Is)
        : [];

    private VmProcess? Parse(int pid, byte[] arguments)
    {
        var known = _qemus.GetValueOrDefault(pid);
        if (QemuProcess.Read(pid, arguments, known) is not { } qemu || (qemu != known && HostProcesses.IsInContainer(pid)))
        {
            _qemus.TryRemove(pid, out _);
            return null;
        }

        var claimed = qemu.Claimed = qemu.Named is { } named ? Claim(qemu, named) : null;
        _qemus[pid] = qemu;
        return claimed is { IsUnmanaged: false } ? claimed : null;
    }

    /// <summary>A process by its arguments, and by what the hypervisor that made it knows of it.</summary>
    internal VmProcess? Parse(int pid, IReadOnlyList<string> arguments) =>
        QemuProcessArguments.Read(pid, arguments) is { } process
            && Claim(process, arguments) is { IsUnmanaged: false } claimed ? claimed : null;

    /// <summary>No backend sees another user's process, because a backend remembers the names and numbers that it claims.</summary>
    private VmProcess Claim(QemuProcess qemu, VmProcess named) =>
        ownership?.IsGuest(qemu, named) == false ? named with { IsUnmanaged = true } : Claim(named, qemu.Words);

    private VmProcess Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        foreach (var one in backends)
            if (one.Claim(process, arguments) is { } claimed)
                return one.IsOtherGuest(claimed) ? claimed with { IsUnmanaged = true } : claimed;
        return process;
    }

    /// <summary>The fields of <c>/proc/PID/stat</c> after the process's name: state, parent, group, session and so on.</summary>
    internal static string[]? Stat(int pid)
    {
        if (ReadFile($"/proc/{pid}/stat") is not { Length: > 0 } line) return null;
        var stat = Encoding.UTF8.GetString(line);
        return stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
    }

    /// <summary>Reads a file of <c>/proc</c>; null where it is not there.</summary>
    internal static byte[]? ReadFile(string path)
    {
        var fd = LinuxNative.Open(path, LinuxNative.OReadOnly | LinuxNative.OCloseOnExec, 0);
        // Any other error must throw: a process that cannot be read may still exist.
        if (fd < 0) return Marshal.GetLastPInvokeError() is NoEntry or NoProcess or NoAccess ? null : throw Failure(path);
        var buffer = ArrayPool<byte>.Shared.Rent(128 * 1024);
        try
        {
            // One read brings all: the kernel fills whatever buffer it is given.
            var length = (int)LinuxNative.Read(fd, buffer, buffer.Length);
            if (length < 0) return Marshal.GetLastPInvokeError() is NoProcess ? null : throw Failure(path);
            return buffer[..length];
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            _ = LinuxNative.Close(fd);
        }
    }

    private static IOException Failure(string path) => Failure(path, Marshal.GetLastPInvokeError());

    private static IOException Failure(string path, int error) => new($"{path}: {Marshal.GetPInvokeErrorMessage(error)}", error);

    /// <summary>
    /// Files and disks that the process holds open, among them images that its arguments do not name (backing files,
    /// snapshots). Names only: looking at a file itself would wait for its storage. What is no image is left out by the flush.
    /// </summary>
    /// <exception cref="IOException">The process exists, and its files could not be listed (out of descriptors).</exception>
    internal static List<string> OpenFiles(int pid) => OpenFilesOf($"/proc/{pid}");

    /// <summary>The same, by the process's directory.</summary>
    internal static List<string> OpenFilesOf(string process)
    {
        var descriptors = NativeDirectory.List($"{process}/fd");
        if (descriptors is null && Directory.Exists(process)) throw new IOException($"{process}/fd cannot be listed");

        // If the process has exited meanwhile, the images in its arguments are still flushed.
        var files = new List<string>();
        foreach (var (fd, _) in descriptors ?? [])
            if (new FileInfo($"{process}/fd/{fd}").LinkTarget is ['/', ..] target) files.Add(target);
        return files;
    }
}
