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
        while (await timer.WaitForNextTickAsync(stop))
        {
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
