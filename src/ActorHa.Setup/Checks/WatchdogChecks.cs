using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Setup.Checks;

/// <summary>Finds what would keep the agent from arming the configured watchdog.</summary>
public static class WatchdogChecks
{
    /// <summary>The name of its findings.</summary>
    public const string Name = "watchdog-setup";

    internal static IEnumerable<FindingDto> Device(CheckedMachine machine)
    {
        if (machine.Config.Hosts[machine.Name].Watchdog is not { } config) yield break;
        if (KernelWatchdog.IsHeldBySystemd(machine.Host, config.Device))
            yield return machine.Serious(Name, $"systemd holds {config.Device}", $"{KernelWatchdog.FreeFromSystemd} {machine.Name}");
        else if (Problem(machine, config) is { } problem)
            yield return machine.Serious(Name, problem, $"run actorha watchdog setup (on {machine.Name})");
    }

    private static string? Problem(CheckedMachine machine, WatchdogConfig config)
    {
        var device = KernelWatchdog.All(machine.Host).FirstOrDefault(device => device.Path == config.Device);
        if (device is null) return $"there is no {config.Device}";
        // watchdog-mux opens /dev/watchdog, which is the first device.
        if (new ProxmoxWatchdog(machine.Host).StartsAtBoot && config.Device == KernelWatchdog.First)
            return $"Proxmox VE's watchdog-mux holds {config.Device}";
        if (device.IsSoftware && !config.ForceSoftdog) return $"{config.Device} is softdog, which cannot reset a hung kernel";
        if (device.IsAlarmOnly) return $"{config.Device} ({device.Identity}) only raises an alarm, and cannot reset the host";
        if (config.NeedsNowayout && !device.Nowayout) return $"the driver of {config.Device} is loaded without nowayout";
        return config.Device == KernelWatchdog.First && KernelWatchdog.IsFedInReboot(machine.Host)
            ? "systemd's RebootWatchdogSec or KExecWatchdogSec is not off, so a forced reboot extends the timer while guests run"
            : null;
    }
}
