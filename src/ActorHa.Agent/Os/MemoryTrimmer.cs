using System.Runtime.InteropServices;

namespace ActorHa.Agent.Os;

/// <summary>
/// Returns free memory to the system. The runtime's compiler leaves much of it in the C library's heap; the variables <c>MALLOC_*</c>
/// would trim that too, but QEMU and fence agents would inherit them.
/// </summary>
internal static partial class MemoryTrimmer
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>Call this before starting threads. Each would otherwise get its own arena, whose free end cannot be trimmed.</summary>
    public static void UseOneArena()
    {
        const int trimThreshold = -1, mmapThreshold = -3, arenaMax = -8, threshold = 64 * 1024;
        CallGlibc(() => SetOption(arenaMax, 1) + SetOption(trimThreshold, threshold) + SetOption(mmapThreshold, threshold));
    }

    /// <summary>Runs until cancelled.</summary>
    public static async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        await timer.WaitForNextTickAsync(stop);
        // An idle agent would keep the garbage of its start for hours. The collection runs only once, because it pauses the heartbeats.
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        do CallGlibc(() => Trim(0));
        while (await timer.WaitForNextTickAsync(stop));
    }

    private static void CallGlibc(Func<int> call)
    {
        try
        {
            _ = call();
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            // Other C libraries manage their heaps differently.
        }
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetOption(int option, int value);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int Trim(nuint keep);
}
