namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// The system calls that can block for as long as a process or a disk is stuck. An order waits for all of them with a timeout, except for
/// executing a program. Tests replace them.
/// </summary>
internal sealed record BlockingSystemCalls
{
    /// <summary>A small file, as a rule of <c>/proc</c>; null where it is not there (any more).</summary>
    internal Func<string, byte[]?> Read { get; init; } = ProcessTable.ReadFile;

    /// <summary>The files that a process holds open.</summary>
    internal Func<int, List<string>> OpenFiles { get; init; } = ProcessTable.OpenFiles;

    /// <summary>Flushes all file systems and disks of this host.</summary>
    internal Action FlushHost { get; init; } = LinuxNative.Sync;

    /// <summary>Flushes images; null, or what went wrong.</summary>
    internal Func<IEnumerable<string>, string?> Flush { get; init; } = PageCache.Flush;

    /// <summary>Executes a program with arguments and a file for its output; its pid.</summary>
    internal Func<string, IReadOnlyList<string>, string, int> Spawn { get; init; } = Processes.DetachedProcess.Start;

    /// <summary>
    /// The timeout of a scan, which normally takes milliseconds. It allows for a loaded host, but still lets a start or stop answer before
    /// the next periodic scan.
    /// </summary>
    internal TimeSpan SearchTimeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>How long a kill waits for the list of the process's open files.</summary>
    internal TimeSpan ListTimeout { get; init; } = TimeSpan.FromSeconds(1);
}
