using System.Diagnostics;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Handles the <c>lock</c> in a VM's configuration, which means that a task is working on the VM, or was until its node died. A lock is
/// removed once no task can hold it, unless it may mean an incomplete VM. Proxmox's own HA removes the same locks after a fence.
/// </summary>
/// <param name="worker">Finds the task that is working on a VM on this host; null if there is none.</param>
/// <param name="unlock"><c>qm unlock</c>; null, or what is wrong.</param>
/// <param name="timeout">How long a start waits for <c>qm cleanup</c>.</param>
/// <param name="log">Logs each lock that is removed.</param>
internal sealed class ProxmoxLocks(
    Func<string, VmFile, ProxmoxTaskProcess?> worker, Func<string, string?> unlock, TimeSpan timeout, Action<string> log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private static readonly string[] Harmless =
        ["backup", "mounted", "migrate", "clone", "rollback", "snapshot", "snapshot-delete", "suspending", "suspended", "fstrim"];

    /// <summary>Whether only a person can say what is left of the VM under this lock.</summary>
    internal static bool NeedsAPerson(string held) => !Harmless.Contains(held);

    internal static string UnlockAdvice(string id, VmFile file) =>
        $"Proxmox has locked VM {id} ({file.Lock}): once the VM is complete, run {file.Kind.Program} unlock {id}";

    /// <summary>Whether an error of <c>qm</c> means that another task has the VM.</summary>
    internal static bool SaysLocked(string error) =>
        error.Contains(" is locked (", StringComparison.Ordinal) || error.Contains("can't lock file", StringComparison.Ordinal);

    /// <summary>
    /// The refusal for a lock on a running node. A hibernated VM's lock never ends by itself, so that is a failure and no wait.
    /// </summary>
    internal static StartRefusal HeldElsewhere(string id, VmFile file, MemberName node) =>
        new($"Proxmox has locked VM {id} ({file.Lock}), and a task on {node} may be working on it. "
            + $"If none is: {file.Kind.Program} unlock {id}")
        {
            IsBlocked = file.Lock != "suspended",
        };

    /// <summary>
    /// Null when nothing on this host works on the VM. Waits only for <c>qm cleanup</c>, which follows each end of a VM: it would take the
    /// new process for the old one and hold the VM's lock for 30 s.
    /// </summary>
    internal StartRefusal? AwaitIdle(string id, VmFile file, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp(); worker(id, file) is { } work; cancel.WaitHandle.WaitOne(Pause))
        {
            if (cancel.IsCancellationRequested) return StartRefusal.Cancelled;
            if (!work.IsCleanup(id) || Stopwatch.GetElapsedTime(began) > timeout) return Busy(id, file, work);
        }

        return null;
    }

    /// <summary>Removes the lock from a configuration on this node. Returns null, or why the lock stays.</summary>
    /// <param name="id">The VM's number.</param>
    /// <param name="file">The VM's configuration.</param>
    /// <param name="holder">The node that set the lock: this one, or one that is proven off.</param>
    internal StartRefusal? Remove(string id, VmFile file, MemberName holder)
    {
        if (file.Lock is not { } held) return null;
        if (worker(id, file) is { } work) return Busy(id, file, work);
        if (NeedsAPerson(held)) return new StartRefusal(UnlockAdvice(id, file));
        if (unlock(id) is { } why) return new StartRefusal($"Proxmox has locked VM {id} ({held}), and does not unlock it: {why}");
        log($"VM {id} was locked ({held}) by {holder}, where no task is working on it any more: unlocked");
        return null;
    }

    private static StartRefusal Busy(string id, VmFile file, ProxmoxTaskProcess work)
    {
        var why = file.Lock is { } held ? $"Proxmox has locked VM {id} ({held})" : $"Proxmox is busy with VM {id}";
        return new StartRefusal($"{why}: {work} is working on it") { IsBlocked = true };
    }
}
