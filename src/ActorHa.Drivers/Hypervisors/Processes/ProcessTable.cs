using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>The VM processes of this process namespace, read from <c>/proc</c> (proc(5)).</summary>
/// <param name="read">Reads a small file; null where it is not there.</param>
/// <param name="runtimeDirectory">Where the VMs that we execute ourselves have their pid files.</param>
/// <param name="backend">Who may claim a process; none: all count as strangers'.</param>
internal sealed class ProcessTable(Func<string, byte[]?> read, string runtimeDirectory, IReadOnlyList<IGuestInventory> backend)
    : IGuestRuntime
{
    private const int NoEntry = 2, NoProcess = 3, NoAccess = 13;

    /// <summary>The kernel keeps so many letters of a process's name.</summary>
    private const int NameLength = 15;

    private const ulong KernelThread = 0x00200000;
    private readonly ConcurrentDictionary<int, QemuProcess> _qemus = new();
    private volatile int _at;

    /// <summary>All QEMU processes as of the last scan, also those that are no VM of the cluster; the lowest pid first.</summary>
    public IEnumerable<ScannedGuest> Guests =>
        _qemus.Values.OrderBy(qemu => qemu.Pid)
            .Select(qemu => new ScannedGuest(qemu.Pid, qemu.Claimed, qemu.Named?.Vm.Value, qemu.Disks, qemu.MemoryMb));

    /// <summary>The process that is being looked at. Its arguments lie in its memory: where that is locked by a stuck thread, the look hangs.</summary>
    internal int At => _at;

    /// <summary>All VM processes now. Plain system calls: some hundred processes in 2 ms, since a start waits for it.</summary>
    /// <exception cref="IOException">The table could not be read (out of descriptors): nothing is known.</exception>
    public List<VmProcess> Scan() => Scan(_ => true);

    /// <summary>
    /// The same, without a word from processes that are known, or no VM by their program and name: these the kernel tells at once.
    /// </summary>
    /// <param name="isKnown">Whether a process is known already: it is left out.</param>
    /// <exception cref="IOException">The table could not be read (out of descriptors): nothing is known.</exception>
    public List<VmProcess> ScanLikely(Func<int, bool> isKnown) => Scan(pid => !isKnown(pid) && MayBeVm(pid));

    /// <inheritdoc/>
    public IGuestHandle? Open(VmProcess process)
    {
        if (PidFd.Open(process.Pid) is not { } fd) return null;
        // The number may have passed to another process since the scan; what the descriptor names cannot change any more.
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

    /// <summary>Whoever hides the program counts as a VM, and so does systemd-run, which is about to become one.</summary>
    private bool MayBeVm(int pid)
    {
        if (new FileInfo($"/proc/{pid}/exe").LinkTarget is not { } program) return true;
        var file = Path.GetFileName(program);
        if (file.Contains("qemu", StringComparison.Ordinal) || file.Contains("kvm", StringComparison.Ordinal)) return true;
        if (file.StartsWith("systemd-run", StringComparison.Ordinal)) return true;
        return read($"/proc/{pid}/comm") is { } name
            && Encoding.UTF8.GetString(name).StartsWith(Arguments.NameMark, StringComparison.Ordinal);
    }

    /// <summary>One process; null where it is gone or no VM.</summary>
    /// <exception cref="IOException">The table could not be read (out of descriptors): nothing is known.</exception>
    internal VmProcess? Look(int pid)
    {
        _at = pid;
        for (var tries = 0; read($"/proc/{pid}/cmdline") is { } arguments; tries++)
        {
            if (arguments.Length > 0) return Parse(pid, arguments);
            if (LookWithoutArguments(pid, out var isBeingExecuted) is { } vm) return HostProcesses.IsInContainer(pid) ? null : vm;
            if (!isBeingExecuted) break;
            if (tries == 1000) throw new IOException($"process {pid} is being executed and shows no arguments");
            // On the search's own thread, which nobody else waits on: an execution takes microseconds, and the kernel tells nobody of its end.
            Thread.Sleep(1);
        }

        _qemus.TryRemove(pid, out _);
        return null;
    }

    /// <summary>
    /// No arguments: a thread of the kernel, a process that has given up all and waits to be reaped, or one whose main
    /// thread is dead while another is stuck in the storage and may still write. The last is a VM for as long as a
    /// thread of it is left. Or it is executed at this moment: what it will be is known in an instant.
    /// </summary>
    private VmProcess? LookWithoutArguments(int pid, out bool isBeingExecuted)
    {
        isBeingExecuted = false;
        if (read($"/proc/{pid}/stat") is not { Length: > 0 } line) return null;
        var stat = Encoding.UTF8.GetString(line);
        // The name stands in brackets and may hold anything; behind it: state (3rd), flags (9th), threads (20th),
        // size of the memory (23rd), start of its code (26th; 1 where addresses are hidden from us), end of the environment
        // in it (51st; the last that an execution sets).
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

    /// <summary>Known by the name that its arguments gave it (<see cref="CommandLine.Build"/>), and by its pid file where the kernel cut that name.</summary>
    private VmProcess? ByName(int pid, string name)
    {
        if (Arguments.IsQemu(name) || name.StartsWith("qemu-system", StringComparison.Ordinal)) return ByPidFile(pid);
        if (!name.StartsWith(Arguments.NameMark, StringComparison.Ordinal) || name.Length == Arguments.NameMark.Length) return null;
        var vm = new VmProcess(new VmName(name[Arguments.NameMark.Length..]), null, pid, null, [])
        {
            NameIsCut = name.Length >= NameLength,
        };
        if (!vm.NameIsCut) return vm;
        foreach (var known in NamesLike(vm))
            if (read(Path.Combine(runtimeDirectory, known.Value, "pid")) is { } file && Encoding.UTF8.GetString(file).Trim() == $"{pid}")
                return vm with { Vm = known, NameIsCut = false };
        return vm;
    }

    /// <summary>QEMU under its own name: other hypervisors know it by a pid file.</summary>
    private VmProcess? ByPidFile(int pid)
    {
        foreach (var one in backend)
            if (one.OwnerOf(pid) is { } vm) return new VmProcess(vm, null, pid, null, []) { Driver = one.Driver };
        return null;
    }

    /// <summary>The VMs that have run in this boot and whose name begins so.</summary>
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

        var claimed = qemu.Claimed = qemu.Named is { } named ? Claim(named, qemu.Words) : null;
        _qemus[pid] = qemu;
        return claimed is { IsNobodys: false } ? claimed : null;
    }

    /// <summary>A process by its arguments, and by what the hypervisor that made it knows of it.</summary>
    internal VmProcess? Parse(int pid, IReadOnlyList<string> arguments) =>
        Arguments.Read(pid, arguments) is { } process && Claim(process, arguments) is { IsNobodys: false } claimed ? claimed : null;

    private VmProcess Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        foreach (var one in backend)
            if (one.Claim(process, arguments) is { } claimed)
                return one.IsOtherGuest(claimed) ? claimed with { IsNobodys = true } : claimed;
        return process;
    }

    /// <summary>Reads a file of <c>/proc</c>; null where it is not there.</summary>
    internal static byte[]? ReadFile(string path)
    {
        var fd = Native.Open(path, Native.OReadOnly | Native.OCloseOnExec, 0);
        // A process that cannot be looked at is not a process that is not there.
        if (fd < 0) return Marshal.GetLastPInvokeError() is NoEntry or NoProcess or NoAccess ? null : throw Failure(path);
        var buffer = ArrayPool<byte>.Shared.Rent(128 * 1024);
        try
        {
            // One read brings all: the kernel fills whatever buffer it is given.
            var length = (int)Native.Read(fd, buffer, buffer.Length);
            if (length < 0) return Marshal.GetLastPInvokeError() is NoProcess ? null : throw Failure(path);
            return buffer[..length];
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            _ = Native.Close(fd);
        }
    }

    private static IOException Failure(string path) => Failure(path, Marshal.GetLastPInvokeError());

    private static IOException Failure(string path, int error) => new($"{path}: {Marshal.GetPInvokeErrorMessage(error)}", error);

    /// <summary>
    /// Files and disks that the process holds open, among them images that its arguments do not name (backing files,
    /// snapshots). Names only: looking at a file itself would wait for its storage. What is no image is left out by the flush.
    /// </summary>
    internal static List<string> OpenFiles(int pid)
    {
        var files = new List<string>();
        try
        {
            foreach (var (fd, _) in Folder.List($"/proc/{pid}/fd") ?? [])
                if (new FileInfo($"/proc/{pid}/fd/{fd}").LinkTarget is ['/', ..] target) files.Add(target);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Gone meanwhile: the arguments must do.
        }

        return files;
    }
}
