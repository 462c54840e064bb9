namespace ActorHa.Core;

/// <summary>Fence devices that are powered by their host.</summary>
public static class Bmcs
{
    /// <summary>The name under which a site accepts that it has only BMCs.</summary>
    public const string Risk = "bmc";

    /// <summary>Stands for the GUID of a BMC that cannot be compared with its host's UUID, because one of them is missing.</summary>
    public const string NoGuid = "none";

    private static readonly string[] Agents =
        ["fence_ipmilan", "fence_idrac", "fence_ilo", "fence_imm", "fence_redfish", "fence_drac", "fence_rsa", "fence_amt", "fence_irmc"];

    /// <summary>Whether each fencing level of the host needs a device that a pulled cord would silence.</summary>
    public static bool AreAllOf(ClusterConfig config, HostConfig host) =>
        !host.Fencing.IsEmpty && host.Fencing.All(level => HasBmc(config, level));

    /// <summary>Whether that is true of each level that may be used now.</summary>
    public static bool AreAllArmedOf(ClusterState s, MemberName host)
    {
        var armed = s.Config.Hosts[host].Fencing.Where((_, level) => Arming.WhyDisarmed(s, host, level) is null).ToList();
        return armed.Count > 0 && armed.TrueForAll(level => HasBmc(s.Config, level));
    }

    internal static bool IsBmc(DeviceConfig device) =>
        FenceDriverTraits.Of(device).Kind == FenceDeviceKind.Bmc
        || (device.Options.TryGetValue("agent", out var agent) && Agents.Any(bmc => agent.StartsWith(bmc, StringComparison.Ordinal)));

    private static bool HasBmc(ClusterConfig config, FenceLevel level) => level.Plugs.Any(plug => IsBmc(config.Devices[plug.Device]));
}
