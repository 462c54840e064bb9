using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Fencing;

/// <summary>
/// Carries the order for the watchdog's device out, one step a turn. Before each act that restarts the timer it looks at
/// the newest order and the clock: between that look and the act it may be paused, and the waiting of the others covers
/// exactly one such pause (<see cref="WatchdogTiming.Wait"/>).
/// </summary>
public sealed class WatchdogController(
    Func<WatchdogConfig, IWatchdogDevice> make, Func<WatchdogOrder> order, Func<Instant> now) : IDisposable
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(10);

    // Longest first: how long the host lives on without an agent when its timer cannot be switched off.
    private static readonly TimeSpan[] Farewells = [TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(1)];

    private IWatchdogDevice? _device;
    private string? _path;
    private WatchdogFacts? _facts;
    private bool _vetted;
    private bool _set;
    private bool _stretched;
    private string? _fault;
    private Instant? _retryAt;
    private Instant? _lookAt;
    private WatchdogReport _live = WatchdogReport.Closed;

    /// <summary>One step; returns how the device stands after it.</summary>
    public WatchdogReport Turn()
    {
        var o = order();
        try
        {
            switch (o.Mode)
            {
                case WatchdogMode.Hold or WatchdogMode.Feed when o.Config is { } config && !_vetted:
                    Open(o, config);
                    break;
                case WatchdogMode.Hold when _device is { } device && _fault is not null:
                    // Refused, but it runs now: without a promise it may be switched off, and must not reset the host.
                    if (device.Release()) Close();
                    else device.Feed();
                    break;
                case WatchdogMode.Feed when _device is not null && _fault is not null:
                    break;
                case WatchdogMode.Hold or WatchdogMode.Feed when _device is { } device && !_set:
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
                    TakeUp(config);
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
        return _set ? _live with { Releases = o.Releases } : WatchdogReport.Closed;
    }

    /// <summary>
    /// The agent ends. Where a promise binds, the timer keeps its time-out; else it is switched off, or given its longest
    /// time-out, so that a shutdown is not cut short by a reset.
    /// </summary>
    public void Dispose()
    {
        try
        {
            if (_device is { } device && order().Mode is WatchdogMode.Hold or WatchdogMode.Release && !device.Release()) Stretch(device);
        }
        catch (WatchdogException)
        {
            // Nobody is left to whom it could be said; the timer runs on as it did.
        }
        _device?.Dispose();
        Forget();
    }

    private void Open(WatchdogOrder o, WatchdogConfig config)
    {
        if (_device is null && (now() < _retryAt || !Begin(config, looked => Refusal(config, looked) is { } refused ? throw new WatchdogException(refused) : order().MayFeed(now())))) return;
        (_vetted, _stretched, _fault) = (true, false, null);
        if (Refusal(config, _facts!) is { } why) { Fault(why); return; }
        var (set, runs) = (DeviceTime(o), Runs(_facts!));
        string[] parts =
        [
            $"{_path} ({_facts!.Identity})",
            runs == 1 ? $"{set.TotalSeconds:0} s" : $"{set.TotalSeconds:0} s, which must run out {runs} times",
            .. _facts.Nowayout ? Array.Empty<string>() : ["can be disabled"],
        ];
        _live = new WatchdogReport(WatchdogCondition.Live, set * runs, string.Join(", ", parts))
        {
            Set = set,
            Device = _path!,
            Identity = PlainText.Short(_facts.Identity),
            StopsAtReboot = _facts.StopsAtReboot,
        };
        Set(_device!, o);
    }

    /// <summary>
    /// An agent that died here left the timer running, and nothing binds this host now: without us it would reset a healthy
    /// host. Looked at again and again, so that a device that is missing or in other hands is known before it is needed.
    /// </summary>
    private void TakeUp(WatchdogConfig config)
    {
        // A time of its own: a look must not hold up the opening when a VM comes.
        if (now() < _lookAt) return;
        (_fault, _lookAt) = (null, now() + Retry);
        Begin(config, looked => looked.Running && order().Mode == WatchdogMode.Release);
    }

    /// <summary>
    /// Nobody relies on a timer that cannot be switched off. Should this agent die, the next one must have time to come up and to record
    /// its start, also on a busy host. Who needs the timer again checks and sets it anew.
    /// </summary>
    private void KeepIdle(IWatchdogDevice device)
    {
        (_vetted, _set) = (false, false);
        if (_stretched) device.Feed();
        else Stretch(device);
        _stretched = true;
    }

    private bool Begin(WatchdogConfig config, Func<WatchdogFacts, bool> shall)
    {
        var device = make(config);
        var ours = false;
        try
        {
            if (!shall(device.Look())) return false;
            (_facts, _path) = (device.Open(), config.Device);
            return ours = true;
        }
        finally
        {
            if (ours) _device = device;
            else device.Dispose();
        }
    }

    /// <summary>The time-out is set, and read back: others wait by it.</summary>
    private void Set(IWatchdogDevice device, WatchdogOrder o)
    {
        // HPE's comes 9 s before the timeout, and panics the host: one missed second would be enough.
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
        if (taken == time) _set = true;
        else Fault(
            $"the device set {taken.TotalSeconds:0} s instead of a timeout of {time.TotalSeconds:0} s: "
            + "configure a timeout that it supports");
    }

    /// <summary>
    /// What was promised is the time after which the host is reset; the next agent gives the device its own part of it again.
    /// </summary>
    private TimeSpan DeviceTime(WatchdogOrder o) => o.Mode == WatchdogMode.Feed
        ? TimeSpan.FromSeconds(Math.Floor(o.Timeout.TotalSeconds / Runs(_facts!)))
        : o.Timeout;

    /// <summary>
    /// How often its time must run out before it resets the host. Intel's TCO timer only notes the first time: with 10 s it was seen to
    /// leave a host alive for 17 s after its last feeding.
    /// </summary>
    private static int Runs(WatchdogFacts facts) => facts.Identity.StartsWith("iTCO", StringComparison.OrdinalIgnoreCase) ? 2 : 1;

    private static string? Refusal(WatchdogConfig config, WatchdogFacts facts) => facts switch
    {
        { Identity: WatchdogProtection.SoftwareIdentity } when !config.ForceSoftdog =>
            $"{config.Device} is the kernel's software timer, which dies with the kernel that it should reset: "
            + "load a hardware driver, or force-softdog = yes",
        { IsAlarmOnly: true } =>
            $"{config.Device} ({facts.Identity}) only raises an alarm, and cannot reset the host: run actorha watchdog setup",
        { Nowayout: false } when config.NeedsNowayout =>
            $"{config.Device} ({facts.Identity}) can be disabled by any process: load its driver with nowayout=1, or nowayout = no",
        { Nowayout: false, MagicClose: false } => $"{config.Device} ({facts.Identity}) stops when its device is closed: an agent that dies would disarm it; load its driver with nowayout=1",
        _ => null,
    };

    private void Fault(string why) => (_fault, _retryAt) = (why, now() + Retry);

    private static void Stretch(IWatchdogDevice device)
    {
        foreach (var farewell in Farewells.TakeWhile(f => f > device.ReadTimeout()))
        {
            try
            {
                device.SetTimeout(farewell);
                return;
            }
            catch (WatchdogException)
            {
                // More than this device can: the next shorter one.
            }
        }
    }

    private void Close() => (_device, _facts, _vetted, _set, _stretched) = (null, null, false, false, false);

    private void Forget()
    {
        Close();
        (_fault, _retryAt) = (null, null);
    }
}
