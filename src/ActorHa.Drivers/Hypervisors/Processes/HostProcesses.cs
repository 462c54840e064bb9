namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Lists the processes, without those that are known to be inside containers, which may be thousands. A later process with the same number
/// has another inode in <c>/proc</c>.
/// </summary>
internal static class HostProcesses
{
    /// <summary>Linux lists this where it could not make the inode.</summary>
    private const long NoInode = 1;

    /// <summary>For each process of the last listing, whether it is inside a container; null = it was new then.</summary>
    private static volatile Dictionary<(string, long), bool?> _known = [];

    /// <exception cref="IOException">They cannot be listed: nothing is known.</exception>
    internal static List<int> List()
    {
        var (before, pids) = (_known, new List<int>());
        var now = new Dictionary<(string, long), bool?>(before.Count);
        foreach (var entry in Folder.List("/proc") ?? throw new IOException("/proc cannot be listed"))
        {
            if (!int.TryParse(entry.Name, out var pid)) continue;
            // Most new processes are gone by the next listing, and a container's first one is still being moved there.
            if (before.TryGetValue(entry, out var isInside) && entry.Inode != NoInode) isInside ??= IsInContainer(pid);
            if ((now[entry] = isInside) != true) pids.Add(pid);
        }

        _known = now;
        return pids;
    }

    /// <summary>Anybody in a container can give a process any name and arguments, so those say nothing about the host.</summary>
    internal static bool IsInContainer(int pid) => ProcessTable.ReadFile($"/proc/{pid}/cgroup").AsSpan().IndexOf("0::/lxc/"u8) >= 0;
}
