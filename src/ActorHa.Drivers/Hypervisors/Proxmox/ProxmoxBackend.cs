using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Zfs;
using ActorHa.Hooks;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// The base class of the backends for Proxmox VE's VMs and containers. Guests are known by their IDs, and their configurations stay with
/// Proxmox. <c>qm</c> or <c>pct</c> starts them and asks them to shut down. Finding and killing them needs none of that.
/// </summary>
internal abstract partial class ProxmoxBackend : IAsyncDisposable
{
    /// <summary>Both kinds call this hook.</summary>
    private const string Hook = "proxmox";
    protected static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a VM counts as running here after a scan has found it. Scans come every few seconds.</summary>
    private static readonly TimeSpan SeenRunningFor = TimeSpan.FromSeconds(12);

    protected readonly ProxmoxOptions _options;
    protected readonly MemberName _self;
    private readonly StartPermitFiles _permits;
    protected readonly ProxmoxVmIdMap _numbers;
    protected readonly HostFenceStates _hosts;
    protected readonly ProxmoxClusterFiles _files;
    private readonly ProxmoxProgramRunner _programs;
    private readonly VmConfigRelocator _relocator;
    protected readonly ProxmoxVmStarter _starter;
    private readonly ProxmoxVmDescriber _descriptions;
    private readonly ProcessScanner<ProxmoxTaskProcess> _work;
    private readonly ProxmoxQuorumControl _quorum;
    private readonly ProxmoxLocks _locks;
    private readonly ProxmoxPrerequisites _prerequisites;
    private readonly HookStopRecords _stops;
    protected readonly SavedMemoryGuard _memory;
    private readonly ProxmoxVmNetwork _network;
    protected readonly Action<string> _log;
    private readonly ConcurrentDictionary<string, SingleFlightWorker<VmFile?>> _readers = new();
    private readonly ConcurrentDictionary<string, Task<ProxmoxProgramResult>> _calls = new();
    private readonly ConcurrentDictionary<string, long> _here = new();
    private DelegatedStart _starts = null!;
    private IVmProcessMonitor _processes = null!;

    protected ProxmoxBackend(HypervisorOptions options, ProxmoxGuestKind kind, QDeviceControl device)
    {
        _options = options.Proxmox;
        _self = options.Qemu.Host;
        _log = options.Log;
        _stops = new HookStopRecords(Path.Combine(options.Qemu.RuntimeDirectory, StartPermitFiles.Folder, Hook), _options.TaskLogs);
        _permits = new StartPermitFiles(options.Qemu.RuntimeDirectory);
        _numbers = new ProxmoxVmIdMap(PidOf);
        _hosts = new HostFenceStates(_self);
        _files = new ProxmoxClusterFiles(_options.Directory, _self) { Kind = kind };
        _work = new ProcessScanner<ProxmoxTaskProcess>(
            ProxmoxTaskProcess.Now, () => ProxmoxTaskProcess.OfPerl(ProcessTable.ReadFile), _options.CallTimeout);
        _programs = new ProxmoxProgramRunner(Path.Combine(options.Qemu.RuntimeDirectory, ".proxmox"));
        _quorum = new ProxmoxQuorumControl(_files, _hosts, device, _self, _options.WriteTimeout, Pvecm, options.Log);
        _relocator = new VmConfigRelocator(_files, _quorum, _self, _options.WriteTimeout, options.Log);
        // Asked on a start's own thread.
        ProxmoxTaskProcess? Worker(string id, VmFile file) => WorkerAsync(id, file, CancellationToken.None).GetAwaiter().GetResult();
        _locks = new ProxmoxLocks(Worker, id => Call("unlock", id), _options.CallTimeout, options.Log);
        _memory = new SavedMemoryGuard(_files, id => Call("set", id, "--delete", "vmstate"), options.Log);
        _network = new ProxmoxVmNetwork(_files, _options);
        _starter = new ProxmoxVmStarter(_files, _numbers, _hosts, _self, _relocator, _quorum, _locks, _memory, _network, options.Log);
        var onboot = new OnbootOverride(_files, _numbers, (id, on) => Call("set", id, "--onboot", on ? "1" : "0"), options.Log);
        _descriptions = new ProxmoxVmDescriber(
            _files, _numbers, _hosts, _quorum, _self, _starter, _relocator, onboot, RunsHere, IsRunning, _memory)
        {
            RunsByOurStart = RunsByOurStart,
            TroubleOf = TroubleOf,
            Tag = new ManagedGuestTag(_files, _numbers, (id, options) => Call("set", id, options)),
        };
        _inventory = new ProxmoxNodeInventory(_files, _self);
        _prerequisites = new ProxmoxPrerequisites(_files, _self, _options.HostRoot);
        _zfs = new ZfsPools(new StorageSystem(), _options.Zfs);
        _jobs = new ReplicationJobs(_options, _programs, _self, options.Log);
        _kept = new KeptZfsCopies(_files, _zfs, _self, options.Log);
        _poolSpace = new ReplicaSpaceCheck(_options.Directory, _zfs, _kept, _self);
        _waits = new ReplicationStepWaiter(_options);
    }

