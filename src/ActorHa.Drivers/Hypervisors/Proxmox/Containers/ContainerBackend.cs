using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>Proxmox VE's containers. <c>pct</c> has systemd start each as <c>pve-container@ID.service</c>.</summary>
internal sealed class ContainerBackend : ProxmoxBackend, IHypervisorBackend
{
    /// <summary>A start that has not mounted its volumes by then is waiting for them. Images are likely to, after a crash.</summary>
    private static readonly TimeSpan MountsImagesWithin = TimeSpan.FromSeconds(2), MountsFoldersWithin = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan HeardWithin = TimeSpan.FromMilliseconds(200);

    /// <summary>A reboot from inside a container. Proxmox restarts the unit without a task, and without calling the hookscript.</summary>
    private static readonly HypervisorTask RebootFromInside = new(OperationKind.Reboot, "its guest", "");

    private readonly StorageSystem _system = new();
    private readonly ContainerCgroups _groups;
    private readonly ContainerSystemdUnits _units;
    private readonly ContainerRuntime _runtime;
    private readonly ContainerExitListener _exits;
    private readonly ContainerVolumes _volumes;
    private readonly BackgroundContainerStarts _background;
    private readonly ConcurrentDictionary<string, Task<string?>> _leftovers = new();

    /// <summary>For each container whose unit was seen at rest, the last init before that; null = it had none.</summary>
    private readonly ConcurrentDictionary<string, int?> _atRestAfter = new();

    internal ContainerBackend(HypervisorOptions options, QDeviceControl device)
        : base(options, ProxmoxGuestKind.Container, device, migrationOptions: [])
    {
        _groups = new(Pve.Options.ControlGroups);
        _units = new(_system, Pve.Options);
        _runtime = new(_groups, Pve.Ids, Path.Combine(options.Qemu.RuntimeDirectory, ".proxmox"));
        _exits = new(Pve.Options.LxcPath, PidOf);
        _volumes = new(_system, Pve.Files, Pve.Options);
        _background = new(DriverCapabilities.Of(Driver).WaitsAtOnce, PidOf);
    }

    public IGuestRuntime Runtime => _runtime;

    private TimeSpan CleanupWithin => Pve.Options.CallTimeout / 4;

    /// <summary>Multi-mount protection holds up each volume in turn.</summary>
    protected override TimeSpan StartTimeout => Pve.Options.StartTimeout * 5;

    /// <summary>A reboot from inside starts a container without asking the hook.</summary>
    protected override bool StartsGuestsUnasked => true;

    /// <summary>An earlier agent may have begun the start.</summary>
    public bool HasBegun(StartOrder order) =>
        _background.IsRunning(order.Vm) || IsRunning(order.Definition) || IsChanging(order.Definition);

