using System.Diagnostics;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>
/// The waits between the steps for a replicated VM. All calls block, and throw <see cref="IOException"/> after the timeout.
/// </summary>
internal sealed class ReplicationStepWaiter(ProxmoxOptions options)
{
    private const int Terminate = 15;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ProcessScanner<ReplicationProcess> _work = ReplicationProcess.Search(options.CallTimeout);

    /// <summary>Asks until there is no obstacle.</summary>
    internal void Until(Func<string?> obstacle, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp(); ; cancel.WaitHandle.WaitOne(Pause))
        {
            cancel.ThrowIfCancellationRequested();
            if (obstacle() is not { } why) return;
            if (Stopwatch.GetElapsedTime(began) > options.WriteTimeout) throw new IOException(why);
        }
    }

    /// <summary>Waits for the programs of earlier steps.</summary>
    internal void AwaitChanges(string id, CancellationToken cancel) => Until(() => Unfinished(Find(w => w.Changes(id), cancel)), cancel);

    /// <summary>
    /// Ends the VM's pending ZFS receives and waits for their rollback. That prevents this race:
    /// 1. A receive from the dead node waits for its connection to time out.
    /// 2. The guest starts on the volume.
    /// 3. The receive fails, and <c>pvesm import</c> rolls the volume back under the running guest.
    /// </summary>
    internal void EndReceives(string id, CancellationToken cancel) => Until(() =>
    {
        var pending = Find(work => work.ServesRunOf(id) || work.Changes(id), cancel);
        foreach (var receive in pending.Where(work => work.IsReceive)) _ = LinuxNative.Kill(receive.Pid, Terminate);
        return Unfinished(pending);
    }, cancel);

    private List<ReplicationProcess> Find(Predicate<ReplicationProcess> which, CancellationToken cancel) =>
        _work.AskAsync(cancel).GetAwaiter().GetResult().FindAll(which);

    private static string? Unfinished(List<ReplicationProcess> work) => work is [var first, ..] ? $"{first} is still working on it" : null;
}
