using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// What people and tools do to VMs through Proxmox.
internal sealed partial class ProxmoxBackend
{
    /// <summary>For a task that nobody saw.</summary>
    private const string UnknownUser = "a Proxmox user";

    /// <summary>The configuration only adds to what the tasks say, so a file system that hangs is not waited for.</summary>
    private static readonly TimeSpan ConfigTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>Since when a reboot has been requested, with no task at work on it.</summary>
    private readonly ConcurrentDictionary<string, long> _rebootSince = new();

    /// <summary>The hibernation that was seen last. The hook is not called for one.</summary>
    private readonly ConcurrentDictionary<string, HypervisorTask> _hibernations = new();

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync()
    {
        var managed = _numbers.Managed;
        // First: qm cleanup removes the request before it starts the VM, and is listed by then.
        var reboots = managed.Keys.Where(id => File.Exists(RebootRequestOf(id))).ToHashSet();
        var work = await WorkAsync(CancellationToken.None);
        var all = await Task.WhenAll(managed.Select(async vm =>
            KeyValuePair.Create(vm.Value, await ActivityAsync(vm.Key, work, reboots.Contains(vm.Key)))));
        return all.ToDictionary();
    }

    private async Task<VmActivity> ActivityAsync(string id, List<PveTask> work, bool hasRebootRequest)
    {
        var workers = work.FindAll(w => w.IsAbout(id, null));
        // The task may have just created another guest under this number.
        if (workers.Count > 0) await TryReadAsync(id, ConfigTimeout, CancellationToken.None);
        if (_numbers.IsOther(id) && !RunsByOurStart(id)) return VmActivity.None;
        var tasks = OperationsOf(id, workers);
        if (tasks.Find(task => task.Kind == OperationKind.Hibernate) is { } hibernation) _hibernations[id] = hibernation;
        else if (IsRunning(id)) _hibernations.TryRemove(id, out _);
        return new VmActivity
        {
            // The others wait for the lock of the one that began first, and usually fail. A UPID's fourth field is that time.
            Task = tasks.MinBy(task => task.Id.Split(':')[3].PadLeft(9, '0'), StringComparer.Ordinal),
            IsBusy = IsRebootDue(id, hasRebootRequest && workers.Count == 0) || workers.Count > 0,
            EndedBy = StoppedBy(id, work) ?? (IsRunning(id) && !_hibernations.ContainsKey(id) ? null : await HibernatedByAsync(id, work)),
        };
    }

