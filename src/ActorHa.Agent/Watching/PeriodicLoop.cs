namespace ActorHa.Agent.Watching;

/// <summary>How those work who look at something again and again while the agent runs.</summary>
internal static class PeriodicLoop
{
    /// <summary>Looks at once, or after the first pause, and then so often, until cancelled.</summary>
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

    /// <summary>The same for a look that waits for nothing.</summary>
    public static Task RunAsync(TimeSpan every, TimeProvider time, Action look, CancellationToken cancel, bool atOnce = true) =>
        RunAsync(every, time, () =>
        {
            look();
            return Task.CompletedTask;
        }, cancel, atOnce);
}
