using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>Monitors one started or adopted VM process: its events by QMP, and its exit by a pidfd.</summary>
internal sealed class WatchedVm : IDisposable
{
    private static readonly TimeSpan IoErrorInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LastEventsTimeout = TimeSpan.FromSeconds(1);

    /// <summary>libvirt says who has ended a process only when that has been reaped and cleared away, which may take seconds.</summary>
    private static readonly TimeSpan TaskWithin = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan SpawnedRetryInterval = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan AdoptedRetryInterval = TimeSpan.FromSeconds(1);
    private readonly Func<VmNotice, Task> _publish;
    private readonly TaskCompletionSource<string?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<QmpConnection?> _qmpReady = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<bool> _startResult = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<MigrationExit> _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopMonitoring = new();
    private readonly QmpMigrationDetector _signs = new();
    private readonly GuestResetThrottle _resets = new();
    private Task _listening = Task.CompletedTask;
    private volatile QmpConnection? _qmp;
    private string? _shutdownReason;
    private readonly Dictionary<string, long> _ioErrors = [];
    private bool _isPauseReported;
    private volatile int _resumeCount;
    private volatile bool _isExitIntended;

    /// <param name="process">The process.</param>
    /// <param name="handle">Kills the process and reports its exit.</param>
    /// <param name="backend">The backend whose hypervisor created the process; null if none claims it.</param>
    /// <param name="publish">Publishes the process's events.</param>
    internal WatchedVm(VmProcess process, IGuestHandle handle, IHypervisorBackend? backend, Func<VmNotice, Task> publish)
    {
        Process = process;
        Backend = backend;
        Handle = handle;
        _publish = publish;
    }

    internal IGuestHandle Handle { get; }

    internal IHypervisorBackend? Backend { get; }

    internal VmProcess Process { get; private set; }

    /// <summary>Updates the process if its backend has since assigned it to another VM.</summary>
    internal void Recognise(VmProcess process)
    {
        if (process.Driver is not null && process.Vm != Process.Vm) Process = process;
    }

    /// <summary>Completes when the process has exited and its files are closed, with the exit status if that is known.</summary>
    internal Task<string?> Ended => _ended.Task;

    /// <summary>Completes soon after the exit, with whether the VM was migrated.</summary>
    internal Task<MigrationExit> Departed => _moved.Task;

    /// <summary>See <see cref="QmpMigrationDetector.WasMigrated"/>.</summary>
    internal bool WasMigrated => _signs.WasMigrated;

    /// <summary>See <see cref="QmpMigrationDetector.NoteOwn"/>.</summary>
    internal void NoteOwnMigration(bool isUnderWay) => _signs.NoteOwn(isUnderWay);

    /// <summary>Whether QMP shows a running guest, which is neither paused nor being migrated.</summary>
    internal bool IsKnownToRun => !_signs.MayHaveMoved;

    /// <summary>Raised with the name of each QMP event, on the thread that reads the connection.</summary>
    internal event Action<string>? QmpEventReceived;

    /// <summary>Completes with the QMP connection when QEMU has answered its first command, or with null if it never does.</summary>
    internal Task<QmpConnection?> QmpReady => _qmpReady.Task;

    /// <summary>Notes the result of the start. The process's exit is reported only if the start has succeeded.</summary>
    internal void NoteStartResult(bool started) => _startResult.TrySetResult(started);

    /// <summary>Marks the coming exit as intended, so that it is not reported.</summary>
    internal void ExpectExit() => _isExitIntended = true;

    /// <summary>Undoes <see cref="ExpectExit"/>. False if the process has exited meanwhile, which may not be reported.</summary>
    internal bool TryReportExitAgain()
    {
        _isExitIntended = false;
        // The exit must not be read before the write above is visible, or both sides could leave it to the other.
        Interlocked.MemoryBarrier();
        return !Ended.IsCompleted;
    }

    /// <summary>After this time the stop that presses the power button leaves the guest running; null = it kills the guest.</summary>
    internal TimeSpan? ShutdownTimeout { get; set; }

    internal bool Kill() => Handle.Kill();

    /// <summary>Called on the exit monitor's thread when the process has exited.</summary>
    internal void End(string? how)
    {
        _ended.TrySetResult(how);
        _stopMonitoring.Cancel();
    }

