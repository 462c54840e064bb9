using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text;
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
    /// <summary>SIGPWR, and SIGRTMIN+3.</summary>
    private const int PowerFailure = 30, SystemdHalt = 37;

    /// <summary>A start that has not mounted its volumes by then is waiting for them.</summary>
    private static readonly TimeSpan MountsWithin = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan HeardWithin = TimeSpan.FromMilliseconds(200);

    /// <summary>Proxmox restarts the unit for it, without a task and without calling the hookscript.</summary>
    private static readonly HypervisorTask RebootFromInside = new(OperationKind.Reboot, "its guest", "");

    private readonly StorageSystem _system = new();
    private readonly ContainerGroups _groups;
    private readonly ContainerRuntime _runtime;
    private readonly ContainerExits _exits;
    private readonly ContainerVolumes _volumes;
    private readonly BackgroundStarts _background;
    private readonly ConcurrentDictionary<string, Task<string?>> _leftovers = new();

    internal ContainerBackend(HypervisorOptions options)
        : base(options, ProxmoxKind.Container)
    {
        _groups = new(_options.ControlGroups);
        _runtime = new(_groups, _numbers, Path.Combine(options.Qemu.RuntimeDirectory, ".proxmox"));
        _exits = new(_options.LxcPath, PidOf);
        _volumes = new(_system, _files, _options);
        _background = new(DriverCapabilities.Of(Driver).WaitsAtOnce);
    }

    public IGuestRuntime Runtime => _runtime;

    private TimeSpan CleanupWithin => _options.Patience / 4;

    /// <summary>Multi-mount protection holds up each volume in turn.</summary>
    protected override TimeSpan StartTimeout => _options.StartPatience * 5;

    /// <summary>An earlier agent may have begun it, which only the control groups show.</summary>
    public bool HasBegun(StartOrder order) => _background.IsRunning(order.Vm) || _groups.ArePopulated(order.Definition);

    public override async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken mayGoOn)
    {
        var id = order.Definition;
        var home = (await TryReadAsync(id, mayGoOn))?.Node;
        return await _background.RunAsync(order, cancel => base.StartAsync(order, cancel), WhyWaiting, mayGoOn);

        string? WhyWaiting(TimeSpan age)
        {
            if (home is { } node && node != _self && _hosts.IsOver(node))
                return $"Proxmox is taking its configuration and its volumes over from {node}";
            return age > MountsWithin && IsChanging(id) ? "Proxmox is still mounting its volumes, which ext4 delays after a crash" : null;
        }
    }

    /// <summary><c>pct shutdown</c> refuses a container that is locked or has lost its monitor. Its init then gets LXC's signal.</summary>
    public async Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel)
    {
        try
        {
            if ((await CallAsync("shutdown", vm.Process.Id!, "--timeout", "7200").WaitAsync(cancel)).Done) return true;
        }
        catch (Exception e) when (e is IOException or Win32Exception)
        {
            _say($"pct cannot shut {vm.Process.Vm} down: {e.Message}");
        }

        var pid = vm.Process.Pid;
        return _runtime.Find(vm.Process.Id!)?.Init.Pid != pid || Native.Kill(pid, HaltSignalOf(pid)) == 0;
    }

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

    public override void KeepHouse(VmProcess process)
    {
        base.KeepHouse(process);
        _exits.Listen();
    }

    public async Task<string?> WhyEndedAsync(VmProcess process) =>
        await ExitOfAsync(process) == ContainerExit.PowerOff ? "guest-shutdown" : null;

    public async Task<HypervisorTask?> EndedByAsync(VmProcess process) => await ExitOfAsync(process) == ContainerExit.Reboot
        ? RebootFromInside
        : StoppedBy(process.Id!, await WorkAsync(CancellationToken.None));

    /// <summary>It does what <c>pct exec</c> does, without the second that <c>pct</c> takes to load.</summary>
    public Task<ProbeAnswer> RunInGuestAsync(WatchedVm vm, ProbeConfig probe, CancellationToken cancel) => HostStorage.OnThread(() =>
    {
        var words = JsonSerializer.Deserialize<string[]>(probe.Target)!;
        try
        {
            string[] attach = ["lxc-attach", "-P", _options.LxcPath, "-n", vm.Process.Id!, "--clear-env", "--"];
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
        base.StorageOf(vm, definition) with { FileSystems = _files.Find(definition) is { } file ? [.. _volumes.Shared(file)] : [] };

    public override ValueTask DisposeAsync()
    {
        _background.Dispose();
        _exits.Dispose();
        return base.DisposeAsync();
    }

    protected override StartRefusal? Start(StartOrder order, CancellationToken mayGoOn) => IsChanging(order.Definition)
        ? new("its control groups still have processes of an earlier start or run") { IsBlocked = true }
        : base.Start(order, mayGoOn);

    protected override string? Run(StartOrder order, string[] words)
    {
        _runtime.Expect(order);
        var why = base.Run(order, words);
        // Without lxc-monitord, pct does not wait for the container.
        for (var began = Stopwatch.GetTimestamp(); why is null && !IsRunning(order.Definition); Thread.Sleep(LookAgain))
            if (Stopwatch.GetElapsedTime(began) > (IsChanging(order.Definition) ? StartTimeout : CleanupWithin)) break;
        _runtime.ExpectNone(order.Definition);
        return why;
    }

    protected override int? PidOf(string id) => _runtime.Newest(id)?.Init.Pid;

    protected override bool IsRunning(string id) => _runtime.Find(id) is not null;

    protected override bool RunsByOurStart(string id) => _runtime.Find(id)?.Ours is not null;

    protected override string? TroubleOf(string id) => _runtime.Newest(id) is { Monitor: not { IsAlive: true }, Init.IsAlive: true }
        ? $"container {id} is running, but its lxc-start has died, so Proxmox shows it as stopped: stop and start it with actorha vm"
        : null;

    protected override bool HasRebootRequest(string id) => _exits.Of(id, PidOf(id)) == ContainerExit.Reboot;

    protected override void CancelReboot(string id)
    {
        _exits.Forget(id);
        if (File.Exists($"{_options.LxcPath}/{id}/reboot")) File.Delete($"{_options.LxcPath}/{id}/reboot");
    }

    protected override Task<VmActivity> CompleteAsync(string id, VmActivity activity, List<PveTask> work, TimeSpan readTimeout) =>
        Task.FromResult(activity with { IsBusy = activity.IsBusy || IsChanging(id) });

    protected override async Task AwaitCleanupAsync(string id, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp(); IsChanging(id) && Stopwatch.GetElapsedTime(began) < CleanupWithin;)
            await Task.Delay(LookAgain, cancel);
    }

    /// <summary>Rule 3 for containers. A check that hangs in the storage is not begun a second time.</summary>
    protected override async Task<string?> WhyLeftAsync(string id, VmFile? file, CancellationToken cancel)
    {
        if (_leftovers.GetValueOrDefault(id) is { IsCompleted: false }) return HostStorage.Silent;
        var check = _leftovers[id] = HostStorage.OnThread(() =>
        {
            // The unit comes first: once it is at rest, nothing refills the groups, and once they are empty, nothing mounts.
            var why = WhyUnitMayStart(id) ?? (_groups.ArePopulated(id) ? _groups.Describe(id) : _volumes.WhyInUse(id, file));
            if (why is null) _runtime.ExpectNone(id);
            return why;
        });
        return await Task.WhenAny(check, Task.Delay(_options.Patience, cancel)) == check ? await check : HostStorage.Silent;
    }

    /// <summary>It has no init, but is being started or cleaned up.</summary>
    private bool IsChanging(string id) => !IsRunning(id) && _groups.ArePopulated(id);

    /// <summary>After a reboot from inside, the unit queues its own restart while it stops.</summary>
    private string? WhyUnitMayStart(string id)
    {
        string[] question = ["show", "--property=ActiveState,Job", $"pve-container@{id}.service", $"pve-container-debug@{id}.service"];
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < CleanupWithin; Thread.Sleep(LookAgain))
        {
            var lines = _system.Ask(_options.Patience, [_options.Systemctl, .. question]).Split('\n');
            if (lines.All(line => line is "" or "Job=" or "ActiveState=inactive" or "ActiveState=failed")) return null;
        }
        return $"its unit pve-container@{id} has not stopped";
    }

    private async Task<ContainerExit?> ExitOfAsync(VmProcess process)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(LookAgain))
            if (_exits.Of(process.Id!, process.Pid) is var how && (how is not null || Stopwatch.GetElapsedTime(began) > HeardWithin))
                return how;
    }

    /// <summary>As LXC chooses it: systemd blocks its own signal, to read it from a descriptor.</summary>
    private static int HaltSignalOf(int pid)
    {
        var status = Encoding.UTF8.GetString(ProcessTable.ReadFile($"/proc/{pid}/status") ?? []).Split('\n');
        var blocked = status.FirstOrDefault(line => line.StartsWith("SigBlk:", StringComparison.Ordinal))?.Split('\t')[1] ?? "0";
        var mask = ulong.Parse(blocked, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        return (mask >> (SystemdHalt - 1) & 1) == 1 ? SystemdHalt : PowerFailure;
    }
}