    public override async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart)
    {
        var id = order.Definition;
        var file = await Pve.Configs.TryReadAsync(id, cancelStart);
        var hasImages = file?.AllDrives.Any(drive => !drive.IsFolder) == true;
        var mountsWithin = hasImages ? MountsImagesWithin : MountsFoldersWithin;
        return await _background.RunAsync(order, cancel => base.StartAsync(order, cancel), WhyWaiting, cancelStart);

        bool IsProvenOffPeer(MemberName node) => node != Pve.Self && Pve.Hosts.IsProvenOff(node);

        string? WhyWaiting(TimeSpan age)
        {
            if (file?.Node is { } node && IsProvenOffPeer(node))
                return $"Proxmox is taking its configuration and its volumes over from {node}";
            return age > mountsWithin && IsChanging(id) ? "Proxmox is still mounting its volumes, which ext4 delays after a crash" : null;
        }
    }

    /// <summary><c>pct shutdown</c> refuses a container that is locked or has lost its monitor. Its init then gets LXC's signal.</summary>
    public async Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel)
    {
        try
        {
            var shutdown = Pve.Commands.CallAsync("shutdown", vm.Process.Id!, "--timeout", ProxmoxCommands.ShutdownTimeoutOf(vm));
            if ((await shutdown.WaitAsync(cancel)).Succeeded) return true;
        }
        catch (Exception e) when (e is IOException or Win32Exception)
        {
            Pve.Log($"pct cannot shut {vm.Process.Vm} down: {e.Message}");
        }

        var (id, pid) = (vm.Process.Id!, vm.Process.Pid);
        var configured = (await Pve.Configs.TryReadAsync(id, cancel))?.Value("lxc.signal.halt");
        return _runtime.Find(id)?.Init.Pid != pid
            || LinuxNative.Kill(pid, ContainerHaltSignal.Named(configured) ?? ContainerHaltSignal.UsualFor(pid)) == 0;
    }

    /// <summary>A container counts with the memory that it uses, because its limit is no reservation.</summary>
    public override IReadOnlyList<HostGuest> ListGuests() =>
        [.. base.ListGuests().Select(guest => guest with { MemoryMb = _runtime.MemoryOf(guest.Id, guest.MemoryMb) })];

    public override async Task<string?> SettleAsync(VmName vm, CancellationToken cancel)
    {
        await _background.CancelAsync(vm);
        return await base.SettleAsync(vm, cancel);
    }

    public Task RefreshAsync(VmProcess process)
    {
        _exits.Listen();
        return Task.CompletedTask;
    }

    public override void OnScanned(VmProcess process)
    {
        base.OnScanned(process);
        _exits.Listen();
    }

    public async Task<string?> WhyEndedAsync(VmProcess process) =>
        await ExitOfAsync(process) == ContainerExit.PowerOff ? "guest-shutdown" : null;

    public async Task<HypervisorTask?> EndedByAsync(VmProcess process) => await ExitOfAsync(process) == ContainerExit.Reboot
        ? RebootFromInside
        : Operations.StoppedBy(process.Id!, await Pve.Tasks.ListAsync(CancellationToken.None));

    /// <summary>Runs the probe as <c>pct exec</c> would, without the second that <c>pct</c> takes to load.</summary>
    public Task<ProbeAnswer> RunInGuestAsync(WatchedVm vm, ProbeConfig probe, CancellationToken cancel) => HostStorage.OnThread(() =>
    {
        var words = JsonSerializer.Deserialize<string[]>(probe.Target)!;
        try
        {
            string[] attach = ["lxc-attach", "-P", Pve.Options.LxcPath, "-n", vm.Process.Id!, "--clear-env", "--"];
            var end = _system.Run(probe.Timeout, [.. attach, .. words]);
            if (end.ExitCode == 0) return ProbeAnswer.Ok;
            var hasRun = end.ExitCode is not (126 or 127) && !end.Errors.StartsWith("lxc-attach:", StringComparison.Ordinal);
            var said = PlainText.Short($"{words[0]} exited with code {end.ExitCode}: {end.Output} {end.Errors}".TrimEnd(' ', ':', '\n'));
            return new(hasRun ? ProbeOutcome.Fails : ProbeOutcome.Unknown, said);
        }
        catch (StorageTimeoutException)
        {
            return new(ProbeOutcome.Fails, $"{words[0]} has not exited within {Spans.Of(probe.Timeout)}");
        }
    }).WaitAsync(cancel);

    public override VmStorageParts StorageOf(VmName vm, string definition) =>
        base.StorageOf(vm, definition) with { FileSystems = Pve.Files.Find(definition) is { } file ? [.. _volumes.Shared(file)] : [] };

    public override ValueTask DisposeAsync()
    {
        _background.Dispose();
        _exits.Dispose();
        return base.DisposeAsync();
    }

    protected override StartRefusal? Start(StartOrder order, CancellationToken cancelStart)
    {
        // After a crash the unit outlives the container by a moment.
        AwaitCleanupAsync(order.Definition, CancellationToken.None).GetAwaiter().GetResult();
        if (IsRunning(order.Definition)) return null;
        if (!IsChanging(order.Definition)) return base.Start(order, cancelStart);
        return new(_units.WhyUnknown() ?? "its unit or its control groups are busy with an earlier start or run") { IsBlocked = true };
    }

    protected override string? Run(StartOrder order, string[] words)
    {
        _runtime.Expect(order);
        var why = base.Run(order, words);
        // Proxmox has begun a start of its own while pct was loading.
        if (why?.Contains("already running", StringComparison.Ordinal) == true) why = null;
        // Without lxc-monitord, pct does not wait for the container.
        if (why is null) AwaitInit(order.Definition);
        _runtime.ExpectNone(order.Definition);
        return why;
    }

    public override int? PidOf(string id) => _runtime.Newest(id)?.Init.Pid;

    public override bool IsRunning(string id) => _runtime.Find(id) is not null;

    public override bool RunsByOurStart(string id) => _runtime.Find(id)?.Ours is not null;

    public override string? TroubleOf(string id) => _runtime.Newest(id) is { Monitor: not { IsAlive: true }, Init.IsAlive: true }
        ? $"container {id} is running, but its lxc-start has died, so Proxmox shows it as stopped: stop and start it with actorha vm"
        : null;

    public override bool HasRebootRequest(string id) => _exits.Of(id, PidOf(id)) == ContainerExit.Reboot;

    protected override void CancelReboot(string id)
    {
        _exits.Forget(id);
        if (File.Exists($"{Pve.Options.LxcPath}/{id}/reboot")) File.Delete($"{Pve.Options.LxcPath}/{id}/reboot");
    }

    public override async Task<VmActivity> CompleteAsync(
        string id, VmActivity activity, List<ProxmoxTaskProcess> work, TimeSpan readTimeout)
    {
        var isStarting = Pve.Ids.Managed.TryGetValue(id, out var vm) && _background.IsRunning(vm);
        return activity with { IsBusy = activity.IsBusy || await IsStillChangingAsync(id), IsStarting = isStarting };
    }

    protected override async Task AwaitCleanupAsync(string id, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp(); await IsChangingAsync(id) && Stopwatch.GetElapsedTime(began) < CleanupWithin;)
            await Task.Delay(PollInterval, cancel);
    }

    /// <summary>Rule 3 for containers. A check that hangs in the storage is not begun a second time.</summary>
    protected override async Task<string?> WhyLeftAsync(string id, VmFile? file, CancellationToken cancel)
    {
        if (_leftovers.GetValueOrDefault(id) is { IsCompleted: false }) return HostStorage.NoAnswerMessage;
        var check = _leftovers[id] = HostStorage.OnThread(() =>
        {
            // The unit comes first: once it is at rest, nothing refills the groups, and once they are empty, nothing mounts.
            var why = WhyUnitMayStart(id) ?? (_groups.ArePopulated(id) ? _groups.Describe(id) : _volumes.WhyInUse(id, file));
            if (why is null) _runtime.ExpectNone(id);
            return why;
        });
        return await check.EndsWithinAsync(Pve.Options.CallTimeout, cancel) ? await check : HostStorage.NoAnswerMessage;
    }

    /// <summary>Asking systemd takes processor time from the starts, so it is done far less often than the look for the init.</summary>
    private void AwaitInit(string id)
    {
        var askAt = CleanupWithin;
        for (var began = Stopwatch.GetTimestamp(); !IsRunning(id); Thread.Sleep(PollInterval))
        {
            var waited = Stopwatch.GetElapsedTime(began);
            if (waited <= askAt) continue;
            if (waited > StartTimeout || !IsChanging(id)) return;
            askAt = waited + CleanupWithin;
        }
    }

    /// <summary>Whether a container has no init, but is being started or cleaned up.</summary>
    private bool IsChanging(string id) => !IsRunning(id) && (_groups.ArePopulated(id) || _units.MayBeActive(id));

    /// <summary>Runs <see cref="IsChanging"/> on its own thread, because systemd may be slow to answer.</summary>
    private Task<bool> IsChangingAsync(string id) => HostStorage.OnThread(() => IsChanging(id));

    /// <summary>
    /// A cheaper <see cref="IsChanging"/> for the periodic scans. Once a unit is inactive, systemd is not asked until the container has run
    /// again: only a Proxmox task starts such a unit, and the scan sees that task.
    /// </summary>
    private async Task<bool> IsStillChangingAsync(string id)
    {
        if (IsRunning(id)) return false;
        var lastInit = PidOf(id);
        if (_atRestAfter.TryGetValue(id, out var known) && known == lastInit) return _groups.ArePopulated(id);
        if (await IsChangingAsync(id)) return true;
        _atRestAfter[id] = lastInit;
        return false;
    }

    private string? WhyUnitMayStart(string id)
    {
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < CleanupWithin; Thread.Sleep(PollInterval))
            if (!_units.Active().Contains(id)) return null;
        return $"its unit pve-container@{id} has not stopped";
    }

    private async Task<ContainerExit?> ExitOfAsync(VmProcess process)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval))
            if (_exits.Of(process.Id!, process.Pid) is var how && (how is not null || Stopwatch.GetElapsedTime(began) > HeardWithin))
                return how;
    }
}