    /// <summary>
    /// Follows the process until it exits, and reports its events. A process that was just spawned has no QMP socket yet, so connecting
    /// is retried every 2 ms, bounded by the start's timeout. For an adopted process it is retried every second: that may have been
    /// spawned just before the last agent died. If another client is using the socket, the connection waits.
    /// </summary>
    internal async Task FollowAsync(bool isJustSpawned)
    {
        if (Process.QmpSocket is { } path) await ConnectQmpAsync(path, isJustSpawned);
        if (!isJustSpawned) _qmpReady.TrySetResult(null);
        var how = await Ended;
        _qmpReady.TrySetResult(null);
        // QEMU's last events explain the exit, and may still be in the socket. The connection closes with the process, unless a child of
        // QEMU has inherited it.
        await _listening.EndsWithinAsync(LastEventsTimeout);
        var reason = Process.QmpSocket is null && Backend is not null ? AskAsync(() => Backend.WhyEndedAsync(Process), null) : null;
        var task = Process.QmpSocket is null && Backend is not null
            ? AskAsync(() => Backend.EndedByAsync(Process), null, TaskWithin)
            : null;
        var moved = await AskWhetherMovedAsync(isJustSpawned);
        _moved.TrySetResult(moved);
        // The exit after a failed start is reported in that start's answer, and an intended exit is not reported.
        if ((isJustSpawned && !await _startResult.Task) || _isExitIntended) return;
        if (reason is not null) _shutdownReason = await reason;
        var (kind, why) = _shutdownReason switch
        {
            "guest-shutdown" => (VmNoticeKind.GuestShutdown, "the guest shut itself down"),
            null => (VmNoticeKind.Exited, how ?? "the process has ended"),
            var s => (VmNoticeKind.Exited, $"QEMU ended: {s}"),
        };
        await _publish(new VmNotice(Process.Vm, Process.Epoch, Process.Pid, kind, why)
        {
            MayHaveMoved = moved >= MigrationExit.Possible,
            WasMigrated = moved == MigrationExit.Migrated,
            EndedBy = task is null ? null : await task,
        });
    }

    private async Task<MigrationExit> AskWhetherMovedAsync(bool isJustSpawned)
    {
        // Our own child that never answered had no guest to migrate.
        if (isJustSpawned && QmpReady.Result is null) return MigrationExit.None;
        if (WasMigrated) return MigrationExit.Migrated;
        if (Process.QmpSocket is not null) return _signs.MayHaveMoved ? MigrationExit.Possible : MigrationExit.None;
        return Backend is null ? MigrationExit.Possible : await AskAsync(() => Backend.DepartureAsync(Process), MigrationExit.Possible);
    }

    /// <summary>Asks the backend about the exit. Returns the fallback value if the hypervisor hangs or fails.</summary>
    private static async Task<T> AskAsync<T>(Func<Task<T>> ask, T unknown, TimeSpan? timeout = null)
    {
        var answer = Task.Run(ask);
        await answer.EndsWithinAsync(timeout ?? LastEventsTimeout);
        return answer.IsCompletedSuccessfully ? answer.Result : unknown;
    }

    private async Task ConnectQmpAsync(string path, bool isJustSpawned)
    {
        while (!_stopMonitoring.IsCancellationRequested)
        {
            try
            {
                var qmp = await QmpConnection.ConnectAsync(path, _stopMonitoring.Token);
                _qmp = qmp;
                if (isJustSpawned) _signs.NoteConnectedFromStart();
                _listening = ListenAsync(qmp);
                // The greeting comes from QEMU's monitor thread while its disks are still being opened. The first command
                // is carried out by the main loop: only its reply says that the machine is there.
                if (await qmp.AskAsync("qmp_capabilities", _stopMonitoring.Token) is not null) _qmpReady.TrySetResult(qmp);
                return;
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                // QEMU is not listening yet, or has closed the connection before its greeting.
            }
            catch (OperationCanceledException)
            {
                return;
            }

            await Ended.EndsWithinAsync(isJustSpawned ? SpawnedRetryInterval : AdoptedRetryInterval);
        }
    }

    private async Task ListenAsync(QmpConnection qmp)
    {
        using var _ = qmp;
        var listening = qmp.ListenAsync(OnQmpEvent);
        try
        {
            await QmpReady.WaitAsync(_stopMonitoring.Token);
            // An adopted VM's earlier events are lost, so query the state that they have led to.
            await AskStateAsync(qmp);
        }
        catch (OperationCanceledException)
        {
            // The process has exited during the query.
        }

        await listening;
        // If the connection closes long before the process exits, events may be missing.
        if (!await Ended.EndsWithinAsync(LastEventsTimeout)) _signs.NoteConnectionLost();
    }

