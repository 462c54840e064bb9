using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Finds and watches the processes of all guests, and publishes their events.</summary>
internal sealed class VmProcessMonitor : IVmProcessMonitor, IDisposable
{
    private readonly HypervisorOptions _options;
    private readonly HostBackends _backends;
    private readonly BlockingSystemCalls _kernel;
    private readonly VmStorageControl _storage;
    private readonly CancellationToken _closed;
    private readonly ProcessTable _table;
    private readonly IGuestRuntime[] _runtimes;
    private readonly ProcessScanner<VmProcess> _search;
    private readonly ProcessExitMonitor _exitMonitor = new();
    private readonly ConcurrentDictionary<int, WatchedVm> _watched = new();
    private readonly ConcurrentDictionary<VmName, VmOperationQueue> _queues = new();
    private readonly HashSet<VmName> _spawning = [];

    /// <summary>Guards <see cref="_spawning"/>, and every addition to <see cref="_watched"/>.</summary>
    private readonly Lock _watchLock = new();

    /// <summary>The processes whose exit has not been reported yet.</summary>
    private readonly ConcurrentDictionary<WatchedVm, bool> _unreportedExits = new();

    /// <summary>The VMs whose starting process was killed, and whether it was blocked in the kernel at that moment.</summary>
    private readonly ConcurrentDictionary<VmName, bool> _killedInKernel = new();

    // The bounded queue of VM events. When it is full, the task that follows the process waits, so no event is lost.
    private readonly Channel<VmNotice> _notices = Channel.CreateBounded<VmNotice>(1024);

    internal VmProcessMonitor(
        HypervisorOptions options, HostBackends backends, BlockingSystemCalls kernel, VmStorageControl storage, CancellationToken closed)
    {
        _options = options;
        _backends = backends;
        _kernel = kernel;
        _storage = storage;
        _closed = closed;
        var ownership = new ProcessOwnership(kernel.Read, options.Qemu.RuntimeDirectory, backends);
        _table = new ProcessTable(kernel.Read, options.Qemu.RuntimeDirectory, backends.All, ownership);
        _runtimes = [_table, .. backends.All.Select(one => one.Runtime).OfType<IGuestRuntime>()];
        _search = new(() => Adopt(each => each.Scan()), () => Adopt(each => each.ScanLikely(IsWatched)), kernel.SearchTimeout);
    }

    internal ChannelReader<VmNotice> Notices => _notices.Reader;

    /// <summary>All guests as of the last scan, also those that the cluster does not manage.</summary>
    internal IEnumerable<ScannedGuest> Guests => _runtimes.SelectMany(runtime => runtime.Guests);

    /// <summary>The watched processes, by their pids.</summary>
    internal IReadOnlyDictionary<int, WatchedVm> ByPid => _watched;

    internal List<WatchedVm> LiveProcessesOf(VmName vm) =>
        [.. _watched.Values.Where(w => w.Process.Is(vm) && !w.Ended.IsCompleted && !_backends.IsOtherGuest(w.Process))];

    internal VmOperationQueue QueueOf(VmName vm) => _queues.GetOrAdd(vm, _ => new VmOperationQueue(_kernel.Flush, _kernel.FlushHost));

