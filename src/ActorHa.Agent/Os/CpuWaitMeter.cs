using System.Globalization;

namespace ActorHa.Agent.Os;

/// <summary>How long this process's threads were ready to run and got no processor, by the kernel's scheduler statistics.</summary>
/// <param name="threads">The folder with one folder for each thread.</param>
public sealed class CpuWaitMeter(string threads = "/proc/self/task")
{
    private Dictionary<string, long> _waited = [];

    /// <summary>The longest wait of any one thread since the last call; zero where the kernel does not say.</summary>
    public TimeSpan SinceLastCall()
    {
        var now = new Dictionary<string, long>();
        foreach (var thread in Directory.Exists(threads) ? Directory.GetDirectories(threads) : [])
            if (Nanoseconds(thread) is { } waited) now[thread] = waited;
        var longest = now.Select(thread => thread.Value - _waited.GetValueOrDefault(thread.Key)).Append(0).Max();
        _waited = now;
        return TimeSpan.FromTicks(longest / TimeSpan.NanosecondsPerTick);
    }

    private static long? Nanoseconds(string thread)
    {
        try
        {
            // Time on a processor, time in the run queue, number of time slices.
            var fields = File.ReadAllText(Path.Combine(thread, "schedstat")).Split(' ');
            return fields.Length > 1 && long.TryParse(fields[1], CultureInfo.InvariantCulture, out var waited) ? waited : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
