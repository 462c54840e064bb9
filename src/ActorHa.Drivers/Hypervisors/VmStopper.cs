using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Stops a VM: asks the guest, kills if it may, flushes, and makes sure that nothing can bring it back.</summary>
internal sealed class VmStopper(
    HypervisorOptions options, HostBackends backends, BlockingSystemCalls kernel, VmProcessMonitor processes, VmStorageControl storage)
{
    private const string Killed = "killed";
    private const string ShutDown = "the guest shut down";
    private const string LeftRunning = "did not shut down, and keeps running";

    // How long a stop waits for what only the hypervisor's daemon knows of a process. It takes milliseconds, unless the daemon hangs.
    private static readonly TimeSpan RefreshBeforeShutdown = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefreshBeforeKill = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan PressAgainAfter = TimeSpan.FromSeconds(3);

    internal Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, bool mayKill, CancellationToken cancel)
    {
        var queue = processes.QueueOf(vm);
        return queue.StopAsync(mayKill && grace <= TimeSpan.Zero, async endGrace =>
        {
            StopAnswer answer;
            try
            {
                answer = await EndAsync(vm, grace, mayKill, queue, endGrace, cancel);
            }
            catch (IOException e)
            {
                answer = new StopAnswer(vm, false, e.Message);
            }

            processes.ForgetUnreportedExits(vm);
            var departure = await queue.DepartureAsync();
            return answer with { MayHaveMoved = departure >= MigrationExit.Possible, WasMigrated = departure == MigrationExit.Migrated };
        }, cancel);
    }

    private async Task<StopAnswer> EndAsync(VmName vm, TimeSpan grace, bool mayKill, VmOperationQueue queue, CancellationToken endGrace,
        CancellationToken cancel)
    {
        var outcomes = new List<string>();
        var stuck = new List<string>();
        var handled = new HashSet<WatchedVm>();
        var wasKilled = false;
        List<VmProcess> found;
        // The first pass ends the watched processes, which works even if the process table cannot be read. The second pass ends what the
        // scan has found in addition. ActorHa starts only one process for a VM, but none may survive a stop.
        for (var search = 1; ; search++)
        {
            foreach (var watched in processes.LiveProcessesOf(vm).Where(handled.Add))
            {
                var how = await EndAsync(watched, grace, mayKill, queue, endGrace, cancel);
                var pid = watched.Process.Pid;
                if (how == LeftRunning)
                    return new StopAnswer(vm, false, $"pid {pid} {how}") { LeftRunning = new(pid, watched.Process.Epoch) };
                wasKilled |= how == Killed && grace > TimeSpan.Zero;
                if (how is not null) outcomes.Add($"pid {pid} {how}");
                else stuck.Add($"pid {pid} was killed but has not exited: {VmProcessMonitor.KernelStateOf(pid)}");
            }

            found = await processes.SearchAsync(cancel);
            if (search == 2 || processes.LiveProcessesOf(vm).All(handled.Contains)) break;
        }

        if (stuck.Count > 0) return new StopAnswer(vm, false, string.Join(", ", stuck));
        // A process remains if it could not be watched (no free descriptor), or if somebody else has started it meanwhile.
        if (found.Find(p => p.Is(vm)) is { } still) return new StopAnswer(vm, false, $"pid {still.Pid} is still there");
        if (queue.Unlisted() is { Count: > 0 } unlisted)
            return new StopAnswer(vm, false, $"gone, but the files that pid {string.Join(", ", unlisted)} held open could not be listed");
        try
        {
            if (await queue.FlushAsync().WaitAsync(options.KillTimeout, cancel) is { } trouble)
                return new StopAnswer(vm, false, $"gone, but {trouble}");
        }
        catch (TimeoutException)
        {
            return new StopAnswer(vm, false, "gone, but its images are still being flushed");
        }

        foreach (var one in backends.All)
            if (await one.SettleAsync(vm, cancel) is { } open) return new StopAnswer(vm, false, $"gone, but {open}");
        if (await storage.ReleaseAfterStopAsync(vm, cancel) is { } held) return new StopAnswer(vm, false, $"gone, but {held}");
        var detail = outcomes.Count == 0 ? "it does not run" : $"{string.Join(", ", outcomes)}; flushed";
        return new StopAnswer(vm, true, detail) { WasKilled = wasKilled };
    }

    /// <summary>Ends one process, and returns how it ended; null if it has not exited.</summary>
    private async Task<string?> EndAsync(WatchedVm watched, TimeSpan grace, bool mayKill, VmOperationQueue queue,
        CancellationToken endGrace, CancellationToken cancel)
    {
        queue.AddImages(watched.Process.Images);
        var refreshed = watched.Backend?.RefreshAsync(watched.Process) ?? Task.CompletedTask;
        await refreshed.EndsWithinAsync(grace > TimeSpan.Zero ? RefreshBeforeShutdown : RefreshBeforeKill, cancel);
        // The open files can be listed only while the process exists. If the listing hangs, the kill goes ahead without it.
        if (watched.Handle.HoldsImages)
            await queue.ListAsync(watched.Process.Pid, kernel.OpenFiles).EndsWithinAsync(kernel.ListTimeout, cancel);
        cancel.ThrowIfCancellationRequested();
        watched.ExpectExit();
        var hasShutDown = grace > TimeSpan.Zero && await AskGuestAsync(watched, grace, mayKill, endGrace, cancel);
        if (!hasShutDown && !mayKill) return watched.TryReportExitAgain() ? LeftRunning : ShutDown;
        var how = hasShutDown ? ShutDown : Killed;
        if (!hasShutDown) watched.Kill();
        await watched.Ended.EndsWithinAsync(options.KillTimeout, cancel);
        cancel.ThrowIfCancellationRequested();
        return watched.Ended.IsCompleted ? how : null;
    }

    /// <summary>Presses the power button and waits; true when the process ended within <paramref name="grace"/>.</summary>
    private static async Task<bool> AskGuestAsync(WatchedVm vm, TimeSpan grace, bool mayKill, CancellationToken endGrace,
        CancellationToken cancel)
    {
        if (vm.Backend is not { } backend) return vm.Ended.IsCompleted;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel, endGrace);
        timeout.CancelAfter(grace);
        vm.ShutdownTimeout = mayKill ? null : grace;
        try
        {
            // Wait for the exit too, so that a backend that hangs does not hide the guest's shutdown.
            var pressed = mayKill ? backend.PressPowerButtonAsync(vm, timeout.Token) : KeepPressingAsync(backend, vm, timeout.Token);
            await Task.WhenAny(pressed, vm.Ended).WaitAsync(timeout.Token);
            if (pressed.IsCompleted && !await pressed && mayKill) return vm.Ended.IsCompleted;
            await vm.Ended.WaitAsync(timeout.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return vm.Ended.IsCompleted;
        }
    }

    /// <summary>A guest that is still booting misses the power button, and the planned work would fail for that alone.</summary>
    private static async Task<bool> KeepPressingAsync(IHypervisorBackend backend, WatchedVm vm, CancellationToken cancel)
    {
        while (await backend.PressPowerButtonAsync(vm, cancel))
        {
            if (await vm.Ended.EndsWithinAsync(PressAgainAfter, cancel)) return true;
            cancel.ThrowIfCancellationRequested();
        }
        return false;
    }
}
