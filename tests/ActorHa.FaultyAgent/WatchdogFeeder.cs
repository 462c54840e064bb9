using System.Diagnostics;
using ActorHa.Agent.Fencing;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Watchdog;
using ActorHa.Ports;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.FaultyAgent;

/// <summary>
/// The agent's watchdog thread and driver on <c>/dev/watchdog0</c>, without the rest of the agent, for ops/test-watchdog. It feeds for
/// longer than the timer's promise, prints "steady", and goes on until a line on its input says that the quorum is lost.
/// </summary>
internal static class WatchdogFeeder
{
    public static async Task<int> RunAsync(TimeSpan timeout)
    {
        var (began, live) = (Stopwatch.GetTimestamp(), new TaskCompletionSource<WatchdogReport>());
        var config = new WatchdogConfig("/dev/watchdog0", timeout, ForceSoftdog: true, NeedsNowayout: true);
        using var thread = new WatchdogThread(c => new Announced(new LinuxWatchdog(c.Device)), Now);
        thread.Connect(Report, NullLogger.Instance);
        thread.Hold(new(WatchdogMode.Hold, config, timeout, default, "to be armed"));
        var promise = (await live.Task.WaitAsync(TimeSpan.FromMinutes(1))).Timeout;
        Console.WriteLine($"promise {promise.TotalMilliseconds:0}");

        var lost = Task.Run(Console.ReadLine);
        _ = Task.Delay(promise + TimeSpan.FromSeconds(1)).ContinueWith(_ => Console.WriteLine("steady"), TaskScheduler.Default);
        while (!lost.IsCompleted)
        {
            thread.Hold(new(WatchdogMode.Feed, config, promise, Now() + config.FeedTime(new Timers()), "a committed write"));
            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        await Task.Delay(Timeout.Infinite);
        return 1;

        Instant Now() => default(Instant) + Stopwatch.GetElapsedTime(began);

        void Report(WatchdogReport report)
        {
            Console.WriteLine($"{report.Condition}: {report.Detail}");
            if (report.Condition == WatchdogCondition.Live) live.TrySetResult(report);
        }
    }

    /// <summary>Prints "fed" after each feeding.</summary>
    private sealed class Announced(IWatchdogDevice device) : IWatchdogDevice
    {
        public WatchdogFacts Look() => device.Look();

        public WatchdogFacts Open() => device.Open();

        public TimeSpan ReadTimeout() => device.ReadTimeout();

        public void SetTimeout(TimeSpan timeout) => device.SetTimeout(timeout);

        public bool ClearPretimeout() => device.ClearPretimeout();

        public void Feed()
        {
            device.Feed();
            Console.WriteLine("fed");
        }

        public bool Release() => device.Release();

        public void Dispose() => device.Dispose();
    }
}
