namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Runs work that may block in the kernel for ever, one run at a time, each on its own thread. A caller always gets a run that begins after
/// its request. While a run is stuck, all later callers share the next one, so no further threads are lost.
/// </summary>
internal sealed class SingleFlightWorker<T>(Func<T> work)
{
    private readonly Lock _gate = new();
    private Task<T>? _running;
    private Task<T>? _next;

    internal Task<T> RunAsync()
    {
        lock (_gate)
        {
            if (_next is not null) return _next;
            if (_running is { IsCompleted: false })
            {
                _next = AfterAsync(_running);
                return _next;
            }

            _running = Begin();
            return _running;
        }
    }

    private async Task<T> AfterAsync(Task before)
    {
        // Do not continue synchronously: the caller still holds the lock, and has to store this task first.
        await Task.Yield();
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task<T> run;
        lock (_gate)
        {
            // Clear this first, so that the next caller tries again if no thread can be created now.
            _next = null;
            run = _running = Begin();
        }

        return await run;
    }

    private Task<T> Begin() => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
