using System.Numerics;
using ActorHa.Agent.Os;
using ActorHa.Core;

namespace ActorHa.Agent.Fencing;

/// <summary>
/// Keeps the permission to feed the watchdog for the next agent of this boot. The file never permits more than the newest order does.
/// Its deadline is on <see cref="MonotonicClock.System"/>, which all processes of a boot share. Only one thread may use it.
/// </summary>
public sealed class FeedDeadlineFile
{
    /// <summary>Changes with the meaning of the fields, because the next agent may have another version.</summary>
    private const string Format = "1";

    /// <summary>The same fields, for an order with <see cref="WatchdogOrder.FirmwareCountsTwice"/>.</summary>
    private const string FormatOfTwoExpiries = "2";

    /// <summary>Follows the format, and names the deadline's clock. A file without it is of 0.8.0, which used CLOCK_MONOTONIC.</summary>
    private const string RawClock = "-raw";

    private readonly string _path;
    private readonly BootId _boot;
    private readonly TimeSpan _slewedAhead;

    /// <summary>What the file permits; null = nothing.</summary>
    private WatchdogOrder? _stored;

    /// <summary>Reads the file.</summary>
    /// <param name="runtimeDirectory">Its folder.</param>
    /// <param name="boot">This boot.</param>
    /// <param name="slewedAhead">How far CLOCK_MONOTONIC is ahead of the agent's clock; null = as on this machine.</param>
    public FeedDeadlineFile(string runtimeDirectory, BootId boot, TimeSpan? slewedAhead = null)
    {
        // The raw clock is read first, so a stall between the two readings makes the deadline earlier.
        var now = MonotonicClock.System.Now;
        _slewedAhead = slewedAhead ?? (MonotonicClock.Slewed.Now - now);
        _path = Path.Combine(runtimeDirectory, "watchdog.deadline");
        _boot = boot;
        Inherited = _stored = Read();
    }

    /// <summary>The order that the previous agent has left; null if there is no file, or it is damaged or of another boot.</summary>
    public WatchdogOrder? Inherited { get; }

    /// <summary>Stores an order to feed until a deadline. Any other order ends the permission.</summary>
    /// <exception cref="IOException">The file permits more than this order, and cannot be changed. The agent must end.</exception>
    public void Store(WatchdogOrder order)
    {
        if (order is { Mode: WatchdogMode.Feed, Config: { } config } && TryWrite(order, config))
        {
            _stored = order;
            return;
        }

        try
        {
            File.Delete(_path);
            _stored = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (PermitsMoreThan(order))
                throw new IOException($"the deadline in {_path} can be neither lowered nor removed: {e.Message}", e);
        }
    }

    private bool PermitsMoreThan(WatchdogOrder order)
    {
        if (_stored is not { } stored) return false;
        return order.Mode != WatchdogMode.Feed
            || order.Until < stored.Until
            || order.Timeout != stored.Timeout
            || order.FirmwareCountsTwice != stored.FirmwareCountsTwice
            || order.Config?.Device != stored.Config?.Device;
    }

    private bool TryWrite(WatchdogOrder order, WatchdogConfig config)
    {
        var format = order.FirmwareCountsTwice ? FormatOfTwoExpiries : Format;
        var fields = $"{format}{RawClock} {_boot} {config.Device} {config.ForceSoftdog} {config.NeedsNowayout} {config.Timeout.Ticks} "
            + $"{order.Timeout.Ticks} {order.Until.Ticks}";
        try
        {
            // The permission ends with the boot, so it need not reach a disk.
            AtomicFile.Write(_path, $"{fields}\n{Checksum(fields)}\n", durable: false, AtomicFile.Private);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private WatchdogOrder? Read()
    {
        try
        {
            return File.Exists(_path) ? Parse(File.ReadAllText(_path)) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or OverflowException)
        {
            return null;
        }
    }

    private WatchdogOrder? Parse(string text)
    {
        if (text.Split('\n') is not [var fields, var checksum, ""]) return null;
        if (checksum != Checksum(fields)) return null;
        if (fields.Split(' ') is not [var format, var boot, var device, var softdog, var nowayout, var configured, var timeout, var until])
            return null;
        var isRaw = format.EndsWith(RawClock, StringComparison.Ordinal);
        if (isRaw) format = format[..^RawClock.Length];
        if (format is not (Format or FormatOfTwoExpiries)) return null;
        if (boot != _boot.ToString()) return null;
        var config = new WatchdogConfig(device, new(long.Parse(configured)), bool.Parse(softdog), bool.Parse(nowayout));
        var written = new Instant(long.Parse(until));
        var deadline = isRaw ? written : written - _slewedAhead;
        return new(WatchdogMode.Feed, config, new(long.Parse(timeout)), deadline, "the previous agent's deadline")
        {
            FirmwareCountsTwice = format == FormatOfTwoExpiries,
        };
    }

    private static string Checksum(string fields)
    {
        var crc = uint.MaxValue;
        foreach (var character in fields) crc = BitOperations.Crc32C(crc, (ushort)character);
        return $"{crc:x8}";
    }
}
