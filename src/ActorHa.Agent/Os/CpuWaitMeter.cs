using System.Globalization;
using System.Text;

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
        foreach (var thread in ListThreads())
            if (Nanoseconds(thread) is { } waited) now[thread] = waited;
        var longest = now.Select(thread => thread.Value - _waited.GetValueOrDefault(thread.Key)).Append(0).Max();
        _waited = now;
        return TimeSpan.FromTicks(longest / TimeSpan.NanosecondsPerTick);
    }

    private string[] ListThreads()
    {
        try
        {
            return Directory.Exists(threads) ? Directory.GetDirectories(threads) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An agent without free file descriptors must go on.
            return [];
        }
    }

    private static long? Nanoseconds(string thread)
    {
        try
        {
            // File.ReadAllText would allocate kilobytes of buffers for each thread in every second.
            using var file = File.OpenHandle(Path.Combine(thread, "schedstat"));
            Span<byte> bytes = stackalloc byte[64];
            var length = RandomAccess.Read(file, bytes, 0);
            // Time on a processor, time in the run queue, number of time slices.
            var fields = Encoding.ASCII.GetString(bytes[..length]).Split(' ');
            return fields.Length > 1 && long.TryParse(fields[1], CultureInfo.InvariantCulture, out var waited) ? waited : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
