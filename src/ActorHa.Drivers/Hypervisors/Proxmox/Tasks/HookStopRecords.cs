using System.Text;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// The notes that the hook writes before Proxmox stops a VM: the titles of the tasks above it, the nearest first. They tell who has ended
/// a process when that task is over, also to an agent that was not running then.
/// </summary>
/// <param name="directory">Where the hook writes them.</param>
/// <param name="taskLogs">Where Proxmox keeps the logs of its tasks.</param>
internal sealed class HookStopRecords(string directory, string taskLogs)
{
    /// <summary>The operation that has tried to stop the VM; null if there is none, or if it has given up.</summary>
    /// <param name="id">The VM's number.</param>
    /// <param name="work">The tasks that were running a moment ago.</param>
    /// <param name="isRunning">Whether the VM has a process now.</param>
    internal HypervisorTask? Read(string id, List<ProxmoxTaskProcess> work, Func<bool> isRunning)
    {
        if (ProcessTable.ReadFile(PathOf(id)) is not { } note) return null;
        var chain =
            new ProxmoxTaskChain([.. Encoding.UTF8.GetString(note).Split('\n').Select(title => new ProxmoxTaskProcess(0, [title]))]);
        if (chain.Links[0].Upid is not { } stopper) return null;
        if (IsAlive(stopper, work) || !(isRunning() || HasFailed(stopper))) return chain.OperationOn(id);
        // Delete the outdated note, unless the hook has just replaced it.
        if (ProcessTable.ReadFile(PathOf(id)).AsSpan().SequenceEqual(note)) Clear(id);
        return null;
    }

    /// <summary>A new process is about to be created, which the note is not about.</summary>
    internal void Clear(string id)
    {
        if (File.Exists(PathOf(id))) File.Delete(PathOf(id));
    }

    /// <summary>The task may have begun after the list was made, so its own process is asked too.</summary>
    private static bool IsAlive(ProxmoxTaskId task, List<ProxmoxTaskProcess> work) =>
        work.Exists(w => w.Upid == task) || ProxmoxTaskProcess.Of(task.Pid)?.Upid == task;

    /// <summary>A shutdown that has timed out did not end the process, even if nobody saw the VM running afterwards.</summary>
    private bool HasFailed(ProxmoxTaskId task) =>
        task.Kind is OperationKind.Stop or OperationKind.Reboot
        && ProcessTable.ReadFile(task.LogIn(taskLogs)).AsSpan().IndexOf("TASK ERROR: "u8) >= 0;

    private string PathOf(string id) => Path.Combine(directory, $"{id}.stop");
}
