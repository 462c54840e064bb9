using ActorHa.Core;
using ActorHa.Hooks;

namespace ActorHa.Setup.Watchdogs;

/// <summary>A watchdog as sysfs describes it. Reading that never touches its timer.</summary>
/// <param name="Path">The watchdog's device.</param>
/// <param name="Identity">The name that the watchdog's driver reports.</param>
/// <param name="Nowayout">The timer is known to be unstoppable.</param>
/// <param name="IsRunning">The timer runs, or its state is unknown.</param>
public sealed record KernelWatchdog(string Path, string Identity, bool Nowayout, bool IsRunning)
{
    /// <summary>The device that is configured by default.</summary>
    public const string First = "/dev/watchdog0";

    /// <summary>How to make systemd let go of it.</summary>
    public const string FreeFromSystemd = "set RuntimeWatchdogSec=off in /etc/systemd/system.conf, and reboot";

    /// <summary>Whether the timer is known to be stoppable.</summary>
    public bool CanStop { get; private init; }

    /// <summary>The kernel module behind it; null if sysfs does not say.</summary>
    public string? Module { get; private init; }

    /// <summary>The firmware has started the timer, and the kernel feeds it. Without its driver, it would reset the host.</summary>
    public bool IsFedByKernel { get; private init; }

    /// <summary>Whether the driver is softdog.</summary>
    public bool IsSoftware => Identity == WatchdogProtection.SoftwareIdentity;

    /// <summary>Whether the device only raises an alarm, and resets nothing.</summary>
    public bool IsAlarmOnly { get; private init; }

    /// <summary>Whether the device can reset a host whose kernel hangs.</summary>
    public bool CanReset => !IsSoftware && !IsAlarmOnly;

    /// <summary>What to configure for this device; null if it is the default.</summary>
    public string? SettingAdvice => Path == First ? null : $"That is not the default: set this host's watchdog.device = \"{Path}\"";

    /// <summary>Lists the devices that use the kernel's watchdog core, which ipmi_watchdog does not.</summary>
    public static IReadOnlyList<KernelWatchdog> All(LocalMachine host)
    {
        var root = host.At("/sys/class/watchdog");
        if (!Directory.Exists(root)) return [];
        return [.. Directory.GetFileSystemEntries(root, "watchdog*").Order(StringComparer.Ordinal).Select(Of)];
    }

    /// <summary>Whether systemd has this device open for itself, as with <c>RuntimeWatchdogSec</c>, and not for the agent.</summary>
    public static bool IsHeldBySystemd(LocalMachine host, string device)
    {
        try
        {
            var isOpen = Directory.GetFileSystemEntries(host.At("/proc/1/fd"))
                .Select(descriptor => new FileInfo(descriptor).LinkTarget)
                .Any(target => target == device || (target, device) is ("/dev/watchdog", First));
            return isOpen && !StoredWatchdog.Exists(host);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Whether systemd would feed the first device during a reboot.</summary>
    public static bool IsFedInReboot(LocalMachine host)
    {
        var times = host.OutputOf("systemctl", ["show", "--value", "--property=RebootWatchdogUSec,KExecWatchdogUSec"]) ?? "";
        return times.Split('\n', StringSplitOptions.RemoveEmptyEntries).Any(time => time != "0");
    }

    private static KernelWatchdog Of(string folder)
    {
        var module = new FileInfo($"{folder}/device/driver/module").LinkTarget;
        var nowayout = Read("nowayout");
        return new($"/dev/{System.IO.Path.GetFileName(folder)}", Read("identity"), nowayout == "1", Read("state") != "inactive")
        {
            CanStop = nowayout == "0",
            // The kernel holds the module of such a timer although nobody has opened it (watchdog_cdev_register).
            IsFedByKernel = Read("state") == "inactive" && Read("device/driver/module/refcnt") is not ("" or "0"),
            IsAlarmOnly = WatchdogProtection.IsAlarmOnly(Read("identity"), Read("options")),
            // This driver does not link its watchdog to a device.
            Module = Read("identity") == "i6300ESB timer" ? "i6300esb" : System.IO.Path.GetFileName(module),
        };

        string Read(string name)
        {
            try
            {
                return File.ReadAllText($"{folder}/{name}").Trim();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return "";
            }
        }
    }
}
