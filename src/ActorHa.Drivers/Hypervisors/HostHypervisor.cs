using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Threading.Channels;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Inventory;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// The guests of this host. Each kind has an <see cref="IHypervisorBackend"/>, and an <see cref="IGuestRuntime"/> that finds, watches and
/// kills them. It keeps no state of its own: the next agent finds the same guests, with their epochs.
/// </summary>
/// <remarks>
/// There must be one instance per host and process namespace, which the agent's lock ensures. Orders for one VM run one after the other,
/// and a stop cancels every start that was requested before it.
/// </remarks>
public sealed partial class HostHypervisor : IHypervisor, IKnowsVms, IKnowsHosts, IDescribesVms, IFollowsDisks, IVmProcessMonitor
{
    private readonly HypervisorOptions _options;
    private readonly ImmutableArray<IHypervisorBackend> _backends;
    private readonly BlockingSystemCalls _kernel;
    private readonly ProcessTable _table;
    private readonly IGuestRuntime[] _runtimes;
    private readonly ProcessScanner<VmProcess> _search;
    private readonly ProcessExitMonitor _exitMonitor = new();
    private readonly ConcurrentDictionary<int, WatchedVm> _watched = new();
    private readonly ConcurrentDictionary<VmName, VmOperationQueue> _queues = new();
    private readonly VmInspector _inspector;
    private readonly GuestInventory _inventory;
    private readonly LiveMigrations _migrations;
    private readonly HostStorage _storage;
    private readonly HashSet<VmName> _spawning = [];
    private readonly Lock _watchLock = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationToken _closed;
    private int _disposed;

    // The bounded queue of VM events. When it is full, the task that follows the process waits, so no event is lost.
    private readonly Channel<VmNotice> _notices = Channel.CreateBounded<VmNotice>(1024);

    /// <summary>Creates the driver, without starting or adopting any VM.</summary>
    public HostHypervisor(HypervisorOptions options)
        : this(options, BackendRegistry.Make(options), new BlockingSystemCalls())
    {
    }

    internal HostHypervisor(HypervisorOptions options, IReadOnlyList<IHypervisorBackend> backends, BlockingSystemCalls kernel)
    {
        _options = options;
        _backends = [.. backends];
        _kernel = kernel;
        _table = new ProcessTable(kernel.Read, options.Qemu.RuntimeDirectory, _backends);
        _runtimes = [_table, .. _backends.Select(one => one.Runtime).OfType<IGuestRuntime>()];
        _search = new(() => Adopt(each => each.Scan()), () => Adopt(each => each.ScanLikely(IsWatched)), kernel.SearchTimeout);
        _inspector = new VmInspector(_backends, kernel.SearchTimeout, UnmountedShare);
        _inventory = new GuestInventory(_backends);
        _storage = new HostStorage(new StorageSystem(), options.Log);
        _migrations = new LiveMigrations(options.Migration, options.Qemu.RuntimeDirectory, this) { PrepareAsync = PrepareMigrationAsync };
        _closed = _closing.Token;
        Directory.CreateDirectory(options.Qemu.RuntimeDirectory);
        foreach (var one in _backends) one.Begin(this);
    }

    /// <inheritdoc/>
    public ChannelReader<VmNotice> Notices => _notices.Reader;

    /// <inheritdoc/>
    public void Confirm(bool isCurrent)
    {
        foreach (var one in _backends) one.Confirm(isCurrent);
    }

