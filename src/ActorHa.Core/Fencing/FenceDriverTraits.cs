using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a fence device switches, and where it gets its own power.</summary>
public enum FenceDeviceKind
{
    /// <summary>The device counts as an outlet, unless its fence agent is known to drive a chassis or a BMC.</summary>
    Unspecified,

    /// <summary>A blade chassis. It switches each host itself, and has its own supply.</summary>
    Chassis,

    /// <summary>A controller inside the host. It is silent when the host's cord is pulled.</summary>
    Bmc,

    /// <summary>An outlet with a meter. It never counts for a host with a battery.</summary>
    SmartPlug,
}

/// <summary>What the rules must know of a fence driver. They ask for these traits, and never for a driver's name.</summary>
/// <param name="Kind">The kind of its devices.</param>
/// <param name="DeliveredWithin">How long after its stamp a power-off command can reach the device.</param>
public sealed record FenceDriverTraits(FenceDeviceKind Kind, TimeSpan DeliveredWithin)
{
    /// <summary>The time window of SNMPv3. A fence agent's TCP connection is retransmitted for about as long.</summary>
    public static readonly TimeSpan LongestDelivery = TimeSpan.FromSeconds(150);

    /// <summary>An HTTP driver begins a command within 60 s, and ends it after 30 s.</summary>
    private static readonly TimeSpan HttpDelivery = TimeSpan.FromSeconds(90);

    /// <summary>The IPMI driver begins a command within 20 s, and kills it after 31 s.</summary>
    private static readonly TimeSpan IpmiDelivery = TimeSpan.FromSeconds(51);

    /// <summary>A driver that is not in the table gets the kind with the most safeguards, and the longest wait.</summary>
    private static readonly FenceDriverTraits Unknown = new(FenceDeviceKind.SmartPlug, LongestDelivery);

    /// <summary>The traits of every driver, by its name.</summary>
    public static ImmutableDictionary<string, FenceDriverTraits> Table { get; } = new Dictionary<string, FenceDriverTraits>
    {
        ["modular-server"] = new(FenceDeviceKind.Chassis, LongestDelivery),
        ["fence-agent"] = new(FenceDeviceKind.Unspecified, LongestDelivery),
        ["ipmi"] = new(FenceDeviceKind.Bmc, IpmiDelivery),
        ["redfish"] = new(FenceDeviceKind.Bmc, HttpDelivery),
        ["shelly"] = new(FenceDeviceKind.SmartPlug, HttpDelivery),
        ["tasmota"] = new(FenceDeviceKind.SmartPlug, HttpDelivery),
    }.ToImmutableDictionary();

    /// <summary>Whether hosts must describe their machines: a BMC is compared with the UUID, and a smart plug needs the battery.</summary>
    public bool NeedsHardware => Kind is FenceDeviceKind.Bmc or FenceDeviceKind.SmartPlug;

    /// <summary>Whether a check can show which machine a plug cuts. Any other plug counts only after a drill.</summary>
    public bool CanIdentifyHost => Kind is FenceDeviceKind.Chassis or FenceDeviceKind.Bmc;

    /// <summary>The traits of a device's driver.</summary>
    public static FenceDriverTraits Of(DeviceConfig device) => Table.GetValueOrDefault(device.Driver, Unknown);
}
