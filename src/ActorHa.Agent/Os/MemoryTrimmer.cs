using System.Runtime.InteropServices;

namespace ActorHa.Agent.Os;

/// <summary>
/// Returns the free memory of the C library's heap to the system; the runtime's compiler leaves much of it behind. The variables
/// <c>MALLOC_*</c> would do the same, but QEMU and fence agents would inherit them.
/// </summary>
internal static partial class MemoryTrimmer
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>Runs until cancelled.</summary>
    public static async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        for (var isFirst = true; await timer.WaitForNextTickAsync(stop); isFirst = false)
        {
            // Once, for what the start has left. It pauses the agent as long as any full collection.
            if (isFirst) GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            try
            {
                _ = Trim(0);
            }
            catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
            {
                // Only glibc has it.
                timer.Period = Timeout.InfiniteTimeSpan;
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int Trim(nuint keep);
}