    internal async Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel)
    {
        var found = await SearchAsync(cancel);
        // Each scan also does the periodic work, such as keeping QEMU's log from filling /run.
        foreach (var process in found) _backends.Of(process.Driver)?.OnScanned(process);
        return [.. found.SelectMany(p => Names(p).Select(vm => new FoundVm(vm, p.Epoch, p.Pid)))];
    }

    /// <summary>The VMs that a process may belong to. There are several only if the kernel has truncated its name.</summary>
    private List<VmName> Names(VmProcess process)
    {
        if (!process.IsNameTruncated) return [process.Vm];
        List<VmName> may = [.. _table.NamesLike(process).Union(_queues.Keys.Where(process.Is))];
        return may.Count == 0 ? [process.Vm] : may;
    }

    /// <summary>All VM processes: what the table shows, and what is watched and has not ended, whatever the table shows of it.</summary>
    /// <exception cref="IOException">The table could not be read, or not in time: nothing is known.</exception>
    internal async Task<List<VmProcess>> SearchAsync(CancellationToken cancel)
    {
        List<VmProcess> found;
        try
        {
            found = await _search.AskAsync(cancel);
        }
        catch (TimeoutException)
        {
            var seconds = _kernel.SearchTimeout.TotalSeconds;
            throw new IOException($"the process table cannot be read: process {_table.CurrentPid} has not answered within {seconds:0.#} s");
        }

        // A VM's identity may have become known during the scan.
        ForgetOtherGuests();
        List<VmProcess> watched = [.. _watched.Values.Where(w => !w.Ended.IsCompleted).Select(w => w.Process)];
        var byPid = watched.ToLookup(w => w.Pid);
        bool IsAmongWatched(VmProcess process) => byPid[process.Pid].Any(known => process.Is(known.Vm));
        var unwatched = found.Where(process => !IsAmongWatched(process) && !_backends.IsOtherGuest(process));
        return [.. watched, .. unwatched];
    }

    private bool IsWatched(int pid) => _watched.TryGetValue(pid, out var known) && !known.Ended.IsCompleted;

    private List<VmProcess> Adopt(Func<IGuestRuntime, List<VmProcess>> scan)
    {
        var before = _watched.ToArray().ToDictionary();
        var found = _runtimes.SelectMany(scan).ToList();
        // An exiting process shows no arguments. Use what was known about it before, or drop it if it has exited meanwhile.
        for (var i = found.Count - 1; i >= 0; i--)
        {
            var process = found[i];
            if (process.Epoch is not null) continue;
            if (!before.TryGetValue(process.Pid, out var known) || !process.Is(known.Process.Vm)) continue;

            if (known.Ended.IsCompleted) found.RemoveAt(i);
            else found[i] = known.Process;
        }
        found.ForEach(Adopt);
        return found;
    }

    /// <inheritdoc/>
    public WatchedVm? Execute(VmName vm, string program, IReadOnlyList<string> arguments, string log)
    {
        // A concurrent scan must not adopt the new process, because only this method arranges for it to be reaped. The lock is not held
        // during the spawn: the storage that holds the program may hang.
        lock (_watchLock) _spawning.Add(vm);
        try
        {
            var pid = _kernel.Spawn(program, arguments, log);
            if (PidFd.Open(pid) is { } fd)
            {
                var process = _table.Parse(pid, [program, .. arguments])!;
                var watched = Watch(process, new ProcessHandle(fd, isChild: true), isJustSpawned: true);
                if (watched is not null) QueueOf(vm).ResetImages(watched.Process.Images);
                return watched;
            }

            // A child cannot vanish before it is reaped, so there is no free descriptor. A VM must not run unwatched.
            _ = LinuxNative.Kill(pid, 9);
            return null;
        }
        finally
        {
            lock (_watchLock) _spawning.Remove(vm);
        }
    }

    /// <inheritdoc/>
    public async Task<WatchedVm?> FindAsync(VmName vm, CancellationToken cancel)
    {
        await SearchAsync(cancel);
        return LiveProcessesOf(vm).FirstOrDefault();
    }

    /// <inheritdoc/>
    public bool IsProvidedAtStart(string path) => _storage.IsProvidedAtStart(path);

    /// <inheritdoc/>
    public bool WasLeft(string disk) => _storage.WasLeft(disk);

    /// <inheritdoc/>
    public WatchedVm? Watched(VmName vm) => LiveProcessesOf(vm).FirstOrDefault();

    /// <inheritdoc/>
    public async Task<bool> KillAsync(WatchedVm vm)
    {
        _unreportedExits.TryRemove(vm, out _);
        _killedInKernel[vm.Process.Vm] = KernelStateOf(vm.Process.Pid).Contains("(disk sleep)", StringComparison.Ordinal);
        vm.ExpectExit();
        vm.Kill();
        return await vm.Ended.EndsWithinAsync(_options.KillTimeout);
    }

    /// <summary>Whether <see cref="KillAsync"/> has killed a process of the VM since the last call.</summary>
    internal bool TakeKill(VmName vm, out bool wasInKernel) => _killedInKernel.TryRemove(vm, out wasInKernel);

    /// <summary>The processes that have exited, and whose hypervisor has not said why yet.</summary>
    internal List<VmProcess> UnreportedExits() =>
        [.. _unreportedExits.Keys.Where(vm => vm.Ended.IsCompleted && vm.Backend is not null).Select(vm => vm.Process)];

    /// <summary>After our own start or stop, an earlier process must not be reported as if it were still there.</summary>
    internal void ForgetUnreportedExits(VmName vm)
    {
        foreach (var watched in _unreportedExits.Keys.Where(watched => watched.Process.Is(vm) && watched.Ended.IsCompleted))
            _unreportedExits.TryRemove(watched, out _);
    }

    /// <summary>
    /// Stops watching processes that have turned out to be unrelated guests, because a stop kills every watched process without checking
    /// again. A process can be mistaken for a VM's while the VM's identity is unknown, as when the agent replays old entries.
    /// </summary>
    internal void ForgetOtherGuests()
    {
        foreach (var (pid, watched) in _watched)
        {
            if (!_backends.IsOtherGuest(watched.Process)) continue;
            watched.ExpectExit();
            _watched.TryRemove(KeyValuePair.Create(pid, watched));
            _unreportedExits.TryRemove(watched, out _);
        }
    }

    /// <summary>A host that is being shut down stops its guests through the hypervisor. Nobody wants them to stay stopped.</summary>
    internal HypervisorTask? AttributeHostShutdown(HypervisorTask? task) =>
        task is { Kind: OperationKind.Stop or OperationKind.Hibernate } && _options.IsShuttingDown()
            ? task with { Kind = OperationKind.Other, User = "the host's shutdown" }
            : task;

    internal static string KernelStateOf(int pid)
    {
        try
        {
            return File.ReadLines($"/proc/{pid}/status").FirstOrDefault(l => l.StartsWith("State:", StringComparison.Ordinal))
                ?? "state unknown";
        }
        catch (IOException)
        {
            return "state unknown";
        }
    }

    /// <inheritdoc/>
    public void Publish(VmName vm, GuestEvent news)
    {
        if (LiveProcessesOf(vm).FirstOrDefault()?.Process is { } process) _ = PublishNoticeAsync(news.About(process) with { Vm = vm });
    }

    private async Task PublishNoticeAsync(VmNotice notice)
    {
        try
        {
            await _notices.Writer.WriteAsync(notice, _closed);
        }
        catch (Exception e) when (e is OperationCanceledException or ChannelClosedException)
        {
            // The driver was disposed of, so nothing reads its events.
        }
    }

    /// <summary>Watches a process that was found in the table, unless it is watched already or gone.</summary>
    private void Adopt(VmProcess process)
    {
        if (_watched.TryGetValue(process.Pid, out var known) && !known.Ended.IsCompleted)
        {
            known.Recognise(process);
            return;
        }

        if ((_backends.Of(process.Driver)?.Runtime ?? _table).Open(process) is not { } handle) return;
        // Remember the images now: if the process exits before the next stop, that stop must still flush them.
        QueueOf(process.Vm).AddImages(process.Images);
        Watch(process, handle, isJustSpawned: false);
    }

    private WatchedVm? Watch(VmProcess process, IGuestHandle handle, bool isJustSpawned)
    {
        Task PublishAsync(VmNotice notice) =>
            _notices.Writer.WriteAsync(notice with { EndedBy = AttributeHostShutdown(notice.EndedBy) }, _closed).AsTask();

        var vm = new WatchedVm(process, handle, _backends.Of(process.Driver), PublishAsync);
        lock (_watchLock)
        {
            // Since the scan found the process, the start that created it may have begun to watch it, or be about to.
            var isWatchedByItsStart = !isJustSpawned && (_spawning.Contains(process.Vm) || IsWatched(process.Pid));
            if (isWatchedByItsStart)
            {
                handle.Dispose();
                return null;
            }

            _watched[process.Pid] = vm;
        }

        _ = vm.Backend?.RefreshAsync(process);
        handle.Watch(_exitMonitor, how =>
        {
            // Record the exit first: a stop that no longer finds the process must find how it ended.
            if (_watched.GetValueOrDefault(process.Pid) == vm) QueueOf(vm.Process.Vm).NoteEnd(vm.Departed);
            _watched.TryRemove(KeyValuePair.Create(process.Pid, vm));
            vm.End(how?.ToString());
        });
        _unreportedExits[vm] = true;
        _ = FollowAsync(vm, isJustSpawned);
        return vm;
    }

    private async Task FollowAsync(WatchedVm vm, bool isJustSpawned)
    {
        try
        {
            await vm.FollowAsync(isJustSpawned);
        }
        catch (Exception e) when (e is OperationCanceledException or ChannelClosedException)
        {
            // The driver was disposed of, so nothing reads its events.
        }
        finally
        {
            _unreportedExits.TryRemove(vm, out _);
        }
    }

    /// <summary>Publishes no more events. The connections to the processes stay open until <see cref="Disconnect"/>.</summary>
    public void Dispose()
    {
        _notices.Writer.TryComplete();
        _exitMonitor.Dispose();
    }

    /// <summary>Closes the connections to all processes, which go on.</summary>
    internal void Disconnect()
    {
        foreach (var vm in _watched.Values) vm.Dispose();
    }
}
