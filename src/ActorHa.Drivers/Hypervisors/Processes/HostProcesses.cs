using System.Text;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Lists the processes, without those that are known to be inside containers, which may be thousands, or their monitors. A later process
/// with the same number has another inode in <c>/proc</c>.
/// </summary>
internal static class HostProcesses
{
    /// <summary>Linux lists this where it could not make the inode.</summary>
    private const long NoInode = 1;

    /// <summary>For each process of the last listing, whether it is left out; null = it was new then.</summary>
    private static volatile Dictionary<(string, long), bool?> _known = [];

    /// <exception cref="IOException">The processes cannot be listed.</exception>
    internal static List<int> List()
    {
        var (before, pids) = (_known, new List<int>());
        var now = new Dictionary<(string, long), bool?>(before.Count);
        foreach (var entry in NativeDirectory.List("/proc") ?? throw new IOException("/proc cannot be listed"))
        {
            if (!int.TryParse(entry.Name, out var pid)) continue;
            // Most new processes are gone by the next listing, and a container's first one is still being moved there.
            if (before.TryGetValue(entry, out var isLeftOut) && entry.Inode != NoInode) isLeftOut ??= IsInContainer(pid) || IsMonitor(pid);
            if ((now[entry] = isLeftOut) != true) pids.Add(pid);
        }

        _known = now;
        return pids;
    }

    /// <summary>Anybody in a container can give a process any name and arguments, so those say nothing about the host.</summary>
    internal static bool IsInContainer(int pid) => GroupsOf($"{pid}").IndexOf("0::/lxc/"u8) >= 0;

    /// <summary><c>lxc-start</c> itself. Its children have the same group and name until they execute a hook.</summary>
    private static bool IsMonitor(int pid) => IsInMonitorGroup($"{pid}")
        && Encoding.UTF8.GetString(ProcessTable.ReadFile($"/proc/{pid}/stat") ?? []).Split(' ') is [_, "(lxc-start)", _, var parent, ..]
        && !IsInMonitorGroup(parent);

    private static bool IsInMonitorGroup(string pid) => GroupsOf(pid).IndexOf("0::/lxc.monitor/"u8) >= 0;

    private static ReadOnlySpan<byte> GroupsOf(string pid) => ProcessTable.ReadFile($"/proc/{pid}/cgroup");
}
