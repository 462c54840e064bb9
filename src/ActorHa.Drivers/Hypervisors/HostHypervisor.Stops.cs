using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// Stopping a VM: ask the guest, kill, flush, and make sure that nothing can bring it back.
public sealed partial class HostHypervisor
{
    // How long a stop waits for what only the hypervisor's daemon knows of a process. It takes milliseconds, unless the daemon hangs.
    private static readonly TimeSpan RefreshBeforeShutdown = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefreshBeforeKill = TimeSpan.FromMilliseconds(250);

    /// <inheritdoc/>
    public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel)
    {
        var queue = QueueOf(vm);
        return queue.StopAsync(grace <= TimeSpan.Zero, async hurried =>
        {
            StopAnswer answer;
            try
            {
                answer = await EndAsync(vm, grace, queue, hurried, cancel);
            }
            catch (IOException e)
            {
                answer = new StopAnswer(vm, false, e.Message);
            }

            ForgetUntold(vm);
            var departure = await queue.DepartureAsync();
            return answer with { MayHaveMoved = departure >= Departure.Possible, WasMigrated = departure == Departure.Migrated };
        }, cancel);
    }

    private async Task<StopAnswer> EndAsync(VmName vm, TimeSpan grace, VmOperationQueue queue, CancellationToken hurried,
        CancellationToken cancel)
    {
        var story = new List<string>();
        var stuck = new List<string>();
        var met = new HashSet<WatchedVm>();
        List<VmProcess> found;
        // First what is watched: it is killed also where the table cannot be read. Then, once more, what a search met: more
        // than one process of one VM cannot be ours, but none may survive a stop.
        for (var search = 1; ; search++)
        {
            foreach (var watched in Alive(vm).Where(met.Add))
            {
                var how = await EndAsync(watched, grace, queue, hurried, cancel);
                if (how is not null) story.Add($"pid {watched.Process.Pid} {how}");
                else stuck.Add($"pid {watched.Process.Pid} was killed but has not exited: {State(watched.Process.Pid)}");
            }

            found = await SearchAsync(cancel);
            if (search == 2 || Alive(vm).All(met.Contains)) break;
        }

        if (stuck.Count > 0) return new StopAnswer(vm, false, string.Join(", ", stuck));
        // Whatever could not be watched above (no descriptor left) or came meanwhile by another hand.
        if (found.Find(p => p.Is(vm)) is { } still) return new StopAnswer(vm, false, $"pid {still.Pid} is still there");
        if (queue.Unlisted() is { Count: > 0 } unlisted)
            return new StopAnswer(vm, false, $"gone, but the files that pid {string.Join(", ", unlisted)} held open could not be listed");
        try
        {
            if (await queue.FlushAsync().WaitAsync(_options.KillPatience, cancel) is { } trouble)
                return new StopAnswer(vm, false, $"gone, but {trouble}");
        }
        catch (TimeoutException)
        {
            return new StopAnswer(vm, false, "gone, but its images are still being flushed");
        }

        foreach (var one in _backends)
            if (await one.SettleAsync(vm, cancel) is { } open) return new StopAnswer(vm, false, $"gone, but {open}");
        if (await ReleaseStorageAsync(vm, cancel) is { } held) return new StopAnswer(vm, false, $"gone, but {held}");
        return new StopAnswer(vm, true, story.Count == 0 ? "it does not run" : $"{string.Join(", ", story)}; flushed");
    }

    private List<WatchedVm> Alive(VmName vm) =>
        [.. _watched.Values.Where(w => w.Process.Is(vm) && !w.Ended.IsCompleted && !IsOtherGuest(w.Process))];

    /// <summary>Ends one process; how, or null where it does not end.</summary>
    private async Task<string?> EndAsync(WatchedVm watched, TimeSpan grace, VmOperationQueue queue, CancellationToken hurried,
        CancellationToken cancel)
    {
        queue.Learn(watched.Process.Images);
        var refreshed = watched.Backend?.RefreshAsync(watched.Process) ?? Task.CompletedTask;
        await Task.WhenAny(refreshed, Task.Delay(grace > TimeSpan.Zero ? RefreshBeforeShutdown : RefreshBeforeKill, cancel));
        // Afterwards nobody knows them any more; but where they cannot be had, the kill does not wait.
        if (watched.Handle.HoldsImages)
            await Task.WhenAny(queue.ListAsync(watched.Process.Pid, _kernel.OpenFiles), Task.Delay(_kernel.ListPatience, cancel));
        cancel.ThrowIfCancellationRequested();
        watched.Order();
        var how = "killed";
        if (grace > TimeSpan.Zero && await AskGuestAsync(watched, grace, hurried, cancel)) how = "the guest shut down";
        else watched.Kill();
        await Task.WhenAny(watched.Ended, Task.Delay(_options.KillPatience, cancel));
        cancel.ThrowIfCancellationRequested();
        return watched.Ended.IsCompleted ? how : null;
    }

    /// <summary>
    /// Presses the VM's power button, no more: the guest's end is then its own doing and told as a notice. False where no
    /// process of ours is known that would hear it.
    /// </summary>
    public async Task<bool> PressPowerButtonAsync(VmName vm, CancellationToken cancel) =>
        _watched.Values.FirstOrDefault(w => w.Process.Vm == vm) is { Backend: { } backend } watched
        && await backend.PressPowerButtonAsync(watched, cancel);

    /// <summary>Presses the power button and waits; true when the process ended within <paramref name="grace"/>.</summary>
    private static async Task<bool> AskGuestAsync(WatchedVm vm, TimeSpan grace, CancellationToken hurried, CancellationToken cancel)
    {
        if (vm.Backend is not { } backend) return vm.Ended.IsCompleted;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancel, hurried);
        patience.CancelAfter(grace);
        try
        {
            // Whatever the hypervisor does meanwhile: a hand that hangs does not keep the guest's end from being seen.
            var pressed = backend.PressPowerButtonAsync(vm, patience.Token);
            await Task.WhenAny(pressed, vm.Ended).WaitAsync(patience.Token);
            if (pressed.IsCompleted && !await pressed) return vm.Ended.IsCompleted;
            await vm.Ended.WaitAsync(patience.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return vm.Ended.IsCompleted;
        }
    }

    private static string State(int pid)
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
}
