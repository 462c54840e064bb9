using System.Globalization;
using System.Text;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>A process, told from a later one with the same number by its start time.</summary>
internal sealed class ProcessIdentity(int pid, string started)
{
    /// <summary>A pidfd, which is cheaper to poll than <c>/proc</c>. The garbage collector closes it.</summary>
    private PidFd? _handle;

    internal int Pid => pid;

    internal string Started => started;

    internal bool IsAlive => (_handle ??= Open())?.IsRunning() == true || IsListed;

    private bool IsListed => Of(Pid)?.Started == Started;

    /// <summary>Identifies a process; null if it has exited. A process counts as running while any of its threads is left.</summary>
    internal static ProcessIdentity? Of(int pid) =>
        ProcessTable.Stat(pid) is { } stat
            && (stat[0] is not ("Z" or "X") || stat[17] is not ("0" or "1")) ? new(pid, stat[19]) : null;

    /// <summary>Null if it has ended.</summary>
    internal PidFd? Open()
    {
        var fd = PidFd.Open(Pid);
        if (IsListed) return fd;
        fd?.Dispose();
        return null;
    }
}

/// <summary>
/// The containers' control groups: <c>lxc/ID</c> has a container's own processes, and <c>lxc.monitor/ID</c> has <c>lxc-start</c>.
/// Proxmox asks that monitor whether a container runs, and is wrong when the monitor has died.
/// </summary>
/// <param name="mount">Where control groups are mounted. In the hybrid layout, version 2 is below that.</param>
internal sealed class ContainerCgroups(string mount)
{
    /// <summary>ENODEV: the group was removed while its file was open.</summary>
    private const int Removed = 19;

    private readonly string _root = Directory.Exists($"{mount}/unified") ? $"{mount}/unified" : mount;

    /// <summary>The containers that have a group, which may be empty.</summary>
    internal IEnumerable<string> Ids => Directory.Exists($"{_root}/lxc")
        ? Below($"{_root}/lxc").Select(group => Path.GetFileName(group)).Where(id => id.All(char.IsAsciiDigit))
        : [];

    /// <summary>Whether either group has a process.</summary>
    internal bool ArePopulated(string id) => IsPopulated($"{_root}/lxc/{id}") || IsPopulated($"{_root}/lxc.monitor/{id}");

    /// <summary>The bytes of a container's memory that the kernel cannot simply drop; null if the kernel does not say.</summary>
    internal long? MemoryOf(string id)
    {
        var rows = Lines($"{_root}/lxc/{id}/memory.stat").Select(line => line.Split(' ')).ToList();
        if (rows.Count == 0) return null;
        return rows.Where(row => row is ["anon" or "shmem", _]).Sum(row => long.Parse(row[1], CultureInfo.InvariantCulture));
    }

    /// <summary>The first processes of both groups, for messages.</summary>
    internal string Describe(string id) =>
        $"its control groups still have processes: pid {string.Join(", ", All($"{_root}/lxc/{id}").Concat(Monitors(id)).Take(5))}";

    /// <summary>Process 1 of the container; null if it has none. Containers inside it have a longer list of numbers.</summary>
    internal ProcessIdentity? InitOf(string id) => All($"{_root}/lxc/{id}")
        .Where(pid => Lines($"/proc/{pid}/status").Any(line => line.Split('\t') is ["NSpid:", _, "1"]))
        .Select(ProcessIdentity.Of).FirstOrDefault(init => init is not null);

    /// <summary>The monitor that has started this init; null if it has died.</summary>
    internal ProcessIdentity? MonitorOf(string id, ProcessIdentity init) =>
        Monitors(id).Where(pid => ProcessTable.Stat(init.Pid)?[1] == $"{pid}").Select(ProcessIdentity.Of).FirstOrDefault();

    private IEnumerable<int> Monitors(string id) => All($"{_root}/lxc.monitor/{id}");

    private static bool IsPopulated(string group) => Lines($"{group}/cgroup.events").Contains("populated 1");

    /// <summary>
    /// Lists the processes of a group and its subgroups, breadth first: init moves only downwards, and stays near the top.
    /// </summary>
    private static IEnumerable<int> All(string top)
    {
        for (var groups = new Queue<string>(IsPopulated(top) ? [top] : []); groups.TryDequeue(out var group);)
        {
            // The processes of a threaded group are listed in its parent.
            if (Lines($"{group}/cgroup.type") is ["threaded"]) continue;
            foreach (var line in Lines($"{group}/cgroup.procs")) yield return int.Parse(line, CultureInfo.InvariantCulture);
            foreach (var child in Below(group)) groups.Enqueue(child);
        }
    }

    private static string[] Below(string group)
    {
        try
        {
            return Directory.GetDirectories(group);
        }
        catch (Exception e) when (e is DirectoryNotFoundException or FileNotFoundException)
        {
            return [];
        }
    }

    private static string[] Lines(string file)
    {
        try
        {
            return Encoding.UTF8.GetString(ProcessTable.ReadFile(file) ?? []).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (IOException e) when (e.HResult == Removed)
        {
            return [];
        }
    }
}