    /// <inheritdoc/>
    public async Task<HypervisorTask?> EndedByAsync(VmProcess process)
    {
        if (process.Id is not { } id) return null;
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(LookAgain))
        {
            var work = await WorkAsync(CancellationToken.None);
            var hibernation = OperationsOf(id, work.FindAll(w => w.IsAbout(id, null))).Find(task => task.Kind == OperationKind.Hibernate);
            if (hibernation is not null) _hibernations[id] = hibernation;
            var by = StoppedBy(id, work) ?? await HibernatedByAsync(id, work);
            // A hibernation changes its lock only after QEMU has quit. One whose QEMU has crashed never does.
            if (by is not null || hibernation is null || Stopwatch.GetElapsedTime(began) > Told - ConfigTimeout) return by;
        }
    }

    /// <inheritdoc/>
    public RequestStart Identify(VmName vm, HookCall hook)
    {
        var id = _numbers.Managed.FirstOrDefault(managed => managed.Value == vm).Key ?? "";
        var chain = TaskChain.Of(hook.Pid) ?? new TaskChain([]);
        // qm resume starts a hibernated VM.
        var nearest = chain.Links.Select(link => link.Upid).OfType<Upid>().FirstOrDefault();
        var task = chain.OperationOn(id) ?? nearest?.As(OperationKind.Start) ?? new HypervisorTask(OperationKind.Start, UnknownUser, "");
        var request = new RequestStart(vm, task);
        if (id.Length == 0) return request;
        if (!IsRunning(id)) _stops.Clear(id);
        if (task.Kind == OperationKind.Migration || _files.Find(id) is not { HasSavedMemory: true } file) return request;
        var isUntouched = _memory.IsUntouched(id, file);
        // The one write here. It can stall, but the start itself needs a write too, and the hook gives up in time.
        _memory.Mark(id);
        return request with { RestoresMemory = !isUntouched };
    }

    /// <summary>
    /// Proxmox clears up after each VM, and is told how it ended: that call is seen for as long as it takes, the best part of a second.
    /// </summary>
    public async Task<string?> WhyEndedAsync(VmProcess process)
    {
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < Told; await Task.Delay(LookAgain))
        {
            var told =
                (await WorkAsync(CancellationToken.None)).Select(w => w.GuestShutDown(process.Id!)).FirstOrDefault(t => t is not null);
            if (told is not null) return told.Value ? "guest-shutdown" : null;
        }
        return null;
    }

    /// <summary>The operations that these processes are part of, without ours.</summary>
    private static List<HypervisorTask> OperationsOf(string id, List<PveTask> workers) =>
    [
        .. workers.Where(w => w.Upid is not null).Select(w => TaskChain.Of(w.Pid)).OfType<TaskChain>()
            .Where(chain => !chain.IsOurs(id)).Select(chain => chain.OperationOn(id)).OfType<HypervisorTask>().Distinct(),
    ];

    /// <summary>The operation that is stopping the VM, or has stopped it. A crash during any other task is a crash.</summary>
    private HypervisorTask? StoppedBy(string id, List<PveTask> work)
    {
        // The note is written under the VM's lock, so it names the right one of several tasks.
        if (_stops.Read(id, work, () => IsRunning(id)) is { } noted) return noted;
        return OperationsOf(id, work.FindAll(task => IsStopping(id, task))).FirstOrDefault();
    }

    private static bool IsStopping(string id, PveTask task)
    {
        if (task.Upid is not { Kind: OperationKind.Stop or OperationKind.Reboot or OperationKind.Rollback } upid) return false;
        if (upid.Vm != id || TaskChain.Of(task.Pid) is not { } chain) return false;
        // A migration that has failed ends its process on the target with qm stop.
        return !chain.Links.Any(link => link.QmCall(id)?.Contains("--migratedfrom") == true);
    }

    private async Task<HypervisorTask?> HibernatedByAsync(string id, List<PveTask> work)
    {
        var file = await TryReadAsync(id, ConfigTimeout, CancellationToken.None);
        if (file is not { HasSavedMemory: true } || file.Node != _self) return null;
        var hasQuit = file.Lock == "suspending" && work.Exists(w => w.QmCall(id) is ["cleanup", _, "1", "0"]);
        // Memory that a start has touched says nothing about the end of the process that this start created.
        if (!hasQuit && !(file.IsHibernated && (_hibernations.ContainsKey(id) || _memory.IsUntouched(id, file)))) return null;
        return _hibernations.GetValueOrDefault(id) ?? new HypervisorTask(OperationKind.Hibernate, UnknownUser, "");
    }

    /// <summary>A request that no <c>qm cleanup</c> comes for must not keep the VM from being restarted.</summary>
    private bool IsRebootDue(string id, bool isUnattended)
    {
        if (!isUnattended) _rebootSince.TryRemove(id, out _);
        return isUnattended && Stopwatch.GetElapsedTime(_rebootSince.GetOrAdd(id, Stopwatch.GetTimestamp())) < _options.Patience / 4;
    }

    /// <summary>
    /// <c>qm reboot</c> leaves a request for <c>qm cleanup</c>, which then starts the VM, and may not have begun yet. Our own process has
    /// ended when this is called: if there is one, somebody has started it since, and the request is theirs.
    /// </summary>
    private void CancelReboot(string id)
    {
        if (File.Exists(RebootRequestOf(id)) && !IsRunning(id)) File.Delete(RebootRequestOf(id));
    }

    private string RebootRequestOf(string id) => Path.Combine(_options.RuntimeDirectory, $"{id}.reboot");

    private bool IsRunning(string id) => PidFileOf(id) is { } pid && ProcessClaimer.IsVm(pid, id);
}
