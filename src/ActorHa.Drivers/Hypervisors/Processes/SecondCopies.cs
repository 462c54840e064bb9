using System.Globalization;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>Finds the VMs that run more than once on this host.</summary>
internal static class SecondCopies
{
    /// <summary>The positions of the parent's pid and of the start time in <see cref="ProcessTable.Stat"/>.</summary>
    private const int Parent = 1, StartTime = 19;

    /// <summary>The newest process of each such VM. ActorHa starts and adopts none beside another, so that one has no permission.</summary>
    internal static Dictionary<VmName, int> Among(IEnumerable<VmProcess> processes)
    {
        var copies = new Dictionary<VmName, int>();
        foreach (var ofVm in processes.Where(process => !process.IsNameTruncated).GroupBy(process => process.Vm, process => process.Pid))
            if (ofVm.Count() > 1 && OldestFirst([.. ofVm]) is [_, .., var newest]) copies[ofVm.Key] = newest;
        return copies;
    }

    /// <summary>A child is no copy: QEMU forks to run its helpers, and a child has its parent's arguments until it executes one.</summary>
    private static List<int> OldestFirst(HashSet<int> pids) =>
    [
        .. from pid in pids
           let stat = ProcessTable.Stat(pid)
           where stat is [not ("Z" or "X"), ..]
           where !pids.Contains(int.Parse(stat[Parent], CultureInfo.InvariantCulture))
           orderby long.Parse(stat[StartTime], CultureInfo.InvariantCulture), pid
           select pid,
    ];
}
