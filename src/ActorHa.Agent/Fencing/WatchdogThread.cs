using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Setup.Watchdogs;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Fencing;

/// <summary>
/// Feeds the watchdog on a dedicated thread, which no actor or driver can block. It feeds until a deadline that only the decision loop
/// extends, so the feeding ends if that loop stalls. It starts before the rest of the agent, with the previous agent's deadline.
/// </summary>
public sealed class WatchdogThread : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(2);

    private readonly WatchdogController _controller;
    private readonly FeedDeadlineFile? _deadline;
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread _thread;
    private WatchdogOrder _order;
    private volatile Listener? _listener;
    private volatile bool _stop;

    /// <summary>The bug that has ended the feeding. Only the watchdog's thread uses this field and the next.</summary>
    private Exception? _failure;

    /// <summary>The last report that the listener got.</summary>
    private WatchdogReport _reported = WatchdogReport.Closed;

    /// <summary>Starts the thread. Without an order or an inherited deadline, it touches only an idle timer.</summary>
    /// <param name="make">Makes the device.</param>
    /// <param name="now">The clock of the orders' deadlines.</param>
    /// <param name="idle">Passes an idle timer on from one agent to the next.</param>
    /// <param name="deadline">Passes the permission to feed on from one agent to the next.</param>
    public WatchdogThread(
        Func<WatchdogConfig, IWatchdogDevice> make, Func<Instant> now, IdleWatchdogFile? idle = null, FeedDeadlineFile? deadline = null)
    {
        _deadline = deadline;
        _order = deadline?.Inherited ?? WatchdogOrder.Nothing;
        _controller = new WatchdogController(make, () => Volatile.Read(ref _order), now, idle);
        _thread = new Thread(Run) { Name = "watchdog", IsBackground = true };
        _thread.Start();
    }

    /// <summary>The previous agent's deadline; null if it has left none.</summary>
    public Instant? InheritedFeedUntil => _deadline?.Inherited?.Until;

    private ILogger Log => _listener?.Log ?? NullLogger.Instance;

    /// <summary>Reports the device's current state, and each change from now on. Call it once.</summary>
    /// <param name="onReport">Called on the watchdog's thread. It must not block.</param>
    /// <param name="log">The log.</param>
    public void Connect(Action<WatchdogReport> onReport, ILogger log)
    {
        if (_deadline?.Inherited is { } inherited) WatchdogLog.Ordered(log, inherited.Mode, inherited.Because);
        _listener = new(onReport, log);
        _wake.Set();
    }

    /// <summary>Replaces the order. When this method returns, it binds this agent and the next. Only one thread may call it.</summary>
    /// <exception cref="IOException">The next agent could feed for longer than this order permits.</exception>
    public void Hold(WatchdogOrder order)
    {
        var before = Interlocked.Exchange(ref _order, order);
        _deadline?.Store(order);
        if (before.Mode != order.Mode) WatchdogLog.Ordered(Log, order.Mode, order.Because);
        // A new deadline alone does not wake the thread, whose next step is at most 250 ms away.
        if (before.Mode != order.Mode || order.Mode == WatchdogMode.Hold) _wake.Set();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop = true;
        _wake.Set();
        if (!_thread.Join(JoinTimeout)) { WatchdogLog.Stuck(Log); return; }
        _controller.Dispose();
        _wake.Dispose();
    }

    private void Run()
    {
        Heartbeats.ThreadPriority.RaiseNice();
        var previous = WatchdogReport.Closed;
        while (!_stop)
        {
            var report = Step();
            Report(report);
            // Opening a device that systemd has kept does not feed it, so the first feeding follows at once.
            var hasOpened = report.Condition == WatchdogCondition.Live && previous.Condition != WatchdogCondition.Live;
            previous = report;
            if (!hasOpened) _wake.WaitOne(Interval);
        }
    }

    private WatchdogReport Step()
    {
        try
        {
            if (_failure is null) return _controller.Step();
        }
        catch (Exception e) // This is a bug: stop feeding, and tell the decision loop.
        {
            _failure = e;
        }
        return new WatchdogReport(WatchdogCondition.Failed, TimeSpan.Zero, _failure.Message);
    }

    private void Report(WatchdogReport report)
    {
        if (_listener is not { } listener || report == _reported) return;
        _reported = report;
        if (_failure is null) WatchdogLog.Stands(listener.Log, report.Condition, report.Detail);
        else WatchdogLog.Failed(listener.Log, _failure);
        listener.OnReport(report);
    }

    private sealed record Listener(Action<WatchdogReport> OnReport, ILogger Log);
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
