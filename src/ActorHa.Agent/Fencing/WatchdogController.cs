using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Agent.Fencing;

/// <summary>
/// Applies the newest order to the watchdog device, one step per call. It checks the order and the clock before each action that restarts
/// the timer. The process may stall between that check and the action, and the other members' wait covers exactly one such stall
/// (<see cref="WatchdogTiming.Wait"/>).
/// </summary>
public sealed class WatchdogController(
    Func<WatchdogConfig, IWatchdogDevice> make, Func<WatchdogOrder> order, Func<Instant> now, IdleWatchdogFile? idle = null) : IDisposable
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(10);

    // The timeouts to try, longest first, for a timer that is not needed but cannot be disabled.
    private static readonly TimeSpan[] IdleTimeouts =
        [TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(1)];

    private IWatchdogDevice? _device;
    private string? _path;
    private WatchdogFacts? _facts;
    private bool _isChecked;

    /// <summary>What the timeout and the report allow for. Only <see cref="Open"/> changes it, so that both always agree.</summary>
    private int _expiries = 1;

    private bool _isTimeoutSet;
    private bool _isExtended;
    private string? _fault;
    private Instant? _retryAt;
    private Instant? _lookAt;
    private Instant? _lookForIdleAt;
    private WatchdogReport _live = WatchdogReport.Closed;

    /// <summary>Performs one step, and returns the device's state after it.</summary>
    public WatchdogReport Step()
    {
        var o = order();
        try
        {
            switch (o.Mode)
            {
                case WatchdogMode.Hold or WatchdogMode.Feed when o.Config is { } config && !IsCheckedFor(o):
                    Open(o, config);
                    break;
                case WatchdogMode.Hold when _device is { } device && _fault is not null:
                    // The device is unsuitable, but opening it has started its timer. No member relies on it, so it must not reset the
                    // host.
                    if (device.Release()) Close();
                    else device.Feed();
                    break;
                case WatchdogMode.Feed when _device is not null && _fault is not null:
                    break;
                case WatchdogMode.Hold or WatchdogMode.Feed when _device is { } device && !_isTimeoutSet:
                    Set(device, o);
                    break;
                case WatchdogMode.Hold or WatchdogMode.Feed when _device is { } device && o.MayFeed(now()):
                    device.Feed();
                    break;
                case WatchdogMode.Release when _device is { } device:
                    if (device.Release()) Forget();
                    else KeepIdle(device);
                    break;
                case WatchdogMode.Release when o.Config is { } config:
                    AdoptRunningTimer(config);
                    break;
                case WatchdogMode.Leave or WatchdogMode.Release when _device is null:
                    AdoptIdleTimer();
                    break;
                case WatchdogMode.Leave when _device is { } device && _isExtended:
                    device.Feed();
                    break;
            }
        }
        catch (WatchdogException e)
        {
            _device?.Dispose();
            Forget();
            Fault(e.Message);
        }
        if (_fault is { } fault) return new WatchdogReport(WatchdogCondition.Failed, TimeSpan.Zero, fault);
        return _isTimeoutSet ? _live with { Releases = o.Releases } : WatchdogReport.Closed;
    }

    /// <summary>
    /// Closes the device. If other members rely on the timer, it keeps its timeout. Otherwise it is disabled or given its longest
    /// timeout, so that no reset interrupts a shutdown.
    /// </summary>
    public void Dispose()
    {
        try
        {
            if (_device is { } device && order().Mode is WatchdogMode.Hold or WatchdogMode.Release && !device.Release())
                ExtendTimeout(device);
        }
        catch (WatchdogException)
        {
            // The agent is exiting and cannot report this. The timer keeps running.
        }
        _device?.Dispose();
        Forget();
    }

    private bool IsCheckedFor(WatchdogOrder o) => _isChecked && _expiries == WatchdogExpiries.Of(_facts!.Identity, o.FirmwareCountsTwice);

    private void Open(WatchdogOrder o, WatchdogConfig config)
    {
        if (_device is null)
        {
            if (now() < _retryAt) return;
            if (!Begin(config, facts => MayOpen(config, facts))) return;
        }
        (_isChecked, _isTimeoutSet, _isExtended, _fault) = (true, false, false, null);
        _expiries = WatchdogExpiries.Of(_facts!.Identity, o.FirmwareCountsTwice);
        if (Refusal(config, _facts) is { } why) { Fault(why); return; }
        var (set, runs) = (DeviceTime(o), _expiries);
        string[] parts =
        [
            $"{_path} ({_facts.Identity})",
            runs == 1 ? $"{set.TotalSeconds:0} s" : $"{set.TotalSeconds:0} s, which must run out {runs} times",
            .. _facts.Nowayout ? Array.Empty<string>() : ["can be disabled"],
        ];
        _live = new WatchdogReport(WatchdogCondition.Live, set * runs, string.Join(", ", parts))
        {
            Set = set,
            Device = _path!,
            Identity = PlainText.Short(_facts.Identity),
            StopsAtReboot = _facts.StopsAtReboot,
            StaysOpen = _facts.StaysOpen,
        };
        Set(_device!, o);
    }

    /// <summary>
    /// Takes over a timer that a crashed agent has left running, and that would reset this healthy host. The check is repeated, so that a
    /// missing or busy device is reported before it is needed.
    /// </summary>
    private void AdoptRunningTimer(WatchdogConfig config)
    {
        // This check has its own retry time, so that it does not delay opening the device for a new VM.
        if (now() < _lookAt) return;
        (_fault, _lookAt) = (null, now() + Retry);
        Begin(config, looked => looked.Running && order().Mode == WatchdogMode.Release);
    }

    /// <summary>
    /// Takes over a timer that an earlier agent has released. This needs neither the journal nor a majority, because arming sets a shorter
    /// timeout first.
    /// </summary>
    private void AdoptIdleTimer()
    {
        if (now() < _lookForIdleAt) return;
        _lookForIdleAt = now() + Retry;
        if (idle?.Read() is not { } config) return;
        (_fault, _retryAt) = (null, null);
        _isExtended = Begin(config, looked => looked.IsIdle);
    }

    /// <summary>
    /// Feeds an unneeded timer that cannot be disabled. Its timeout is extended, so that after a crash the next agent has time to start,
    /// even on a busy host. The device is checked and set again before its next use.
    /// </summary>
    private void KeepIdle(IWatchdogDevice device)
    {
        (_isChecked, _isTimeoutSet) = (false, false);
        if (_isExtended) device.Feed();
        else ExtendTimeout(device);
        _isExtended = true;
    }

    private bool MayOpen(WatchdogConfig config, WatchdogFacts facts)
    {
        if (Refusal(config, facts) is { } refusal) throw new WatchdogException(refusal);
        return order().MayFeed(now());
    }

    private bool Begin(WatchdogConfig config, Func<WatchdogFacts, bool> shouldOpen)
    {
        var device = make(config);
        var ours = false;
        try
        {
            if (!shouldOpen(device.Look())) return false;
            (_facts, _path) = (device.Open(), config.Device);
            return ours = true;
        }
        finally
        {
            if (ours) _device = device;
            else device.Dispose();
        }
    }

    /// <summary>Sets the timeout and reads it back, because the other members' wait depends on it.</summary>
    private void Set(IWatchdogDevice device, WatchdogOrder o)
    {
        // HPE's pretimeout comes 9 s before the timeout and panics the host, so one missed second would be enough.
        if (_facts!.Pretimeout > TimeSpan.Zero)
        {
            if (!order().MayFeed(now())) return;
            if (!device.ClearPretimeout())
            {
                Fault($"{_path} ({_facts.Identity}) keeps its pretimeout, which can crash the host: load its driver with pretimeout=0");
                return;
            }
            _facts = _facts with { Pretimeout = TimeSpan.Zero };
        }
        var time = DeviceTime(o);
        if (device.ReadTimeout() != time)
        {
            if (!order().MayFeed(now())) return;
            device.SetTimeout(time);
        }
        var taken = device.ReadTimeout();
        if (taken == time) _isTimeoutSet = true;
        else Fault(
            $"the device set {taken.TotalSeconds:0} s instead of a timeout of {time.TotalSeconds:0} s: "
            + "configure a timeout that it supports");
    }

    /// <summary>
    /// The timeout to set on the device. An order carries the total time until the reset, which may span several expiries.
    /// </summary>
    private TimeSpan DeviceTime(WatchdogOrder o) => TimeSpan.FromSeconds(Math.Floor(o.Timeout.TotalSeconds / _expiries));

    private static string? Refusal(WatchdogConfig config, WatchdogFacts facts) => facts switch
    {
        { Identity: WatchdogProtection.SoftwareIdentity } when !config.ForceSoftdog =>
            $"{config.Device} is the kernel's software timer, which dies with the kernel that it should reset: "
            + "load a hardware driver, or force-softdog = yes",
        { IsAlarmOnly: true } =>
            $"{config.Device} ({facts.Identity}) only raises an alarm, and cannot reset the host: run actorha watchdog setup",
        { Nowayout: false } when config.NeedsNowayout =>
            $"{config.Device} ({facts.Identity}) can be disabled by any process: load its driver with nowayout=1, or nowayout = no",
        { Nowayout: false, MagicClose: false } =>
            $"{config.Device} ({facts.Identity}) stops when its device is closed: an agent that dies would disarm it; "
            + "load its driver with nowayout=1",
        _ => null,
    };

    private void Fault(string why) => (_fault, _retryAt) = (why, now() + Retry);

    private void ExtendTimeout(IWatchdogDevice device)
    {
        idle?.Write(_path!);
        foreach (var timeout in IdleTimeouts.TakeWhile(f => f > device.ReadTimeout()))
        {
            try
            {
                device.SetTimeout(timeout);
                return;
            }
            catch (WatchdogException)
            {
                // The device does not support this timeout, so the next shorter one is tried.
            }
        }
    }

    private void Close() => (_device, _facts, _isChecked, _isTimeoutSet, _isExtended) = (null, null, false, false, false);

    private void Forget()
    {
        Close();
        (_fault, _retryAt) = (null, null);
    }
}
