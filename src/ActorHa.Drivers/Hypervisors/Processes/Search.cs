namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Searches the process table, also where a process does not answer: its arguments lie in its memory, and while a stuck thread has that
/// locked, whoever reads them hangs (as <c>ps</c> does). A hung program that is no VM must not keep VMs from being started here.
/// </summary>
/// <param name="all">Looks at every process.</param>
/// <param name="likely">Looks only at those that may be looked for, by what the kernel tells without asking them.</param>
/// <param name="patience">With both together; the first has a quarter, so that a hung program does not make a host unwell.</param>
internal sealed class Search<T>(Func<List<T>> all, Func<List<T>> likely, TimeSpan patience)
{
    private readonly SingleFlightWorker<List<T>> _all = new(all), _likely = new(likely);
    private volatile Task _held = Task.CompletedTask;

    /// <exception cref="TimeoutException">One that may be looked for does not answer: nothing is known.</exception>
    internal async Task<List<T>> AskAsync(CancellationToken cancel)
    {
        // One that is held ends as soon as the process answers, and then all are looked at again.
        if (_held.IsCompleted)
        {
            var search = _all.Ask();
            try
            {
                return await search.WaitAsync(patience / 4, cancel);
            }
            catch (TimeoutException)
            {
                _held = search;
            }
        }

        return await _likely.Ask().WaitAsync(patience * 3 / 4, cancel);
    }
}
