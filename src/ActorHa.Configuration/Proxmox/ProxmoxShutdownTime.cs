using System.Globalization;
using ActorHa.Core;

namespace ActorHa.Configuration.Proxmox;

/// <summary>The time that Proxmox VE gives a guest to shut down with its host.</summary>
public static class ProxmoxShutdownTime
{
    /// <param name="startup">The guest's setting <c>startup</c>, whose <c>down</c> is its own time; null = it has none.</param>
    public static TimeSpan Of(string? startup) =>
        int.TryParse(new ProxmoxValue(startup ?? "")["down"], CultureInfo.InvariantCulture, out var down) && down > 0
            ? TimeSpan.FromSeconds(Math.Min(down, VmConfig.MaxStopGrace.TotalSeconds))
            : DriverCapabilities.Of(ProxmoxGuestKind.Vm.Driver).UsualShutdown;
}
