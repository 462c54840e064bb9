namespace ActorHa.Drivers.Fencing.FenceAgent;

#pragma warning disable CA1001 // The fields hold no system resources, and a process may release the semaphore at any later time.

/// <summary>
/// Lets one process at a time use a fence device, because many devices serve only one session. A power command has priority: it cancels the
/// running query and all waiting ones.
/// </summary>
internal sealed class FenceDeviceGate
{
    private readonly SemaphoreSlim _device = new(1, 1);
    private readonly Lock _lock = new();
    private CancellationTokenSource _cancelQueries = new();
    private int _switching;

    /// <summary>Runs a query. The wait for the device counts towards its timeout.</summary>
    public async Task<FenceProgramRun> AskAsync(
        TimeSpan timeout, Func<TimeSpan, CancellationToken, Task<FenceProgramRun>> run, CancellationToken cancel)
    {
        CancellationToken preempted;
        lock (_lock)
        {
            if (_switching > 0) return FenceProgramRun.Not("cancelled in favour of a power command");
            preempted = _cancelQueries.Token;
        }
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, preempted);
        var began = TimeProvider.System.GetTimestamp();
        try
        {
            if (!await _device.WaitAsync(timeout, either.Token))
                return FenceProgramRun.Not("the device has not answered the previous request yet");
        }
        catch (OperationCanceledException)
        {
            return FenceProgramRun.Not(cancel.IsCancellationRequested ? "cancelled" : "cancelled in favour of a power command");
        }
        return await HoldAsync(() => run(timeout - TimeProvider.System.GetElapsedTime(began), either.Token));
    }

    /// <summary>Runs a power command.</summary>
    public async Task<FenceProgramRun> SwitchAsync(
        TimeSpan timeout, Func<CancellationToken, Task<FenceProgramRun>> run, CancellationToken cancel)
    {
        CancellationTokenSource before;
        lock (_lock)
        {
            _switching++;
            (before, _cancelQueries) = (_cancelQueries, new CancellationTokenSource());
        }
        try
        {
            await before.CancelAsync();
            if (!await _device.WaitAsync(timeout, cancel))
                return FenceProgramRun.Not("the device has not answered the previous request yet");
        }
        catch (OperationCanceledException)
        {
            return FenceProgramRun.Not("cancelled");
        }
        finally
        {
            lock (_lock) _switching--;
        }
        return await HoldAsync(() => run(cancel));
    }

    private async Task<FenceProgramRun> HoldAsync(Func<Task<FenceProgramRun>> run)
    {
        FenceProgramRun? done = null;
        try
        {
            return done = await run();
        }
        finally
        {
            // A process that survives SIGKILL, because it waits for a disk, keeps the device reserved until it is gone.
            if (done is null || done.Gone.IsCompleted) _device.Release();
            else _ = done.Gone.ContinueWith(
                _ => _device.Release(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        }
    }
}