    /// <summary>Queries and reports the guest's run state. For some causes of a pause, QEMU sends only a plain STOP event.</summary>
    private async Task AskStateAsync(QmpConnection qmp)
    {
        var (before, resumes) = (_resumeCount, _signs.Resumes);
        if (await qmp.AskAsync("query-status", _stopMonitoring.Token) is not { } s || !s.TryGetProperty("status", out var status)) return;
        _signs.OnStatus(status.GetString(), resumes);
        // No event tells the end of a migration that somebody else has begun.
        if (status.GetString() == "finish-migrate") _ = AskAgainAsync(qmp, LastEventsTimeout / 20);
        switch (status.GetString())
        {
            case "guest-panicked":
                ReportPause(VmNoticeKind.GuestPanicked, "the guest panicked", before);
                break;
            case "io-error":
                ReportPause(VmNoticeKind.Stopped, "QEMU has stopped the guest: I/O error on a disk", before, isIoError: true);
                break;
            case "internal-error":
                ReportPause(VmNoticeKind.Stopped, "QEMU has stopped the guest: internal error", before);
                break;
            case "watchdog":
                ReportPause(VmNoticeKind.Stopped, "QEMU has stopped the guest: its watchdog expired", before);
                break;
            case "paused":
                ReportPause(VmNoticeKind.Paused, "it was paused on a QEMU monitor (cont lets it continue)", before);
                break;
            case "postmigrate" or "finish-migrate" or "save-vm":
                ReportPause(VmNoticeKind.Paused, "QEMU has paused it for a migration or a snapshot", before);
                break;
        }
    }

    private async Task AskAgainAsync(QmpConnection qmp, TimeSpan after = default)
    {
        try
        {
            await Task.Delay(after, _stopMonitoring.Token);
            await AskStateAsync(qmp);
        }
        catch (OperationCanceledException)
        {
            // The process has exited during the query.
        }
    }

    /// <summary>
    /// Reports a paused guest, once until it resumes. A state from before the last resume is dropped: nothing would clear it.
    /// </summary>
    private void ReportPause(VmNoticeKind kind, string why, int resumed, bool isIoError = false)
    {
        lock (_ioErrors)
        {
            if (_isPauseReported) return;
            if (resumed != _resumeCount) return;
            _isPauseReported = true;
        }
        Publish(new(kind, why, isIoError));
    }

    private void OnIoError(JsonElement data)
    {
        string? Of(string key)
        {
            if (data.ValueKind != JsonValueKind.Object || !data.TryGetProperty(key, out var value)) return null;
            return value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        }

        var disk = Of("node-name") is { Length: > 0 } node ? node : Of("device") is { Length: > 0 } device ? device : "a disk";
        lock (_ioErrors)
        {
            // I/O errors come in bursts, so each disk is reported at most once a minute.
            if (_ioErrors.TryGetValue(disk, out var reportedAt) && Stopwatch.GetElapsedTime(reportedAt) < IoErrorInterval) return;
            _ioErrors[disk] = Stopwatch.GetTimestamp();
        }
        Publish(new(VmNoticeKind.IoError, $"I/O error on {disk}{(Of("reason") is { } why ? $": {why}" : "")}"));
    }

    private void OnQmpEvent(string name, JsonElement data)
    {
        _signs.OnEvent(name, data);
        QmpEventReceived?.Invoke(name);
        switch (name)
        {
            case "SHUTDOWN" when data.ValueKind == JsonValueKind.Object:
                _shutdownReason = data.TryGetProperty("reason", out var reason) ? reason.GetString() : "shutdown";
                break;
            case "GUEST_PANICKED":
                ReportPause(VmNoticeKind.GuestPanicked, "the guest panicked", _resumeCount);
                break;
            case "BLOCK_IO_ERROR":
                OnIoError(data);
                break;
            case "STOP" when _qmp is { } qmp:
                _ = AskAgainAsync(qmp);
                break;
            case "RESUME":
                _shutdownReason = null;
                NoteResume();
                break;
            case "RESET":
                // A guest that QEMU lets run after its panic reboots by itself, and nothing is resumed.
                if (IsGuestsOwn(data)) NoteResume();
                if (_resets.ShouldReport()) Publish(GuestEvent.Reset(IsGuestsOwn(data)));
                break;
        }
    }

    private static bool IsGuestsOwn(JsonElement data) =>
        data.ValueKind == JsonValueKind.Object && data.TryGetProperty("guest", out var guest) && guest.ValueKind == JsonValueKind.True;

    private void NoteResume()
    {
        bool wasPauseReported;
        lock (_ioErrors)
        {
            (wasPauseReported, _isPauseReported) = (_isPauseReported, false);
            _resumeCount++;
            _ioErrors.Clear();
        }
        if (wasPauseReported) Publish(GuestEvent.Resumed);
    }

    private void Publish(GuestEvent news) => _ = _publish(news.About(Process));

    /// <summary>Stops monitoring, and closes the QMP connection so that the next agent can use it. The process keeps running.</summary>
    public void Dispose()
    {
        _stopMonitoring.Cancel();
        _qmp?.Dispose();
    }
}
