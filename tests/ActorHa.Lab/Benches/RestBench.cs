using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorHa.Lab.Demo;

namespace ActorHa.Lab.Benches;

/// <summary>
/// What the members cost while nothing happens: every process of theirs that an installation would have as well, so
/// neither the VMs nor the lab's own init. Beside them run guests, referee and chassis, as hosts have other work too.
/// </summary>
public static class RestBench
{
    /// <summary>The runtime compiles what is called often for some minutes; by then it and the connections have settled.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(3);

    /// <summary>Clock ticks of /proc/PID/stat: sysconf(_SC_CLK_TCK), 100 on every Linux of our kinds.</summary>
    private const double TicksPerSecond = 100;

    /// <summary>Measures for a time.</summary>
    public static async Task<RestResult> RunAsync(RunningSite site, TimeSpan time, TimeSpan? settle = null)
    {
        var warmUp = settle ?? WarmUp;
        Bench.Progress($"at rest: {warmUp.TotalSeconds:0} s to settle, then {time.TotalSeconds:0} s measured");
        await Task.Delay(warmUp);
        var watched = (await site.Lab.StatusAsync()).Hosts
            .SelectMany(h => h.Processes.Where(IsOurs).Select(p => (Member: h.Name, p.Role, p.Pid))).ToList();
        var before = watched.ToDictionary(p => p.Pid, p => (Ticks: Ticks(p.Pid), Written: Written(p.Pid)));
        var start = Stopwatch.GetTimestamp();
        await Task.Delay(time);
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        var rows = watched.Select(p => Measure(p.Member, p.Role, p.Pid)).ToList();
        return new RestResult(seconds, Environment.ProcessorCount, File.ReadAllText("/proc/loadavg").Split(' ')[0], rows);

        RestRow Measure(string member, string role, int pid)
        {
            var percent = 100 * (Ticks(pid) - before[pid].Ticks) / TicksPerSecond / seconds;
            var megabytesADay = (Written(pid) - before[pid].Written) / 1e6 * TimeSpan.SecondsPerDay / seconds;
            return new(member, role, Memory(pid, "Rss:"), Memory(pid, "Pss:"), percent, OwnMemory(pid), megabytesADay);
        }
    }

    // init.sh and what it starts stand for systemd and its journal.
    private static bool IsOurs(HostProcess p) => p.Role is not ("init" or "bash" or "sleep") && !p.Role.StartsWith("vm:", StringComparison.Ordinal);

    /// <summary>proc(5): utime and stime are the fields 14 and 15; the name before them may hold blanks.</summary>
    private static long Ticks(int pid)
    {
        var stat = Read($"/proc/{pid}/stat");
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return long.Parse(fields[11], CultureInfo.InvariantCulture) + long.Parse(fields[12], CultureInfo.InvariantCulture);
    }

    /// <summary>proc_pid_io(5): the bytes of the pages that a process has changed. The file system adds its own journal.</summary>
    private static long Written(int pid)
    {
        const string Key = "write_bytes:";
        var line = Read($"/proc/{pid}/io").Split('\n').First(l => l.StartsWith(Key, StringComparison.Ordinal));
        return long.Parse(line[Key.Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>The memory of a process that no file backs, MiB.</summary>
    internal static double OwnMemory(int pid) => Memory(pid, "RssAnon:", "status") + Memory(pid, "RssShmem:", "status");

    private static double Memory(int pid, string key, string file = "smaps_rollup")
    {
        var line = Read($"/proc/{pid}/{file}").Split('\n').First(l => l.StartsWith(key, StringComparison.Ordinal));
        return double.Parse(line[key.Length..^"kB".Length], CultureInfo.InvariantCulture) / 1024;
    }

    private static string Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException e)
        {
            throw new LabException($"a member's process ended while it was measured: {e.Message}", e);
        }
    }
}

/// <summary>One process at rest; memory in MiB, processor in per cent of one. Its own memory is RssAnon + RssShmem.</summary>
public sealed record RestRow(
    string Member, string Process, double RssMb, double PssMb, double CpuPercent, double OwnMb = 0, double WrittenMbPerDay = 0);

/// <summary>Members at rest.</summary>
/// <param name="Seconds">How long it was measured.</param>
/// <param name="Processors">Processors of the machine.</param>
/// <param name="Load">Its load (1 min) at the end: far above the processors, the figures are those of cold caches.</param>
/// <param name="Processes">Process by process.</param>
public sealed record RestResult(double Seconds, int Processors, string Load, IReadOnlyList<RestRow> Processes) : BenchResult
{
    /// <summary>Sums per member.</summary>
    public IReadOnlyList<RestRow> Members =>
        [.. Processes.GroupBy(p => p.Member).Select(g => new RestRow(
            g.Key, "all", g.Sum(p => p.RssMb), g.Sum(p => p.PssMb), g.Sum(p => p.CpuPercent), g.Sum(p => p.OwnMb),
            g.Sum(p => p.WrittenMbPerDay)))];

    /// <inheritdoc/>
    public override string ToText()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"at rest, {Seconds:0} s; {Processors} processors, load {Load}\n");
        text.Append(CultureInfo.InvariantCulture,
            $"{"member",-12} {"process",-8} {"RSS MiB",8} {"own MiB",8} {"PSS MiB",8} {"% of one processor",19} {"MB written a day",17}\n");
        foreach (var p in Processes.Concat(Members).OrderBy(p => p.Member, StringComparer.Ordinal))
            text.Append(CultureInfo.InvariantCulture,
                $"{p.Member,-12} {p.Process,-8} {p.RssMb,8:0} {p.OwnMb,8:0} {p.PssMb,8:0} {p.CpuPercent,19:0.0} {p.WrittenMbPerDay,17:0}\n");
        return text.ToString();
    }
}
