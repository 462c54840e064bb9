using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Modules;

/// <summary>Background work that runs until it is cancelled, or returns because it has nothing to do. It may be started again.</summary>
public delegate Task BackgroundJob(CancellationToken stop);

/// <summary>
/// Runs the agent's background jobs. One that throws is restarted with exponential back-off, and one that keeps throwing raises an alarm.
/// The decision loop, the heartbeat and the fencers are no jobs: if one of them fails, the agent exits.
/// </summary>
public sealed class JobSupervisor(MemberName self, TimeProvider time, ILogger log)
{
    private const int FailuresForAlarm = 3;
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);

    /// <summary>A job that has run this long has recovered. It is longer than the interval of the slowest periodic job.</summary>
    private static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(3);

    private readonly List<Entry> _jobs = [];

    /// <summary>Wraps each job, by its name. Tests inject failures with it.</summary>
    public Func<string, BackgroundJob, BackgroundJob>? Decorate { get; init; }

    /// <summary>One alarm for each job that keeps failing.</summary>
    public IEnumerable<AlarmDto> Alarms =>
        from job in _jobs
        let failures = Recent(job.Failures)
        where failures?.Count >= FailuresForAlarm
        select AlarmKind.JobFailing.Raise(
            $"the background job \"{job.Name}\" keeps failing on {self}: {failures.Message}", $"{job.Name} on {self}");

    /// <summary>Adds a job, before <see cref="RunAsync"/>.</summary>
    public void Add(string name, BackgroundJob job) => _jobs.Add(new Entry(name, Decorate?.Invoke(name, job) ?? job));

    /// <summary>Starts all jobs in the order in which they were added. Completes when all have ended, and never throws.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(_jobs.Select(job => SuperviseAsync(job, stop)));

    private async Task SuperviseAsync(Entry job, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await job.Run(stop);
                return;
            }
            catch (Exception cause) // Whatever a job throws, the others and the decision loop go on.
            {
                if (stop.IsCancellationRequested) return;
                var count = (Recent(job.Failures)?.Count ?? 0) + 1;
                var pause = TimeSpan.FromSeconds(Math.Min(FirstPause.TotalSeconds * Math.Pow(2, count - 1), MaxPause.TotalSeconds));
                var delay = Task.Delay(pause, time, stop);
                job.Failures = new Failures(count, PlainText.Short(FailureText.Of(cause), 200), time.GetTimestamp(), pause);
                JobLog.Failed(log, cause, job.Name, pause.TotalSeconds);
                await delay.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private Failures? Recent(Failures? failures) =>
        failures is not null && time.GetElapsedTime(failures.Last) < failures.Pause + StableAfter ? failures : null;

    private sealed record Failures(int Count, string Message, long Last, TimeSpan Pause);

    private sealed record Entry(string Name, BackgroundJob Run)
    {
        public volatile Failures? Failures;
    }
}

internal static partial class JobLog
{
    [LoggerMessage(5, LogLevel.Error, "the background job \"{Job}\" failed; restarting it in {Seconds} s")]
    public static partial void Failed(ILogger log, Exception cause, string job, double seconds);
}
