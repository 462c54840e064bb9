using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Decides for all drivers whether a process can be a guest's. Any user can give a process a guest's name and arguments, so those count
/// only if root, the agent or a hypervisor runs it, or if it has one of that guest's disks open for writing.
/// </summary>
/// <param name="read">Reads a small file; null if it is not there.</param>
/// <param name="runtimeDirectory">Where the VMs that the agent executes itself have their pid files.</param>
/// <param name="backends">The hypervisors, and the managed VMs.</param>
internal sealed class ProcessOwnership(Func<string, byte[]?> read, string runtimeDirectory, HostBackends backends)
{
    /// <summary>How long a scan waits for a comparison of disks. A later result counts from the next scan on.</summary>
    private static readonly TimeSpan ComparisonTimeout = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<VmName, Task> _comparisons = new();

    /// <summary>Whether a QEMU can be the guest that it names. A yes lasts, because a guest may change to other disks.</summary>
    internal bool IsGuest(QemuProcess qemu, VmProcess named)
    {
        if (!qemu.IsGuest && IsRunByHypervisor(named)) qemu.IsGuest = true;
        if (!qemu.IsGuest) CompareDisks(qemu, named.Vm);
        return qemu.IsGuest;
    }

    /// <summary>Whether root, the agent or a hypervisor runs a process. One that has no account any more is about to vanish.</summary>
    internal bool IsRunByHypervisor(VmProcess process)
    {
        if (AccountOf(process.Pid) is not { } account) return true;
        if (account == 0 || account == LinuxNative.EffectiveUser()) return true;
        if (backends.All.Any(backend => backend.Account == account)) return true;

        // A definition can give its guest an account of its own, with a seclabel or -run-with.
        return HasPidFile(process) || backends.All.Any(backend => backend.OwnerOf(process.Pid) is not null);
    }

    /// <summary>The real user ID. The effective one is root's for any user who starts a setuid program.</summary>
    private uint? AccountOf(int pid) =>
        FieldOf($"/proc/{pid}/status", "Uid:") is { } account ? uint.Parse(account, CultureInfo.InvariantCulture) : null;

    private bool HasPidFile(VmProcess process) => VmStarter.IsValidVmName(process.Vm)
        && read(Path.Combine(runtimeDirectory, process.Vm.Value, "pid")) is { } file
        && Encoding.UTF8.GetString(file).Trim() == $"{process.Pid}";

    /// <summary>The storage may hang, so a comparison has a thread of its own, and each VM has one at a time.</summary>
    private void CompareDisks(QemuProcess qemu, VmName vm)
    {
        if (backends.Managed.GetValueOrDefault(vm) is not { } definition || backends.Of(definition.Driver) is not { } backend) return;
        if (_comparisons.GetValueOrDefault(vm) is { IsCompleted: false }) return;

        var config = new VmConfig(0, 0, false, [], 0, default, default, definition.Driver, definition.Text);
        var comparison = _comparisons[vm] = Task.Factory.StartNew(
            Compare, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Task.WaitAny([comparison], ComparisonTimeout);

        void Compare()
        {
            try
            {
                if (WritesTo(qemu.Pid, backend.DiskPaths(vm, config))) qemu.IsGuest = true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The next scan compares again. Until then the process is an unmanaged guest, on whose disks no VM starts.
            }
        }
    }

    /// <summary>Compares the files themselves, because a path means another file in another mount namespace.</summary>
    private bool WritesTo(int pid, IEnumerable<string> disks)
    {
        var wanted = disks.Where(disk => disk.StartsWith('/')).Select(RootSquashFileAccess.DiskNumberOf).OfType<DiskNumber>().ToHashSet();
        return (NativeDirectory.List($"/proc/{pid}/fd") ?? [])
            .Where(descriptor => IsWritable(pid, descriptor.Name))
            .Any(descriptor => RootSquashFileAccess.DiskNumberOf($"/proc/{pid}/fd/{descriptor.Name}") is { } open && wanted.Contains(open));
    }

    /// <summary>The flags are octal, and their two lowest bits are 0 for reading only.</summary>
    private bool IsWritable(int pid, string descriptor) =>
        FieldOf($"/proc/{pid}/fdinfo/{descriptor}", "flags:") is { } flags && (Convert.ToInt32(flags, 8) & 3) != 0;

    private string? FieldOf(string file, string name) => Encoding.UTF8.GetString(read(file) ?? []).Split('\n')
        .FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal))?.Split('\t')[1];
}
