namespace ActorHa;

/// <summary>Waits for work that goes on if it is late.</summary>
internal static class TaskWaits
{
    /// <summary>Whether the task has ended in time, in whatever way. Neither its failure nor a cancellation throws.</summary>
    public static Task<bool> EndsWithinAsync(this Task task, TimeSpan timeout, CancellationToken cancel = default) =>
        task.EndsWithinAsync(timeout, TimeProvider.System, cancel);

    /// <summary>The same, on that clock.</summary>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan timeout, TimeProvider time, CancellationToken cancel = default)
    {
        await task.WaitAsync(timeout, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
