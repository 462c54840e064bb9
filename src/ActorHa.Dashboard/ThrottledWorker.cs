using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorHa.Dashboard;

/// <summary>A worker's queue is full.</summary>
internal sealed class DashboardBusyException() : Exception("The dashboard is busy. Try again in a moment.");

/// <summary>
/// Runs expensive or blocking jobs on a dedicated thread, because the agent's actors need the pool. After each job it pauses for as long
/// as the job took, up to a second, so that clients can use at most half a processor.
/// </summary>
internal sealed class ThrottledWorker : IDisposable
{
    private static readonly TimeSpan MaxRest = TimeSpan.FromSeconds(1);

    private readonly BlockingCollection<Action> _queue;

    public ThrottledWorker(string name, int maxWaiting)
    {
        _queue = new(maxWaiting);
        new Thread(Work) { Name = name, IsBackground = true }.Start();
    }

    /// <summary>The job's result.</summary>
    /// <exception cref="DashboardBusyException">Too many jobs are waiting.</exception>
    public Task<T> RunAsync<T>(Func<T> job)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        return _queue.TryAdd(Run) ? result.Task : Task.FromException<T>(new DashboardBusyException());

        void Run()
        {
            try
            {
                result.SetResult(job());
            }
            catch (Exception e) // The exception goes to the caller, and must not end the process.
            {
                result.SetException(e);
            }
        }
    }

    public void Dispose() => _queue.CompleteAdding();

    private void Work()
    {
        foreach (var job in _queue.GetConsumingEnumerable())
        {
            var began = Stopwatch.GetTimestamp();
            job();
            var took = Stopwatch.GetElapsedTime(began);
            // This limits the thread's share of a processor; it waits for no event.
            Thread.Sleep(took < MaxRest ? took : MaxRest);
        }
    }
}