    public string Driver => _files.Kind.Driver;

    /// <summary>How long one start may take.</summary>
    protected virtual TimeSpan StartTimeout => _options.StartTimeout;

    /// <summary>See <see cref="DelegatedStart.SparesOtherStarts"/>.</summary>
    protected virtual bool StartsGuestsUnasked => false;

    private string Program => _options.ProgramOf(_files.Kind);

    public virtual void Begin(IVmProcessMonitor processes)
    {
        _processes = processes;
        _starts = new DelegatedStart(processes, StartTimeout) { SparesOtherStarts = StartsGuestsUnasked };
    }

    public void Know(IReadOnlyDictionary<VmName, string> definitions) => _numbers.Know(definitions);

    public void Confirm(bool isCurrent)
    {
        _numbers.Confirm(isCurrent);
        _hosts.IsCurrent = isCurrent;
    }

    public void KnowHosts(IReadOnlyDictionary<MemberName, bool> hosts) => _hosts.Know(hosts);

    public virtual async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart)
    {
        StartRefusal? refusal = null;
        string? CallProxmox()
        {
            refusal = Start(order, cancelStart);
            return refusal?.Why;
        }

        var answer = await _starts.RunAsync(order, CallProxmox, cancelStart);
        if (answer.Started || refusal is not { } why) return answer;
        return answer with { IsBlocked = answer.IsBlocked || why.IsBlocked, MayHaveMoved = why.MayHaveMoved };
    }

    protected virtual StartRefusal? Start(StartOrder order, CancellationToken cancelStart)
    {
        var id = order.Definition;
        if (!id.All(char.IsAsciiDigit)) return new StartRefusal($"'{id}' is not a VM ID");
        if (_starter.WhyOther(id, _files.Find(id)) is { } other) return other;
        using var permit = _permits.Issue(Hook, id, order.Epoch);
        // Revoke the permit on cancellation, so that the hook refuses a hung start if that ever continues.
        using var revoked = cancelStart.Register(permit.Dispose);
        CancelReboot(id);
        AwaitCleanupAsync(id, CancellationToken.None).GetAwaiter().GetResult();
        var request = new ProxmoxStartRequest(id, order.ClearHosts, words => Run(order, ["start", id, .. words]), cancelStart);
        var why = _starter.Start(request with { RestoresMemory = order.RestoresMemory });
        if (why is null) _here[id] = Stopwatch.GetTimestamp();
        return why;
    }

    protected virtual string? Run(StartOrder order, string[] words)
    {
        var epoch = order.Epoch.Number.ToString(CultureInfo.InvariantCulture);
        string[] environment =
        [
            $"{ProxmoxProcessIdentifier.EpochVariable}={epoch}",
            $"{ProxmoxProcessIdentifier.VmVariable}={order.Vm}",
            $"{HookScript.ReasonVariable}={order.Reason}",
        ];
        _stops.Clear(order.Definition);
        var why = Wait(_programs.RunAsync(Program, $"{order.Definition}.start", words, environment));
        if (why is not null && IsRunning(order.Definition)) _memory.Outdate(order.Definition);
        return why;
    }

    public virtual async Task<string?> SettleAsync(VmName vm, CancellationToken cancel)
    {
        foreach (var id in _numbers.IdsOf(vm))
            if (await SettleAsync(vm, id, cancel) is { } open) return open;
        return null;
    }

    private async Task<string?> SettleAsync(VmName vm, string id, CancellationToken cancel)
    {
        _here.TryRemove(id, out _);
        _relocator.Forget(id);
        if (await _starts.WhyOpenAsync(vm, _options.CallTimeout) is { } open) return open;
        var file = IsOthers(id) ? null : await TryReadAsync(id, cancel);
        // The guest is not ours to stop: a person has started it since it left the cluster, or another guest has its ID.
        if ((IsOthers(id) || _numbers.IsOther(id)) && await _processes.FindAsync(vm, cancel) is null)
        {
            _numbers.Settled(id);
            return null;
        }

        if (file?.Node == _self) await AwaitCleanupAsync(id, cancel);
        if (await WhyBusyAsync(id, file, cancel) is { } busy) return busy;
        // A start may have created the VM's process just before it finished.
        if (await _processes.FindAsync(vm, cancel) is { } late) return $"an earlier start has just taken effect: pid {late.Process.Pid}";
        if (_relocator.IsMoving(id)) return "its configuration is just being moved here";
        if (await WhyLeftAsync(id, file, cancel) is { } left) return left;
        if (file?.Node == _self) await RemoveStaleLockAsync(id, file, cancel);
        _numbers.Settled(id);
        return null;
    }

    /// <summary>The guest's main process on this host, which may have ended; null = none.</summary>
    protected abstract int? PidOf(string id);

    protected abstract bool IsRunning(string id);

    protected abstract bool RunsByOurStart(string id);

    /// <summary>Describes the remains of a guest whose main process has exited; null if there are none.</summary>
    /// <param name="id">The guest's ID.</param>
    /// <param name="file">The guest's configuration; null if that cannot be read.</param>
    /// <param name="cancel">Ends the waiting.</param>
    protected abstract Task<string?> WhyLeftAsync(string id, VmFile? file, CancellationToken cancel);

    /// <summary>Waits briefly for what Proxmox does after a guest's end.</summary>
    protected abstract Task AwaitCleanupAsync(string id, CancellationToken cancel);

    /// <summary>A problem with a guest's processes on this host, for the operator; null if there is none.</summary>
    protected virtual string? TroubleOf(string id) => null;

    protected async Task<List<ProxmoxTaskProcess>> WorkAsync(CancellationToken cancel)
    {
        try
        {
            return await _work.AskAsync(cancel);
        }
        catch (TimeoutException)
        {
            throw new IOException("Proxmox's running tasks cannot be read: one of its processes does not answer");
        }
    }

    protected async Task<ProxmoxTaskProcess?> WorkerAsync(string id, VmFile? file, CancellationToken cancel)
    {
        // Where the configuration cannot be read, any backup job may hold its lock.
        var held = file is null ? "backup" : file.Lock;
        var workers = (await WorkAsync(cancel)).FindAll(w => w.IsAbout(id, held));
        return workers.Find(w => !w.IsCleanup(id)) ?? workers.FirstOrDefault();
    }

    /// <summary>
    /// Waits for all of Proxmox's tasks on the VM, and names one that remains. A rollback, a reboot or a backup may start the VM again, and
    /// a late shutdown request would end its next run.
    /// </summary>
    private async Task<string?> WhyBusyAsync(string id, VmFile? file, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval, cancel))
        {
            CancelReboot(id);
            if (await WorkerAsync(id, file, cancel) is not { } work) return null;
            if (Stopwatch.GetElapsedTime(began) > _options.CallTimeout) return $"a task of Proxmox may still start it: {work}";
        }
    }

    /// <summary>Only this host can see that a lock has no worker. The next host would wait for one that does not exist.</summary>
    private async Task RemoveStaleLockAsync(string id, VmFile file, CancellationToken cancel)
    {
        // A migration's task may run on the other node, and a hibernated VM keeps its lock until it starts.
        if (file.Lock is null or "migrate" or "suspended") return;
        if (await TryReadAsync(id, cancel) is not { } now || now.Lock != file.Lock) return;
        await Task.Factory.StartNew(() => _locks.Remove(id, now, _self), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private bool IsOthers(string id) => IsRunning(id) && PidOf(id) is { } pid && _numbers.VmOf(id, pid) is null;

    /// <summary>Reads a configuration on a separate thread, because the cluster file system may hang.</summary>
    protected Task<VmFile?> ReadAsync(string id) => _readers.GetOrAdd(id, _ => new SingleFlightWorker<VmFile?>(() => Read(id))).RunAsync();

    /// <summary>Reads a configuration, or returns null: a stop must also finish without the cluster file system.</summary>
    protected Task<VmFile?> TryReadAsync(string id, CancellationToken cancel) => TryReadAsync(id, _options.CallTimeout / 4, cancel);

    protected async Task<VmFile?> TryReadAsync(string id, TimeSpan timeout, CancellationToken cancel)
    {
        try
        {
            return await ReadAsync(id).WaitAsync(timeout, cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return null;
        }
    }

    public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) =>
        _descriptions.AskAsync(_options.CallTimeout, cancel);

    public string Lacks(VmName vm, string definition)
    {
        try
        {
            // A configuration that is missing is missing everywhere, and the VM's description says so.
            if (_files.Find(definition) is not { } file) return "";
            if (!_files.HasOwnNode) return $"a Proxmox node named {_self}";
            return string.Join(", ", _prerequisites.Missing(definition, file).Append(_quorum.Lack(file.Node)).OfType<string>());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"readable configuration files ({e.Message})";
        }
    }

    /// <summary>
    /// Notes that a VM runs here, but only if ActorHa started it. A VM that Proxmox migrates has two processes, and Proxmox moves its
    /// configuration.
    /// </summary>
    public virtual void OnScanned(VmProcess process)
    {
        if (process.Id is not { } id) return;
        if (process.Epoch is not null) _here[id] = Stopwatch.GetTimestamp();
    }

    /// <summary>
    /// Whether a VM that ActorHa started still runs here. If it has moved away, its configuration must not be fetched back.
    /// </summary>
    private bool RunsHere(string id) =>
        _here.TryGetValue(id, out var seen) && Stopwatch.GetElapsedTime(seen) < SeenRunningFor && IsRunning(id);

    /// <summary>Starts that lack quorum ask at the same time, and share one call.</summary>
    private string? Pvecm(string[] words) => Bounded(() =>
    {
        lock (_calls)
        {
            if (_calls.TryGetValue(words[0], out var last) && !last.IsCompleted) return last;
            return _calls[words[0]] = _programs.RunAsync(_options.Pvecm, words[0], words, []);
        }
    });

    /// <summary>Runs a short command for one VM. Fails at once while an earlier one hangs, so that other VMs are not delayed.</summary>
    private string? Call(string command, string id, params string[] words)
    {
        if (_calls.TryGetValue(id, out var last) && !last.IsCompleted)
            return $"an earlier {_files.Kind.Program} command for it is still running";
        return Bounded(() => _calls[id] = CallAsync(command, id, words));
    }

    /// <summary>The variable tells the hook and the next agent that this call is ours.</summary>
    protected Task<ProxmoxProgramResult> CallAsync(string command, string id, params string[] words) =>
        _programs.RunAsync(Program, $"{id}.{command}", [command, id, .. words], [$"{ProxmoxProcessIdentifier.VmVariable}={id}"]);

    private string? Bounded(Func<Task<ProxmoxProgramResult>> call)
    {
        try
        {
            return Wait(call().WaitAsync(_options.CallTimeout));
        }
        catch (Exception e) when (e is IOException or Win32Exception or TimeoutException)
        {
            return e.Message;
        }
    }

    private static string? Wait(Task<ProxmoxProgramResult> call) =>
        call.GetAwaiter().GetResult() is { Succeeded: false } end ? end.LastOutput : null;

    /// <summary>Stops the background work. Proxmox's running programs continue.</summary>
    public virtual ValueTask DisposeAsync()
    {
        _relocator.Dispose();
        _programs.Dispose();
        return ValueTask.CompletedTask;
    }
}
