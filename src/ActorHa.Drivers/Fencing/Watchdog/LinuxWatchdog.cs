using System.Globalization;
using ActorHa.Core;
using ActorHa.Ports;
using Microsoft.Win32.SafeHandles;

namespace ActorHa.Drivers.Fencing.Watchdog;

/// <summary>
/// A watchdog of the Linux kernel: <c>/dev/watchdogN</c> and <c>/sys/class/watchdog/watchdogN</c>
/// (Documentation/watchdog/watchdog-api.rst, ABI/testing/sysfs-class-watchdog).
/// </summary>
public sealed class LinuxWatchdog : IWatchdogDevice
{
    // Writing any character feeds the watchdog. A V just before closing stops the timer, if the driver allows that.
    private static readonly byte[] KeepAlive = "k"u8.ToArray();
    private static readonly byte[] Magic = "V"u8.ToArray();

    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(1);

    private readonly string _device;
    private readonly string _facts;
    private readonly string _stopOnReboot;
    private readonly IWatchdogCalls _calls;
    private SafeFileHandle? _descriptor;
    private FileStream? _open;
    private bool _mayStop;

    /// <param name="device">The device: <c>/dev/watchdog0</c>.</param>
    public LinuxWatchdog(string device)
        : this(device, "/sys/class/watchdog", new WatchdogCalls(), "/sys/module/watchdog/parameters/stop_on_reboot")
    {
    }

    internal LinuxWatchdog(string device, string sysfs, IWatchdogCalls calls, string stopOnReboot) =>
        (_device, _facts, _calls, _stopOnReboot) = (device, Path.Combine(sysfs, Path.GetFileName(device)), calls, stopOnReboot);

    /// <summary>Keeps the open device beyond the end of this process; null = nothing does.</summary>
    public DescriptorStore? Store { get; init; }

    /// <inheritdoc/>
    public WatchdogFacts Look()
    {
        if (!File.Exists(_device)) throw new WatchdogException($"there is no {_device}: is its driver loaded?");
        return Completed(new(Fact("identity"), Nowayout(), null, Fact("state") == "active"), OptionalFact("options"));
    }

    /// <inheritdoc/>
    public WatchdogFacts Open()
    {
        try
        {
            // .NET opens files close-on-exec, which matters here: a child with a copy would feed the watchdog again when it exits.
            _descriptor ??= Store?.Find(_device) ?? File.OpenHandle(_device, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            // A stream is needed because the device cannot seek, and so refuses a write at an offset.
            _open ??= new FileStream(new SafeFileHandle(_descriptor.DangerousGetHandle(), ownsHandle: false), FileAccess.Write, 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new WatchdogException(
                $"{_device} cannot be opened (another program may hold it: systemd's RuntimeWatchdogSec, watchdog-mux): {e.Message}", e);
        }
        var (options, identity) = Ask(d => _calls.GetSupport(d));
        var magic = (options & WatchdogCalls.MagicClose) != 0;
        var nowayout = Nowayout();
        _mayStop = magic && !nowayout;
        // Any other timer stops only when it is closed, so in the store it would reset the host after the agent's end.
        var runsWhenClosed = magic || nowayout;
        var staysOpen = runsWhenClosed && Store is { } store && store.Keep(_device, _descriptor);
        return Completed(new(identity, nowayout, magic, Running: true) { StaysOpen = staysOpen }, $"0x{options:x}");
    }

    /// <inheritdoc/>
    public TimeSpan ReadTimeout() => TimeSpan.FromSeconds(Ask(_calls.GetTimeout));

    /// <inheritdoc/>
    public void SetTimeout(TimeSpan timeout) => Ask(d => _calls.SetTimeout(d, (int)timeout.TotalSeconds));

    /// <inheritdoc/>
    public bool ClearPretimeout()
    {
        _calls.ClearPretimeout(Device.SafeFileHandle);
        return Pretimeout() == TimeSpan.Zero;
    }

    /// <inheritdoc/>
    public void Feed() => Write(KeepAlive);

    /// <inheritdoc/>
    public bool Release()
    {
        if (_open is null) return true;
        if (!_mayStop) return false;
        var wasStored = IsStored;
        if (wasStored && !Store!.Remove(_device)) return false;
        Write(Magic);
        Dispose();
        // Until systemd has closed its copy too, the timer runs and the device cannot be opened again.
        if (wasStored) SpinWait.SpinUntil(() => Fact("state") != "active", StopWithin);
        return true;
    }

    /// <summary>
    /// Closes the device, unless it is stored. Without <see cref="Release"/> the timer runs on, and a closing restarts it once more.
    /// </summary>
    public void Dispose()
    {
        _open?.Dispose();
        if (!IsStored) _descriptor?.Dispose();
        (_open, _descriptor) = (null, null);
    }

    private bool IsStored => Store?.Find(_device) is not null;

    private FileStream Device => _open ?? throw new WatchdogException($"{_device} is not open");

    private WatchdogFacts Completed(WatchdogFacts facts, string options) => facts with
    {
        StopsAtReboot = StopsAtReboot(),
        Timeout = OptionalTime("timeout"),
        Pretimeout = Pretimeout(),
        IsAlarmOnly = WatchdogProtection.IsAlarmOnly(facts.Identity, options),
    };

    /// <summary>The pretimeout; zero if the device does not support one, and so lacks the file.</summary>
    private TimeSpan Pretimeout() => OptionalTime("pretimeout");

    private TimeSpan OptionalTime(string name) => TimeSpan.FromSeconds(int.TryParse(OptionalFact(name), out var seconds) ? seconds : 0);

    private string OptionalFact(string name) => File.Exists(Path.Combine(_facts, name)) ? Fact(name) : "";

    private T Ask<T>(Func<SafeFileHandle, T> call)
    {
        try
        {
            return call(Device.SafeFileHandle);
        }
        catch (WatchdogException e) when (_open is not null)
        {
            throw new WatchdogException($"{_device}: {e.Message}", e);
        }
    }

    private void Write(byte[] bytes)
    {
        try
        {
            Device.Write(bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new WatchdogException($"{_device} cannot be fed: {e.Message}", e);
        }
    }

    private bool Nowayout() => int.TryParse(Fact("nowayout"), NumberStyles.None, CultureInfo.InvariantCulture, out var set)
        ? set != 0
        : throw new WatchdogException($"{Path.Combine(_facts, "nowayout")} is not a number");

    /// <summary>
    /// Whether the kernel may stop the timer at a reboot. Only 0 keeps it running: by default the driver decides, and most stop it. False
    /// on kernels without the parameter.
    /// </summary>
    private bool StopsAtReboot()
    {
        try
        {
            return File.Exists(_stopOnReboot) && File.ReadAllText(_stopOnReboot).Trim() != "0";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string Fact(string name)
    {
        var path = Path.Combine(_facts, name);
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new WatchdogException($"{path} cannot be read, so that it is not known what {_device} is: {e.Message}", e);
        }
    }
}
