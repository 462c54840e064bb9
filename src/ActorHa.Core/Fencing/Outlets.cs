namespace ActorHa.Core;

/// <summary>Fence devices that switch a host's supply, and leave its boot to the firmware.</summary>
internal static class Outlets
{
    private static readonly string[] ChassisAgents =
        ["fence_bladecenter", "fence_hpblade", "fence_ibmblade", "fence_intelmodular", "fence_cisco_ucs"];

    /// <summary>Whether a fence that has come to this level has sent a command to an outlet.</summary>
    public static bool AreAmongLevelsUpTo(ClusterConfig config, MemberName host, int level) => config.Hosts[host].Fencing
        .Take(level + 1)
        .SelectMany(tried => tried.Plugs)
        .Any(plug => IsOutlet(config.Devices[plug.Device]));

    private static bool IsOutlet(DeviceConfig device)
    {
        var isChassis = FenceDriverTraits.Of(device).Kind == FenceDeviceKind.Chassis
            || ChassisAgents.Contains(device.Options.GetValueOrDefault("agent"));
        return !isChassis && !Bmcs.IsBmc(device);
    }
}
