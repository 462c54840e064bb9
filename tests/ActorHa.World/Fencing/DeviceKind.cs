using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What cuts the hosts' power at one fence level.</summary>
public enum DeviceKind
{
    /// <summary>One blade chassis. It switches each host itself, and knows whether that runs.</summary>
    Chassis,

    /// <summary>A BMC in each host. It is like a chassis, but has no power when its host's supply has none.</summary>
    Bmc,

    /// <summary>One PDU. It switches each host's outlet, and knows only the outlet's state.</summary>
    Pdu,

    /// <summary>A smart plug for each host: an outlet with a meter.</summary>
    Plug,
}

/// <summary>How each kind of device is configured.</summary>
public static class DeviceKinds
{
    /// <summary>Whether it switches the host's supply, and leaves the boot to the host's firmware.</summary>
    public static bool IsOutlet(this DeviceKind kind) => kind is DeviceKind.Pdu or DeviceKind.Plug;

    /// <summary>The plug of the host in this slot, and its device.</summary>
    internal static (FencePlug Plug, DeviceConfig Device) For(this DeviceKind kind, int slot)
    {
        var none = ImmutableSortedDictionary<string, string>.Empty;
        return kind switch
        {
            DeviceKind.Chassis => (new("ims", $"{slot}"), new("modular-server", none.Add("address", "192.168.41.2"))),
            DeviceKind.Bmc => (new($"bmc{slot}", "-"), new("ipmi", none.Add("address", $"192.0.2.2{slot}"))),
            DeviceKind.Pdu => (new("pdu", $"{slot}"), new("fence-agent", none.Add("agent", "fence_eaton_snmp"))),
            _ => (new($"plug{slot}", "0"), new("shelly", none.Add("address", $"192.0.2.3{slot}").Add("metering", "yes"))),
        };
    }
}
