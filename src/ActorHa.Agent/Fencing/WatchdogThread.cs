using ActorHa.Core;
using ActorHa.Ports;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Fencing;

/// <summary>
/// Feeds the watchdog on a dedicated thread, which no actor or driver can block. It feeds until a deadline that the decision loop extends
/// with each committed write, so the feeding ends if that loop stalls.
/// </summary>
public sealed class WatchdogThread : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(2);

    private readonly WatchdogController _controller;
    private readonly Action<WatchdogReport> _onReport;
    private readonly ILogger _log;
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread _thread;
    private WatchdogOrder _order = WatchdogOrder.Nothing;
    private volatile bool _stop;

    /// <summary>Starts the thread; before its first order, it touches only an idle timer.</summary>
    /// <param name="make">Makes the device.</param>
    /// <param name="onReport">Called on the watchdog's thread when the device's state changes. It must not block.</param>
    /// <param name="now">The clock of the orders' deadlines.</param>
    /// <param name="log">The log.</param>
    /// <param name="idle">Passes an idle timer on from one agent to the next.</param>
    public WatchdogThread(
        Func<WatchdogConfig, IWatchdogDevice> make,
        Action<WatchdogReport> onReport,
        Func<Instant> now,
        ILogger log,
        IdleWatchdogFile? idle = null)
    {
        (_onReport, _log) = (onReport, log);
        _controller = new WatchdogController(make, () => Volatile.Read(ref _order), now, idle);
        _thread = new Thread(Run) { Name = "watchdog", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Replaces the order, which is in force when this method returns. Any thread may call it.</summary>
    public void Hold(WatchdogOrder order)
    {
        var before = Interlocked.Exchange(ref _order, order);
        if (before.Mode != order.Mode) WatchdogLog.Ordered(_log, order.Mode, order.Because);
        // A new deadline alone does not wake the thread, whose next step is at most 250 ms away.
        if (before.Mode != order.Mode || order.Mode == WatchdogMode.Hold) _wake.Set();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop = true;
        _wake.Set();
        if (!_thread.Join(JoinTimeout)) { WatchdogLog.Stuck(_log); return; }
        _controller.Dispose();
        _wake.Dispose();
    }

    private void Run()
    {
        var reported = WatchdogReport.Closed;
        while (!_stop)
        {
            try
            {
                var report = _controller.Step();
                if (report != reported)
                {
                    reported = report;
                    WatchdogLog.Stands(_log, report.Condition, report.Detail);
                    _onReport(report);
                }
            }
            catch (Exception e) // This is a bug: stop feeding, and tell the decision loop.
            {
                WatchdogLog.Failed(_log, e);
                _onReport(new WatchdogReport(WatchdogCondition.Failed, TimeSpan.Zero, e.Message));
                return;
            }
            _wake.WaitOne(Interval);
        }
    }
}

/// <summary>The watchdog's log events, numbers 320 to 329.</summary>
internal static partial class WatchdogLog
{
    [LoggerMessage(320, LogLevel.Information, "watchdog: {Mode} ({Because})")]
    public static partial void Ordered(ILogger log, WatchdogMode mode, string because);

    [LoggerMessage(321, LogLevel.Warning, "watchdog: {Condition}: {Detail}")]
    public static partial void Stands(ILogger log, WatchdogCondition condition, string detail);

    [LoggerMessage(322, LogLevel.Critical, "the watchdog's thread failed: the watchdog is no longer fed")]
    public static partial void Failed(ILogger log, Exception cause);

    [LoggerMessage(323, LogLevel.Error, "the watchdog's thread did not end in time")]
    public static partial void Stuck(ILogger log);
}
