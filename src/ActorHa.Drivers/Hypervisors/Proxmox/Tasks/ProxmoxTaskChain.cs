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
internal sealed record ProxmoxTaskChain(IReadOnlyList<ProxmoxTaskProcess> Links)
{
    private const int MaxAncestors = 32;

    /// <summary>Reads a process's chain; null if the process has exited meanwhile, because its ancestors may have too.</summary>
    internal static ProxmoxTaskChain? Of(int pid)
    {
        var links = new List<ProxmoxTaskProcess>();
        for (var (at, count) = (pid, 0); at > 1 && count < MaxAncestors; at = ParentOf(at), count++)
            if (ProxmoxTaskProcess.Of(at) is { } link) links.Add(link);
        return IsAlive(pid) ? new ProxmoxTaskChain(links) : null;
    }

    /// <summary>A process's parent; 0 if it is gone.</summary>
    private static int ParentOf(int pid) =>
        ProcessTable.Stat(pid) is [_, var parent, ..] ? int.Parse(parent, CultureInfo.InvariantCulture) : 0;

    /// <summary>
    /// Whether ActorHa has called <c>qm</c> for this VM. A task's title overwrites its environment, so its parent is asked. A call that has
    /// ended meanwhile counts too: it outlives its task, so nothing is left to report.
    /// </summary>
    internal bool IsOurs(string id) => Links.Any(link => link.CallOn(id) is not null && (IsMarked(link.Pid) || !IsAlive(link.Pid)));

    /// <summary>Whether its new process waits for a migrating guest. With <c>--migratedfrom</c> alone, the guest would boot.</summary>
    private bool ReceivesMigration(string id) =>
        Links.Any(link => link.CallOn(id) is ["start", ..] call && call.Contains("--migratedfrom") && call.Contains("--stateuri"));

    /// <summary>The operation that it is part of; null if it is none.</summary>
    internal HypervisorTask? OperationOn(string id)
    {
        var tasks = Links.Select(link => link.Upid).OfType<ProxmoxTaskId>().ToList();
        if (tasks.Find(task => task.Type == "vzdump") is { } backup) return backup.As(OperationKind.Backup);
        // The outermost one: a rollback starts the VM by a task of its own.
        if (tasks.FindLast(task => task.Vm == id) is not { Kind: { } kind } task) return null;
        if (kind != OperationKind.Start) return task.As(kind);
        if (Links.Any(link => link.IsCleanup(id))) return task.As(OperationKind.Reboot);
        return task.As(ReceivesMigration(id) ? OperationKind.Migration : OperationKind.Start);
    }

    private static bool IsMarked(int pid) => Encoding.UTF8.GetString(ProcessTable.ReadFile($"/proc/{pid}/environ") ?? []).Split('\0')
        .Any(variable => variable.StartsWith($"{ProxmoxProcessIdentifier.VmVariable}=", StringComparison.Ordinal));

    private static bool IsAlive(int pid) => ProcessTable.ReadFile($"/proc/{pid}/cmdline") is { Length: > 0 };
}
