using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>
/// This host's watchdog timer. A caller may use a method that restarts the timer only while it has the right to feed the watchdog. Not
/// thread-safe.
/// </summary>
public interface IWatchdogDevice : IDisposable
{
    /// <summary>Reads the device's properties without touching the timer.</summary>
    /// <exception cref="WatchdogException">There is no such device, or its facts cannot be read.</exception>
    WatchdogFacts Look();

    /// <summary>Opens the device. <b>Starts or restarts the timer</b>, unless the device has stayed open.</summary>
    /// <exception cref="WatchdogException">The device is held by another process, or is not a watchdog.</exception>
    WatchdogFacts Open();

    /// <summary>Timeout of the open device.</summary>
    /// <exception cref="WatchdogException">The device does not say.</exception>
    TimeSpan ReadTimeout();

    /// <summary>Sets the timeout (whole seconds). <b>Restarts the timer.</b> The device may take another: read it back.</summary>
    /// <exception cref="WatchdogException">The device refuses.</exception>
    void SetTimeout(TimeSpan timeout);

    /// <summary>Clears the device's <see cref="WatchdogFacts.Pretimeout"/>; false if it keeps one. <b>May restart the timer.</b></summary>
    bool ClearPretimeout() => false;

    /// <summary><b>Restarts the timer.</b></summary>
    /// <exception cref="WatchdogException">The device refuses the keep-alive.</exception>
    void Feed();

    /// <summary>Switches the timer off and closes the device; false when it cannot be switched off: then it stays open and runs.</summary>
    bool Release();
}

/// <summary>The properties of a watchdog device.</summary>
/// <param name="Identity">The name that the driver reports; <c>Software Watchdog</c> is the kernel's own.</param>
/// <param name="Nowayout">The timer cannot be switched off once it runs.</param>
/// <param name="MagicClose">The timer runs on when it is closed without the letter V; null = not known before it is open.</param>
/// <param name="Running">The timer runs: somebody opened it, and it was not switched off since.</param>
public sealed record WatchdogFacts(string Identity, bool Nowayout, bool? MagicClose, bool Running)
{
    /// <summary>
    /// The kernel switches the timer off at a reboot, whatever <paramref name="Nowayout"/> says: a host that hangs there stays hung.
    /// </summary>
    public bool StopsAtReboot { get; init; }

    /// <summary>How long before the timeout the device interrupts the kernel, which may then panic.</summary>
    public TimeSpan Pretimeout { get; init; }

    /// <summary>The device raises an alarm, and resets nothing.</summary>
    public bool IsAlarmOnly { get; init; }

    /// <summary>The open device is known to stay open when this process ends, however it ends, so its end does not feed it.</summary>
    public bool StaysOpen { get; init; }

    /// <summary>The timeout that is set; zero if it is not known.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The timer runs with a longer timeout than an armed one can have, so no member relies on it.</summary>
    public bool IsIdle => Running && Timeout > WatchdogTiming.MaxTimeout;
}

/// <summary>The device is missing, refuses or fails.</summary>
public sealed class WatchdogException(string message, Exception? inner = null) : Exception(message, inner);