    /// <inheritdoc/>
    public LiveDisks? DisksOf(VmName vm) => _backends.Select(one => one.DisksOf(vm)).FirstOrDefault(disks => disks is not null);

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<MemberName, bool> hosts)
    {
        foreach (var one in _backends) one.KnowHosts(hosts);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) => _inspector.DescribeAsync(cancel);

    /// <inheritdoc/>
    public Task<string> LacksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        BackendOf(definition.Driver) is { } backend ? _inspector.LacksAsync(backend, vm, definition.Text, cancel) : Task.FromResult("");

    /// <inheritdoc/>
    public async Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel)
    {
        var found = await SearchAsync(cancel);
        // Each scan also does the periodic work, such as keeping QEMU's log from filling /run.
        foreach (var process in found) BackendOf(process.Driver)?.OnScanned(process);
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
    private async Task<List<VmProcess>> SearchAsync(CancellationToken cancel)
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
        var unwatched = found.Where(process => !IsAmongWatched(process) && !IsOtherGuest(process));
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
    public async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel)
    {
        if (!IsValidVmName(order.Vm))
            return NotStarted(order, $"'{order.Vm}' cannot be a VM's name here: letters, digits, '.', '-', '_', up to 64");
        if (BackendOf(order.Driver) is not { } backend) return NotStarted(order, $"this version has no driver \"{order.Driver}\"");
        using var cancelOrClosed = CancellationTokenSource.CreateLinkedTokenSource(cancel, _closed);
        return await QueueOf(order.Vm).StartAsync(
            cancelStart => StartAsync(order, backend, cancelStart),
            () => NotStarted(order, "a stop was requested after this start"),
            cancelOrClosed.Token);
    }

    private async Task<StartAnswer> StartAsync(StartOrder order, IHypervisorBackend backend, CancellationToken cancelStart)
    {
        try
        {
            var running = await SearchAsync(cancelStart);
            if (running.Find(process => process.Is(order.Vm)) is { } existing)
            {
                var isFromThisOrder = existing.Epoch == order.Epoch && backend.HasBegun(order);
                if (isFromThisOrder) return new(order.Vm, order.Epoch, true, existing.Pid, "started after a wait");
                return NotStarted(order, $"{order.Vm} is already running: pid {existing.Pid}, {existing.Epoch?.ToString() ?? "not ours"}");
            }

            QueueOf(order.Vm).ForgetEnds();
            ForgetUnreportedExits(order.Vm);
            return await PrepareAndStartAsync(order, backend, cancelStart);
        }
        catch (OperationCanceledException)
        {
            return NotStarted(order, "the start was cancelled");
        }
        catch (Exception e) when (e is Win32Exception or FormatException or IOException or UnauthorizedAccessException)
        {
            return NotStarted(order, e.Message);
        }
    }

    /// <summary>
    /// Whether a VM's name can be used as a file name, a unit name and a QEMU option: up to 64 letters, digits and ".-_".
    /// </summary>
    internal static bool IsValidVmName(VmName vm)
    {
        if (vm.Value is not { Length: > 0 and <= 64 } name) return false;
        if (name[0] is '.' or '-') return false;
        return name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
    }

    /// <inheritdoc/>
    WatchedVm? IVmProcessMonitor.Execute(VmName vm, string program, IReadOnlyList<string> arguments, string log)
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
    async Task<WatchedVm?> IVmProcessMonitor.FindAsync(VmName vm, CancellationToken cancel)
    {
        await SearchAsync(cancel);
        return LiveProcessesOf(vm).FirstOrDefault();
    }

    /// <inheritdoc/>
    bool IVmProcessMonitor.IsProvidedAtStart(string path) => _storage.Authority is not null && _storage.Lvm.IsInactive(path);

    /// <inheritdoc/>
    WatchedVm? IVmProcessMonitor.Watched(VmName vm) => LiveProcessesOf(vm).FirstOrDefault();

    /// <inheritdoc/>
    async Task<bool> IVmProcessMonitor.KillAsync(WatchedVm vm)
    {
        _unreportedExits.TryRemove(vm, out _);
        _killedInKernel[vm.Process.Vm] = KernelStateOf(vm.Process.Pid).Contains("(disk sleep)", StringComparison.Ordinal);
        vm.ExpectExit();
        vm.Kill();
        await Task.WhenAny(vm.Ended, Task.Delay(_options.KillTimeout));
        return vm.Ended.IsCompleted;
    }

    /// <inheritdoc/>
    void IVmProcessMonitor.Publish(VmName vm, GuestEvent news)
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

    private IHypervisorBackend? BackendOf(string? driver)
    {
        foreach (var one in _backends)
            if (one.Driver == driver) return one;
        return null;
    }

    private VmOperationQueue QueueOf(VmName vm) => _queues.GetOrAdd(vm, _ => new VmOperationQueue(_kernel.Flush, _kernel.FlushHost));

    /// <summary>Watches a process that was found in the table, unless it is watched already or gone.</summary>
    private void Adopt(VmProcess process)
    {
        if (_watched.TryGetValue(process.Pid, out var known) && !known.Ended.IsCompleted)
        {
            known.Recognise(process);
            return;
        }

        if ((BackendOf(process.Driver)?.Runtime ?? _table).Open(process) is not { } handle) return;
        // Remember the images now: if the process exits before the next stop, that stop must still flush them.
        QueueOf(process.Vm).AddImages(process.Images);
        Watch(process, handle, isJustSpawned: false);
    }

    private WatchedVm? Watch(VmProcess process, IGuestHandle handle, bool isJustSpawned)
    {
        Task PublishAsync(VmNotice notice) =>
            _notices.Writer.WriteAsync(notice with { EndedBy = AttributeHostShutdown(notice.EndedBy) }, _closed).AsTask();

        var vm = new WatchedVm(process, handle, BackendOf(process.Driver), PublishAsync);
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

    private static StartAnswer NotStarted(StartOrder order, string why) => new(order.Vm, order.Epoch, false, 0, why);

    /// <summary>Stops watching. The VMs go on.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 1) return;
        await _closing.CancelAsync();
        _notices.Writer.TryComplete();
        _exitMonitor.Dispose();
        _migrations.Dispose();
        foreach (var vm in _watched.Values) vm.Dispose();
        foreach (var one in _backends) await one.DisposeAsync();
        _closing.Dispose();
    }
}
