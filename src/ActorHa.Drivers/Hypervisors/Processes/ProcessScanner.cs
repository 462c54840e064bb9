namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Scans the process table, with a fallback for processes that hang. Reading a process's arguments blocks while a stuck thread has locked
/// its memory (<c>ps</c> hangs too). A hung program that is no VM must not keep VMs from starting on this host.
/// </summary>
/// <param name="all">Looks at every process.</param>
/// <param name="likely">The fallback: reads only likely candidates, which it chooses by data that never blocks.</param>
/// <param name="timeout">
/// For both scans together. The full scan gets a quarter, so that a hung program does not make the host unhealthy.
/// </param>
internal sealed class ProcessScanner<T>(Func<List<T>> all, Func<List<T>> likely, TimeSpan timeout)
{
    private readonly SingleFlightWorker<List<T>> _all = new(all), _likely = new(likely);
    private volatile Task _stuckScan = Task.CompletedTask;

    /// <exception cref="TimeoutException">A likely candidate hangs too, so the result is unknown.</exception>
    internal async Task<List<T>> AskAsync(CancellationToken cancel)
    {
        // Skip the full scan while an earlier one hangs. That one ends as soon as the stuck process can be read.
        if (_stuckScan.IsCompleted)
        {
            var search = _all.RunAsync();
            try
            {
                return await search.WaitAsync(timeout / 4, cancel);
            }
            catch (TimeoutException)
            {
                _stuckScan = search;
            }
        }

        return await _likely.RunAsync().WaitAsync(timeout * 3 / 4, cancel);
    }
}
