using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// The backend for libvirt, which starts domains from the cluster's definitions. A persistent definition exists only on the VM's own host,
/// and only if the hook guards it.
/// </summary>
internal sealed partial class LibvirtBackend : IHypervisorBackend
{
    /// <summary>
    /// The daemon may still hold a start request of an agent that has died. It has read that request before its first answer to this agent,
    /// and the start becomes visible well within this time.
    /// </summary>
    private static readonly TimeSpan LeftoverStartWindow = TimeSpan.FromSeconds(1);

    private const string NoAnswerMessage = "libvirt does not answer (\"systemctl restart libvirtd\" leaves its VMs running)";

    private static readonly TimeSpan PressRetryInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly LibvirtOptions _options;
    private readonly MemberName _host;
    private readonly StartPermitFiles _permits;
    private readonly LibvirtClient _client;
    private readonly DomainVmMap _ids = new();
    private readonly DomainNameConflicts _namesakes;
    private readonly DomainFileInventory _files;
    private readonly MigratedDomains _migrated;
    private readonly DomainDefinitionManager _definitions;
    private readonly DomainStatusTracker _follower;
    private readonly DomainExitReasons _exitReasons;
    private readonly DomainStarter _starter;
    private readonly PendingHookStarts _granted;
    private readonly LibvirtMigration _migration;
    private readonly ConcurrentDictionary<VmName, bool> _ours = new();
    private readonly ConcurrentDictionary<VmName, SingleFlightWorker<string?>> _held = new();
    private readonly SingleFlightWorker<IReadOnlyList<VmDescription>> _look;
    private IVmProcessMonitor _processes = null!;
    private DelegatedStart _starts = null!;

    /// <param name="options">The libvirt driver's settings.</param>
    /// <param name="host">This host's name.</param>
    /// <param name="runtimeDirectory">Where this host's VMs have their folders.</param>
    internal LibvirtBackend(LibvirtOptions options, MemberName host, string runtimeDirectory)
    {
        _options = options;
        _host = host;
        _permits = new StartPermitFiles(runtimeDirectory);
        _exitReasons = new DomainExitReasons(options.ShutdownTimeout);
        _client = new LibvirtClient(options.Uri, OnDomainEvent);
        _follower = new DomainStatusTracker(
            new DomainTrackingContext(
                host, options.RuntimeDirectory, runtimeDirectory, _client, (vm, news) => _processes.Publish(vm, news)));
        _namesakes = new DomainNameConflicts(options, _ids);
        _files = new DomainFileInventory(options, Driver);
        _migrated = new MigratedDomains(options.LogDirectory, Path.Combine(runtimeDirectory, StartPermitFiles.Folder, Driver));
        _definitions = new DomainDefinitionManager(options, host, _ids, _namesakes, _follower);
        _starter = new DomainStarter(options, host, _permits, _follower);
        _granted = new PendingHookStarts(Path.Combine(runtimeDirectory, StartPermitFiles.Folder, Driver), options, _client, _ids);
        _migration = new LibvirtMigration(options, _client, _follower, _namesakes, _ids);
        _look = new SingleFlightWorker<IReadOnlyList<VmDescription>>(() => _client.Ask(_definitions.Look));
    }

    /// <inheritdoc/>
    public string Driver => "libvirt";

