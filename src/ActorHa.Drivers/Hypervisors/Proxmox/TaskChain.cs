using System.Globalization;
using System.Text;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// A process and the Proxmox tasks and <c>qm</c> calls above it. Tasks call each other, so only the chain tells what one is for: a backup
/// runs <c>qm shutdown</c>, and <c>qm cleanup</c> starts a VM that is being rebooted.
/// </summary>
/// <param name="Links">The nearest first.</param>
internal sealed record TaskChain(IReadOnlyList<PveTask> Links)
{
    private const int MostAncestors = 32;

    /// <summary>Reads it from the process table; null if the process has ended meanwhile, and its ancestors may have too.</summary>
    internal static TaskChain? Of(int pid)
    {
        var links = new List<PveTask>();
        for (var (at, count) = (pid, 0); at > 1 && count < MostAncestors; at = ParentOf(at), count++)
            if (PveTask.Of(at) is { } link) links.Add(link);
        return IsAlive(pid) ? new TaskChain(links) : null;
    }

    /// <summary>A process's parent; 0 if it is gone.</summary>
    private static int ParentOf(int pid) =>
        ProcessClaimer.Stat(pid) is [_, var parent, ..] ? int.Parse(parent, CultureInfo.InvariantCulture) : 0;

    /// <summary>Whether ActorHa has called <c>qm</c> for this VM. A task's title overwrites its environment, so its parent is asked.</summary>
    internal bool IsOurs(string id)
    {
        var mark = Encoding.UTF8.GetBytes($"\0{ProcessClaimer.VmVariable}=");
        bool IsMarked(int pid) => ProcessTable.ReadFile($"/proc/{pid}/environ") is { } all && all.Prepend((byte)0).ToArray().AsSpan().IndexOf(mark) >= 0;
        var isOurs = Links.Any(link => link.QmCall(id) is not null && IsMarked(link.Pid));
        // A call that has ended since shows no environment any more. It outlives its task, so nothing is left to report.
        return isOurs || Links.Any(link => link.QmCall(id) is not null && !IsAlive(link.Pid));
    }

    /// <summary>Whether it starts a process that waits for a migrating guest. With <c>--migratedfrom</c> alone, the guest would boot.</summary>
    internal bool ReceivesMigration(string id) =>
        Links.Any(link => link.QmCall(id) is ["start", ..] call && call.Contains("--migratedfrom") && call.Contains("--stateuri"));

    /// <summary>The operation that it is part of; null if it is none.</summary>
    internal HypervisorTask? OperationOn(string id)
    {
        var tasks = Links.Select(link => link.Upid).OfType<Upid>().ToList();
        if (tasks.Find(task => task.Type == "vzdump") is { } backup) return backup.As(OperationKind.Backup);
        // The outermost one: a rollback starts the VM by a task of its own.
        if (tasks.FindLast(task => task.Vm == id) is not { Kind: { } kind } task) return null;
        if (kind != OperationKind.Start) return task.As(kind);
        if (Links.Any(link => link.IsCleanup(id))) return task.As(OperationKind.Reboot);
        return task.As(ReceivesMigration(id) ? OperationKind.Migration : OperationKind.Start);
    }

    private static bool IsAlive(int pid) => ProcessTable.ReadFile($"/proc/{pid}/cmdline") is { Length: > 0 };
}
