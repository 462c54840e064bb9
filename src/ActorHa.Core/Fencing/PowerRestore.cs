namespace ActorHa.Core;

/// <summary>What <c>power-on-after-fence = restore</c> needs to know of the fence devices.</summary>
public static class PowerRestore
{
    private static readonly string[] ChassisAgents =
        ["fence_bladecenter", "fence_hpblade", "fence_ibmblade", "fence_intelmodular", "fence_cisco_ucs"];

    /// <summary>Whether a level's "on" means that its host runs. An outlet without a meter is also on behind a host that is off.</summary>
    public static bool ShowsHostRunning(ClusterConfig config, FenceLevel level) =>
        level.Plugs.All(plug => config.Devices.GetValueOrDefault(plug.Device) is { } device && ShowsHostRunning(device));

    private static bool ShowsHostRunning(DeviceConfig device)
    {
        if (device.IsSmartPlug()) return device.Options.GetValueOrDefault("metering") == "yes";
        var isChassis = device.Driver == "modular-server" || ChassisAgents.Contains(device.Options.GetValueOrDefault("agent"));
        return isChassis || Bmcs.IsBmc(device);
    }
}