    /// <inheritdoc/>
    public void Begin(IVmProcessMonitor processes)
    {
        _processes = processes;
        _starts = new DelegatedStart(processes, _options.StartTimeout);
    }

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<VmName, string> definitions)
    {
        // No VM is removed here: one that has left the cluster may still be running, and have to be stopped.
        foreach (var vm in definitions.Keys) _ours[vm] = true;
        _ids.Know(definitions);
        _follower.Know(definitions);
        _definitions.Know(definitions);
    }

    /// <inheritdoc/>
    public void KnowNames(IReadOnlyDictionary<VmName, string> names) => _ids.KnowNames(names);

    /// <inheritdoc/>
    public void Confirm(bool isCurrent) => _definitions.Confirm(isCurrent);

    /// <inheritdoc/>
    public LiveDisks? DisksOf(VmName vm) => _follower.Of(vm)?.Disks;

    /// <inheritdoc/>
    public Task RefreshAsync(VmProcess process)
    {
        NoteRun(process);
        return _follower.RefreshAsync(process);
    }

    /// <inheritdoc/>
    public void OnScanned(VmProcess process)
    {
        NoteRun(process);
        _follower.Poll(process);
    }

    private void NoteRun(VmProcess process)
    {
        if (_ours.ContainsKey(process.Vm)) _migrated.NoteRun(process.Vm, process.Id ?? process.Vm.Value);
    }

    /// <inheritdoc/>
    public VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        // libvirt gives its QEMU monitor this ID in every process.
        foreach (var argument in arguments)
            if (argument.StartsWith("socket,id=charmonitor,", StringComparison.Ordinal))
                return _ids.Claim(process, arguments) with { Driver = Driver };
        return null;
    }

    /// <inheritdoc/>
    public VmName? OwnerOf(int pid)
    {
        if (!Directory.Exists(_options.RuntimeDirectory)) return null;
        var number = pid.ToString(CultureInfo.InvariantCulture);
        foreach (var file in Directory.EnumerateFiles(_options.RuntimeDirectory, "*.pid"))
            if (ProcessTable.ReadFile(file) is { } text && System.Text.Encoding.UTF8.GetString(text).Trim() == number)
                return _ids.VmOf(Path.GetFileNameWithoutExtension(file)) is var vm && !_namesakes.Exists(vm) ? vm : null;
        return null;
    }

    /// <inheritdoc/>
    public async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart)
    {
        _ours[order.Vm] = true;
        var xml = DomainXmlBuilder.ForStart(order.Definition, order.Vm, _host, order.Epoch);
        var asked = Stopwatch.GetTimestamp();
        string? blocked = null;
        string? Start(LibvirtConnection connection)
        {
            // Connecting may have hung for long. Do not start the VM if the caller has given up meanwhile.
            if (cancelStart.IsCancellationRequested) return "the start was cancelled";
            if (Stopwatch.GetElapsedTime(asked) >= _options.StartTimeout) return "libvirt did not answer in time";
            // A failure, and not a wait: another host can run the VM.
            if (_namesakes.Exists(order.Vm)) return DomainNameConflicts.Obstacle(order.Vm);
            _exitReasons.Begin(order.Vm);
            _migrated.Forget(order.Vm);
            var name = _ids.NameFor(connection, order.Vm);
            blocked = _starter.Start(connection, order, name, xml, cancelStart);
            return blocked;
        }

        var answer = await _starts.RunAsync(order, () => _client.Ask(Start), cancelStart);
        if (blocked is not null) return answer with { IsBlocked = true };
        if (!answer.Started) return ImageLocks.Judge(answer);
        // The guest runs: a failover does not wait for its records.
        _ = _follower.RefreshAsync(new VmProcess(order.Vm, order.Epoch, answer.Pid, null, []));
        return answer;
    }

    /// <inheritdoc/>
    public async Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel)
    {
        while (true)
        {
            var name = vm.Process.Id ?? vm.Process.Vm.Value;
            if (await LibvirtClient.OnThread(() => Press(vm.Process.Vm, name, cancel)).WaitAsync(cancel) is { } known) return known;
            // libvirt's daemon may only be restarting. Keep trying during the grace period.
            await Task.Delay(PressRetryInterval, cancel);
        }
    }

    /// <summary>Presses the power button. Returns whether libvirt knows the domain; null if libvirt could not be reached.</summary>
    private bool? Press(VmName vm, string name, CancellationToken cancel)
    {
        try
        {
            return _client.Ask<bool?>(connection =>
            {
                using var domain = connection.Find(name);
                if (domain is null) return false;
                // After a cancellation, the press might reach a later run of the VM.
                if (cancel.IsCancellationRequested) return true;
                Wake(domain, name);
                _exitReasons.ExpectPress(vm);
                domain.PressPowerButton();
                return true;
            });
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>A paused guest does not notice its power button. One that a migration may have copied must not run again.</summary>
    private void Wake(LibvirtDomainRef domain, string name)
    {
        if (DomainStatus.Read(_options.RuntimeDirectory, name)?.Job is DomainStatus.Sending or DomainStatus.Receiving) return;
        var pause = domain.Pause;
        if (pause == DomainPauseReason.ByUser) domain.Resume();
        else if (pause == DomainPauseReason.Sleeps) domain.WakeUp();
    }

    /// <inheritdoc/>
    public Task<string?> WhyEndedAsync(VmProcess process)
    {
        // libvirt's event would come only after the target has taken the guest over.
        if (_migration.IsConfirmed(process)) return Task.FromResult<string?>(DomainExitReasons.WasMigrated);
        return _client.ReceivesEvents ? _exitReasons.WhyAsync(process.Vm) : Task.FromResult<string?>(null);
    }

    /// <inheritdoc/>
    public async Task<MigrationExit> DepartureAsync(VmProcess process)
    {
        // libvirt notes a migration in the status file before it begins, and removes the file only after it has handled the exit.
        var (status, isFinal) = _follower.End(process);
        if (_migration.HasSent(process))
        {
            _migrated.Forget(process.Vm);
            return MigrationExit.Possible;
        }

        if (_migration.IsConfirmed(process) || _migrated.LogSaysMigrated(process.Id ?? process.Vm.Value)) return MigrationExit.Migrated;
        if (status is { MayBeMoving: true }) return MigrationExit.Possible;
        if (isFinal) return MigrationExit.None;
        return !_client.ReceivesEvents || await _exitReasons.MayHaveMovedAsync(process.Vm) ? MigrationExit.Possible : MigrationExit.None;
    }

    /// <inheritdoc/>
    public async Task<string?> SettleAsync(VmName vm, CancellationToken cancel)
    {
        // Each driver's VM is settled with all backends: libvirt must not delay those of others.
        if (!_ours.ContainsKey(vm)) return null;
        if (await _starts.WhyOpenAsync(vm, _options.CallTimeout) is { } open) return open;
        // Saved memory and snapshots carry the epoch of their run, so a permit that was left behind would let them pass.
        foreach (var name in _ids.NamesOf(vm)) _permits.Revoke(Driver, name);
        if ((await _granted.OpenAsync(_options.CallTimeout)).Contains(vm)) return "libvirt may still be starting it for somebody else";
        // A process may have appeared after the stop's last scan.
        if (await _processes.FindAsync(vm, cancel) is { } late) return $"an earlier start has made pid {late.Process.Pid} since";
        try
        {
            // Stops are retried, so allow only one call to libvirt for each VM at a time.
            return await _held.GetOrAdd(vm, _ => new SingleFlightWorker<string?>(() => WhyHeld(vm)))
                .RunAsync().WaitAsync(_options.CallTimeout * 2, cancel);
        }
        catch (TimeoutException)
        {
            return NoAnswerMessage;
        }
    }

    /// <summary>Why libvirt may still have a process for the VM; null where it has none and will make none.</summary>
    private string? WhyHeld(VmName vm)
    {
        // libvirt makes no second domain of one name.
        if (_namesakes.Exists(vm)) return null;
        try
        {
            return _client.Ask(connection => WhyHeld(connection, vm));
        }
        catch (IOException e)
        {
            if (_options.DaemonRuns()) return $"{e.Message}: it may still start it";
            if (ImageOwnership.StillToChange(_options, NameOf(vm)) is not { } image) return null;
            return $"libvirt's daemon is not running, and would change the owner of {image} when it returns, "
                + "even if the VM ran on another host by then (dynamic_ownership): start libvirtd";
        }
    }

    private string NameOf(VmName vm) => _follower.Of(vm) is { HasEnded: false } running ? running.Name : LastName(vm);

    private string LastName(VmName vm) => _ids.LastName(vm) is var name && name != vm.Value ? name : _follower.Of(vm)?.Name ?? name;

    private string? WhyHeld(LibvirtConnection connection, VmName vm)
    {
        if (_client.SinceFirstConnection < LeftoverStartWindow) Thread.Sleep(LeftoverStartWindow - _client.SinceFirstConnection);
        // libvirt normally cleans up after a dead process within milliseconds.
        for (var since = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(since) < _options.CallTimeout; Thread.Sleep(PollInterval))
        {
            if (!IsActive(NameOf(vm)) && !IsActive(_ids.NameFor(connection, vm))) return null;
        }

        return "libvirt is still cleaning up after it, or is restarting it";

        bool IsActive(string name)
        {
            using var domain = connection.Find(name);
            return domain?.IsActive == true;
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel)
    {
        if (_definitions.IsIdle) return [];
        try
        {
            // The timeout is long: no start waits for this call, and libvirt's first probe of a QEMU binary takes seconds.
            return await _look.RunAsync().WaitAsync(_options.CallTimeout * 4, cancel);
        }
        catch (TimeoutException)
        {
            return _definitions.DescribeAll(NoAnswerMessage, isDaemonHung: true);
        }
        catch (IOException e)
        {
            return _definitions.DescribeAll(e.Message, isDaemonHung: false);
        }
    }

    /// <inheritdoc/>
    public string Lacks(VmName vm, string definition)
    {
        var needs = new HostPrerequisiteCheck { IsProvidedAtStart = _processes.IsProvidedAtStart };
        var (obstacle, isDaemonHung) = _definitions.ObstacleTo(vm);
        LibvirtConnection? connection = null;
        try
        {
            var domain = DomainXmlBuilder.Read(definition, vm, _host, Epoch.None);
            new DomainPrerequisites(needs, () => isDaemonHung ? null : connection ??= LibvirtConnection.Open(_options.Uri)).Check(domain);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            obstacle = e.Message;
        }
        finally
        {
            connection?.Dispose();
        }

        // libvirt's own refusal often has the same cause as what was found, in less clear words.
        return needs.AreMet && obstacle is not null ? $"a libvirt that can start it ({obstacle})" : needs.ToString();
    }

    /// <summary>Handles a domain's event, on the thread of libvirt's event loop.</summary>
    private void OnDomainEvent(DomainEvent domainEvent)
    {
        var vm = _ids.VmOf(domainEvent.Domain);
        if (!_ours.ContainsKey(vm) || (domainEvent.Domain == vm.Value && _namesakes.Exists(vm))) return;
        if (domainEvent.Kind == DomainEventKind.Reset && _follower.Of(vm)?.Resets.ShouldReport() == true)
            _processes.Publish(vm, GuestEvent.Reset(byGuest: domainEvent.Detail == 1));
        if (domainEvent.Kind == DomainEventKind.PowerButton
            && DomainStatus.Read(_options.RuntimeDirectory, domainEvent.Domain) is { IsRebooting: true })
            domainEvent = domainEvent with { Kind = DomainEventKind.Reset };
        if (domainEvent.Kind == DomainEventKind.IoError)
            _processes.Publish(vm, new(VmNoticeKind.IoError, $"I/O error on {domainEvent.Text}"));
        else _follower.Changed(domainEvent.Domain);
        _exitReasons.OnEvent(vm, domainEvent);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _follower.Dispose();
        _client.Close();
        return ValueTask.CompletedTask;
    }
}
