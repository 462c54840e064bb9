namespace ActorHa.Agent.Watching;

/// <summary>Runs the loop of a periodic background job.</summary>
internal static class PeriodicLoop
{
    /// <summary>Calls a function at an interval until cancelled, first at once or after one interval.</summary>
    public static async Task RunAsync(TimeSpan every, TimeProvider time, Func<Task> look, CancellationToken cancel, bool atOnce = true)
    {
        using var timer = new PeriodicTimer(every, time);
        try
        {
            if (atOnce) await look();
            while (await timer.WaitForNextTickAsync(cancel)) await look();
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The agent stops.
        }
    }

    /// <summary>Calls a synchronous function at an interval until cancelled.</summary>
    public static Task RunAsync(TimeSpan every, TimeProvider time, Action look, CancellationToken cancel, bool atOnce = true) =>
        RunAsync(every, time, () =>
        {
            look();
            return Task.CompletedTask;
        }, cancel, atOnce);
}
