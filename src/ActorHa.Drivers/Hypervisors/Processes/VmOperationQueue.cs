using System.Diagnostics.CodeAnalysis;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Runs the starts and stops of one VM, one at a time. A stop cancels every earlier start, including the running one, so no earlier order
/// can take effect after the stop's answer. A kill ends the grace period of any earlier stop.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Lives as long as the driver; a semaphore without a wait handle holds nothing.")]
internal sealed class VmOperationQueue
{
    /// <summary>How long a stop waits to learn whether an exit was a migration. That normally takes two seconds at most.</summary>
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _stateLock = new();
    private readonly Lock _cancelLock = new();
    private readonly SingleFlightWorker<string?> _flush;
    private readonly Dictionary<int, Task> _listings = [];
    private readonly SemaphoreSlim _turn = new(1);
    private long _newestStart;
    private long _cancelledUpTo;
    private CancellationTokenSource? _starting;
    private CancellationTokenSource? _grace;
    private int _kills;
    private Task<MigrationExit>[] _ends = [];

    /// <summary>A listing has failed since the last flush began, so <see cref="Images"/> may be incomplete.</summary>
    private bool _hasUnknownImages;

    internal VmOperationQueue(Func<IEnumerable<string>, string?> flush, Action flushHost) => _flush = new SingleFlightWorker<string?>(() =>
    {
        if (Interlocked.Exchange(ref _hasUnknownImages, false)) flushHost();
        return flush(Images);
    });

    /// <summary>Images of its last process here: they are flushed at a stop even when that process ended by itself.</summary>
    internal IReadOnlyCollection<string> Images { get; private set; } = [];

    /// <summary>Replaces the known images with those of a new process.</summary>
    internal void ResetImages(IReadOnlyCollection<string> images)
    {
        lock (_stateLock) Images = images;
    }

    /// <summary>Adds images that the next stop must flush.</summary>
    internal void AddImages(IEnumerable<string> images)
    {
        lock (_stateLock) Images = new HashSet<string>([.. Images, .. images]);
    }

    /// <summary>A process of the VM has ended; <paramref name="departure"/> says whether by a migration.</summary>
    internal void NoteEnd(Task<MigrationExit> departure)
    {
        lock (_stateLock)
        {
            var highest = _ends.Where(end => end.IsCompletedSuccessfully).OrderBy(end => end.Result).TakeLast(1);
            // Collect the pending tasks first: one that completes in between is then kept twice instead of being lost.
            _ends = [.. _ends.Where(end => !end.IsCompleted), .. highest, departure];
        }
    }

    /// <summary>Forgets earlier exits when a start begins. The cluster has dealt with them before it ordered the start.</summary>
    internal void ForgetEnds()
    {
        lock (_stateLock) _ends = [];
    }

    /// <summary>Whether a process has ended by a migration since the last start. Every stop repeats it.</summary>
    internal async Task<MigrationExit> DepartureAsync()
    {
        var all = Task.WhenAll(Volatile.Read(ref _ends));
        await all.EndsWithinAsync(EndTimeout);
        return all.IsCompletedSuccessfully ? all.Result.DefaultIfEmpty().Max() : MigrationExit.Possible;
    }

    /// <summary>
    /// Flushes all images in a run that begins after this call. Runs are shared, because a flush may hang and stops are retried each
    /// second.
    /// </summary>
    internal Task<string?> FlushAsync() => _flush.RunAsync();

    /// <summary>Adds a process's open files to the images, on a separate thread. A listing that is still running is reused.</summary>
    internal Task ListAsync(int pid, Func<int, List<string>> list)
    {
        if (!_listings.TryGetValue(pid, out var listing) || listing.IsCompleted)
            _listings[pid] = listing = Task.Factory.StartNew(
                () => AddImages(list(pid)), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return listing;
    }

    /// <summary>
    /// Processes whose files are still being listed. Call it once they have exited. A listing that has failed cannot be repeated then, so
    /// the next flush covers the whole host.
    /// </summary>
    internal List<int> Unlisted()
    {
        foreach (var (pid, listing) in _listings)
        {
            if (!listing.IsCompleted) continue;
            if (listing.Exception is not null) Volatile.Write(ref _hasUnknownImages, true);
            _listings.Remove(pid);
        }
        return [.. _listings.Keys];
    }

    /// <summary>
    /// Queues a start. If a stop is requested before it runs, returns the result of <paramref name="whenOvertaken"/> instead.
    /// </summary>
    internal async Task<T> StartAsync<T>(Func<CancellationToken, Task<T>> start, Func<T> whenOvertaken, CancellationToken cancel)
    {
        var number = Interlocked.Increment(ref _newestStart);
        await _turn.WaitAsync(cancel);
        try
        {
            using var cancelStart = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            // Both sides use full memory barriers: either the stop sees this start and cancels it, or this start sees the stop.
            Interlocked.Exchange(ref _starting, cancelStart);
            try
            {
                var isOvertakenByStop = number <= Interlocked.Read(ref _cancelledUpTo);
                if (isOvertakenByStop) return whenOvertaken();
                return await Task.Run(() => start(cancelStart.Token), CancellationToken.None);
            }
            finally
            {
                Interlocked.Exchange(ref _starting, null);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Cancels the running start and all queued ones, and then runs a stop.</summary>
    /// <param name="kill">Whether this stop has no grace period. It then also ends the grace period of all earlier stops.</param>
    /// <param name="stop">Stops the VM. Its token is cancelled to end the grace period.</param>
    /// <param name="cancel">Ends the waiting for the turn.</param>
    internal async Task<T> StopAsync<T>(bool kill, Func<CancellationToken, Task<T>> stop, CancellationToken cancel)
    {
        // The lock prevents this race:
        // 1. Stop A reads the number of the newest start.
        // 2. Another start is queued, and stop B cancels it by writing its number.
        // 3. Stop A writes the older number, and the cancelled start is valid again.
        lock (_cancelLock) Interlocked.Exchange(ref _cancelledUpTo, Interlocked.Read(ref _newestStart));
        Cancel(ref _starting);
        if (kill) Interlocked.Increment(ref _kills);
        try
        {
            if (kill) Cancel(ref _grace);
            await _turn.WaitAsync(cancel);
            try
            {
                using var grace = new CancellationTokenSource();
                // Both sides use full memory barriers: either the kill sees this stop and ends its grace, or this stop sees the kill.
                Interlocked.Exchange(ref _grace, grace);
                if (Volatile.Read(ref _kills) > 0) await grace.CancelAsync();
                try
                {
                    return await Task.Run(() => stop(grace.Token), CancellationToken.None);
                }
                finally
                {
                    Interlocked.Exchange(ref _grace, null);
                }
            }
            finally
            {
                _turn.Release();
            }
        }
        finally
        {
            if (kill) Interlocked.Decrement(ref _kills);
        }
    }

    private static void Cancel(ref CancellationTokenSource? source)
    {
        try
        {
            Interlocked.CompareExchange(ref source, null, null)?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The operation has just finished.
        }
    }
}
