using System.Diagnostics;
using ActorHa.Agent.Fencing;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Watchdog;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.FaultyAgent;

/// <summary>
/// The agent's watchdog thread and driver on <c>/dev/watchdog0</c>, without the rest of the agent, for ops/test-watchdog. It runs in the
/// agent's unit. A file takes the place of the journal: "feed" stands for committed writes, "release" for a host without guests, and
/// anything else for a lost quorum.
/// </summary>
internal static class WatchdogFeeder
{
    private const string OrderFile = "/run/feeder-order", ReportFile = "/run/feeder-report";

    public static async Task<int> RunAsync(TimeSpan timeout)
    {
        var store = DescriptorStore.OfThisProcess();
        var began = Stopwatch.GetTimestamp();
        var config = new WatchdogConfig("/dev/watchdog0", timeout, ForceSoftdog: true, NeedsNowayout: true);
        var feedFor = config.FeedTime(new Timers());
        using var thread = new WatchdogThread(c => new LinuxWatchdog(c.Device) { Store = store }, Report, Now, NullLogger.Instance);
        Report(WatchdogReport.Closed);
        var systemd = new SystemdNotifier();
        systemd.Notify(ServiceState.Ready);
        while (true)
        {
            var order = File.ReadAllText(OrderFile).Trim();
            if (order == "feed") thread.Hold(new(WatchdogMode.Feed, config, timeout, Now() + feedFor, "a committed write"));
            if (order == "release") thread.Hold(new(WatchdogMode.Release, config, timeout, default, "no VM is here"));
            systemd.Notify(new ServiceState("WATCHDOG=1"));
            await Task.Delay(TimeSpan.FromMilliseconds(500));
        }

        Instant Now() => default(Instant) + Stopwatch.GetElapsedTime(began);
    }

    private static void Report(WatchdogReport report) => File.WriteAllText(
        ReportFile, $"{report.Condition} timeout={report.Timeout.TotalSeconds:0} stays-open={report.StaysOpen} {report.Detail}\n");
}
