using System.Diagnostics;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>
/// VMs as plain QEMU processes, started without a shell, in a session (and a systemd scope) of their own; their events come by QMP.
/// </summary>
internal sealed class QemuBackend : IHypervisorBackend
{
    private readonly QemuOptions _options;
    private readonly QemuTrials _trials;
    private readonly string? _binary;
    private readonly string? _systemdRun;
    private IVmProcessMonitor _processes = null!;

    internal QemuBackend(QemuOptions options)
    {
        _options = options;
        Migration = new QemuMigration(vm => PlanOf(vm, default).Directory, vm => _processes.Watched(vm), StartAsync);
        _binary = ProgramLocator.OnPath(options.Binary);
        _trials = new(_binary ?? options.Binary, "/dev/kvm");
        if (options.UseScopes ?? Directory.Exists("/run/systemd/system")) _systemdRun = ProgramLocator.OnPath("systemd-run");
    }

    /// <inheritdoc/>
    public string Driver => "qemu";

    /// <inheritdoc/>
    public IMigrationBackend Migration { get; }

    /// <inheritdoc/>
    public void Begin(IVmProcessMonitor processes) => _processes = processes;

    /// <inheritdoc/>
    public VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments) =>
        // Other backends' processes carry an epoch too, but only this backend's also have a QMP socket for ActorHa.
        process is { Epoch: not null, QmpSocket: not null } ? process with { Driver = Driver } : null;

    /// <inheritdoc/>
    public Task<bool> IsInertAsync(WatchedVm vm) => QemuMigration.IsInertAsync(vm);

    /// <inheritdoc/>
    public Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart) => StartAsync(order, [], cancelStart);

    private async Task<StartAnswer> StartAsync(StartOrder order, IReadOnlyList<string> extraArguments, CancellationToken cancelStart)
    {
        var began = Stopwatch.GetTimestamp();
        if (_binary is null) return NotStarted(order, $"{_options.Binary} is not installed");
        var plan = PlanOf(order.Vm, order.Epoch);
        if (plan.QmpSocket.Length > 107) return NotStarted(order, $"{plan.QmpSocket} is too long for a socket's path (107)");
        List<string> arguments = [.. QemuCommandLine.Build(plan, order.Definition), .. extraArguments];
        Prepare(plan);
        string program = _binary;
        if (_systemdRun is not null)
        {
            // Each start needs a new scope name. systemd refuses the old one until it has seen that scope empty, which is delayed while
            // systemd is busy or a child of the last process is running.
            var scope = $"--unit=actorha-vm-{order.Vm}-{Environment.TickCount64}.scope";
            arguments.InsertRange(0, ["--scope", "--quiet", "--collect", scope, "--", _binary]);
            program = _systemdRun;
        }

        if (cancelStart.IsCancellationRequested) return NotStarted(order, "the start was cancelled");
        var vm = _processes.Execute(order.Vm, program, arguments, plan.Log);
        if (vm is null) return NotStarted(order, "the process could not be watched: killed");

        var answer = await AwaitQmpAsync(order, vm, plan, began, cancelStart);
        return ImageLocks.Judge(answer);
    }

    private async Task<StartAnswer> AwaitQmpAsync(
        StartOrder order, WatchedVm vm, QemuStartPlan plan, long began, CancellationToken cancelStart)
    {
        var executed = Stopwatch.GetElapsedTime(began);
        var timeout = Task.Delay(_options.StartTimeout, cancelStart);
        await Task.WhenAny(vm.QmpReady, vm.Ended, timeout);
        var hasAnswered = vm.QmpReady.IsCompletedSuccessfully && vm.QmpReady.Result is not null;
        var started = hasAnswered && !vm.Ended.IsCompleted && !cancelStart.IsCancellationRequested;
        vm.NoteStartResult(started);
        if (started)
            return new StartAnswer(order.Vm, order.Epoch, true, vm.Process.Pid,
                $"executed after {executed.TotalMilliseconds:0.0} ms, "
                + $"QMP answered after {Stopwatch.GetElapsedTime(began).TotalMilliseconds:0.0} ms");

        if (vm.QmpReady.IsCompleted) await Task.WhenAny(vm.Ended, timeout); // QMP has closed, so QEMU is exiting.
        if (vm.Ended.IsCompleted) return NotStarted(order, $"QEMU ended ({vm.Ended.Result ?? "?"}): {VmLog.LastLines(plan.Log)}");
        var why = cancelStart.IsCancellationRequested
            ? "the start was cancelled"
            : $"no answer by QMP within {_options.StartTimeout.TotalSeconds:0.#} s";
        var hasExited = await _processes.KillAsync(vm);
        return NotStarted(order, hasExited ? $"{why}: killed" : $"{why}; pid {vm.Process.Pid} cannot be killed");
    }

    /// <inheritdoc/>
    public async Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel)
    {
        if (await vm.QmpReady.WaitAsync(cancel) is not { } qmp) return false;
        // Resume a paused guest, which could not shut down and would be killed. A guest that was migrated away stays paused.
        if (!vm.IsKnownToRun && await QemuMigration.StatusAsync(qmp, cancel) == "paused")
            await qmp.AskAsync("cont", cancel);
        await qmp.AskAsync("system_powerdown", cancel);
        return true;
    }

    /// <inheritdoc/>
    public async Task<bool> ResumeAfterIoErrorAsync(WatchedVm vm, CancellationToken cancel)
    {
        if (await vm.QmpReady.WaitAsync(cancel) is not { } qmp || await QemuMigration.StatusAsync(qmp, cancel) != "io-error") return false;
        return await qmp.AskAsync("cont", cancel) is not null;
    }

    /// <inheritdoc/>
    public string Lacks(VmName vm, string definition)
    {
        try
        {
            var (needs, plan) = (new HostPrerequisiteCheck { IsProvidedAtStart = _processes.IsProvidedAtStart }, PlanOf(vm, default));
            if (_binary is null || !File.Exists(_binary)) needs.Lack($"the program {_options.Binary}");
            var arguments = QemuCommandLine.Build(plan, definition);
            new QemuPrerequisites(needs, plan.Directory).Check(arguments);
            if (needs.AreMet && QemuPrerequisites.HardwareOf(arguments) is { } hardware && _trials.Ask(hardware) is { } lack)
                needs.Lack(lack);
            return needs.ToString();
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    /// <inheritdoc/>
    public IEnumerable<string> UncheckedNeedsOf(VmName vm, string definition) =>
        UncheckedNeeds.Of(QemuCommandLine.Build(PlanOf(vm, default), definition));

    /// <inheritdoc/>
    public string StartConditions(VmName vm, string definition) => _trials.Version;

    /// <inheritdoc/>
    public VmStorageParts StorageOf(VmName vm, string definition)
    {
        var arguments = QemuCommandLine.Build(PlanOf(vm, default), definition);
        var parts = VmStorageParts.Of(vm, Driver, definition, () => RbdImage.InArguments(arguments));
        return parts with { Folders = [.. QemuPrerequisites.Folders(arguments)] };
    }

    /// <inheritdoc/>
    public void OnScanned(VmProcess process) => VmLog.Shorten(PlanOf(process.Vm, default).Log, _options.LogLimit);

    private QemuStartPlan PlanOf(VmName vm, Epoch epoch) =>
        new(vm, epoch, _options.Host, Path.Combine(_options.RuntimeDirectory, vm.Value));

    /// <summary>Removes the files of the VM's previous run, and begins a new log. The VM has no process at this point.</summary>
    private static void Prepare(QemuStartPlan plan)
    {
        Directory.CreateDirectory(plan.Directory);
        File.Delete(plan.QmpSocket);
        File.Delete(plan.PidFile);
        VmLog.Begin(plan.Log);
    }

    private static StartAnswer NotStarted(StartOrder order, string why) => new(order.Vm, order.Epoch, false, 0, why);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
