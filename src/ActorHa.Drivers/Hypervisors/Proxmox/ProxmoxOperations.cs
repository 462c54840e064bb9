using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Reports the operations that people and tools run through Proxmox.</summary>
internal sealed class ProxmoxOperations(ProxmoxContext pve, IProxmoxGuests guests)
{
    /// <summary>For a task that nobody saw.</summary>
    internal const string UnknownUser = "a Proxmox user";

    /// <summary>Since when a reboot has been requested, with no task at work on it.</summary>
    private readonly ConcurrentDictionary<string, long> _rebootSince = new();

    internal async Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync(TimeSpan readTimeout)
    {
        var managed = pve.Ids.Managed;
        // Read the requests before the tasks: qm cleanup removes a request before it starts the VM, and is listed as a task by then.
        var reboots = managed.Keys.Where(guests.HasRebootRequest).ToHashSet();
        var work = await pve.Tasks.ListAsync(CancellationToken.None);
        var all = await Task.WhenAll(managed.Select(async vm =>
            KeyValuePair.Create(vm.Value, await ActivityAsync(vm.Key, work, reboots.Contains(vm.Key), readTimeout))));
        return all.ToDictionary();
    }

    private async Task<VmActivity> ActivityAsync(string id, List<ProxmoxTaskProcess> work, bool hasRebootRequest, TimeSpan readTimeout)
    {
        var workers = work.FindAll(w => w.IsAbout(id, null));
        // The task may have just created another guest under this number.
        if (workers.Count > 0) await pve.Configs.TryReadAsync(id, readTimeout, CancellationToken.None);
        if (pve.Ids.IsOther(id) && !guests.RunsByOurStart(id)) return VmActivity.None;
        var tasks = Of(id, workers);
        var activity = new VmActivity
        {
            // Report the oldest task; the others wait for its lock, and usually fail. A UPID's fourth field is the start time.
            Task = tasks.MinBy(task => task.Id.Split(':')[3].PadLeft(9, '0'), StringComparer.Ordinal),
            IsBusy = IsRebootDue(id, hasRebootRequest && workers.Count == 0) || workers.Count > 0,
            EndedBy = StoppedBy(id, work),
        };
        return await guests.CompleteAsync(id, activity, work, readTimeout);
    }

    internal RequestStart Identify(VmName vm, HookCall hook)
    {
        var id = pve.Ids.Managed.FirstOrDefault(managed => managed.Value == vm).Key ?? "";
        var chain = ProxmoxTaskChain.Of(hook.Pid) ?? new ProxmoxTaskChain([]);
        // qm resume starts a hibernated VM.
        var nearest = chain.Links.Select(link => link.Upid).OfType<ProxmoxTaskId>().FirstOrDefault();
        var task = chain.OperationOn(id) ?? nearest?.As(OperationKind.Start) ?? new HypervisorTask(OperationKind.Start, UnknownUser, "");
        var request = new RequestStart(vm, task);
        if (id.Length == 0) return request;
        if (!guests.IsRunning(id)) pve.Stops.Clear(id);
        if (task.Kind == OperationKind.Migration || pve.Files.Find(id) is not { HasSavedMemory: true } file) return request;
        var isUntouched = pve.Memory.IsUntouched(id, file);
        // The one write here. It can stall, but the start itself needs a write too, and the hook gives up in time.
        pve.Memory.Mark(id);
        return request with { RestoresMemory = !isUntouched };
    }

    /// <summary>The operations that these processes are part of, without ours.</summary>
    internal static List<HypervisorTask> Of(string id, List<ProxmoxTaskProcess> workers) =>
    [
        .. workers.Where(w => w.Upid is not null).Select(w => ProxmoxTaskChain.Of(w.Pid)).OfType<ProxmoxTaskChain>()
            .Where(chain => !chain.IsOurs(id)).Select(chain => chain.OperationOn(id)).OfType<HypervisorTask>().Distinct(),
    ];

    /// <summary>The operation that is stopping the VM, or has stopped it. A crash during any other task is a crash.</summary>
    internal HypervisorTask? StoppedBy(string id, List<ProxmoxTaskProcess> work)
    {
        // The note is written under the VM's lock, so it names the right one of several tasks.
        if (pve.Stops.Read(id, work, () => guests.IsRunning(id)) is { } noted) return noted;
        return Of(id, work.FindAll(task => IsStopping(id, task))).FirstOrDefault();
    }

    private static bool IsStopping(string id, ProxmoxTaskProcess task)
    {
        if (task.Upid is not { StopsGuest: true } upid) return false;
        if (upid.Vm != id || ProxmoxTaskChain.Of(task.Pid) is not { } chain) return false;
        // A migration that has failed ends its process on the target with qm stop.
        return !chain.Links.Any(link => link.CallOn(id)?.Contains("--migratedfrom") == true);
    }

    /// <summary>
    /// Whether a reboot request still counts. It expires if no <c>qm cleanup</c> handles it, so that ActorHa can restart the VM.
    /// </summary>
    private bool IsRebootDue(string id, bool isUnattended)
    {
        if (!isUnattended) _rebootSince.TryRemove(id, out _);
        return isUnattended && Stopwatch.GetElapsedTime(_rebootSince.GetOrAdd(id, Stopwatch.GetTimestamp())) < pve.Options.CallTimeout / 4;
    }
}
