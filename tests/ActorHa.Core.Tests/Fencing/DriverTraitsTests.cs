using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What the rules take a fence device for, by its driver and its fence agent.</summary>
public sealed class DriverTraitsTests
{
    [Theory]
    [InlineData("modular-server", null, "chassis", false, 150)]
    [InlineData("fence-agent", "fence_apc", "outlet", false, 150)]
    [InlineData("fence-agent", "fence_ipmilan", "bmc", false, 150)]
    [InlineData("fence-agent", "fence_bladecenter", "chassis", false, 150)]
    [InlineData("ipmi", null, "bmc", true, 51)]
    [InlineData("redfish", null, "bmc", true, 90)]
    [InlineData("shelly", null, "smart plug", true, 90)]
    [InlineData("tasmota", null, "smart plug", true, 90)]
    public void Each_driver_has_its_kind_and_its_delivery_time(string driver, string? agent, string kind, bool needsHardware, int seconds)
    {
        var device = Device(driver, agent);
        var found = (KindOf(device), FenceDriverTraits.Of(device).NeedsHardware, PowerOffLifetime.DeliveredWithin(device));
        Assert.Equal((kind, needsHardware, Sec(seconds)), found);
    }

    [Fact]
    public void An_unknown_driver_has_the_safeguards_of_a_smart_plug_and_the_longest_wait()
    {
        var device = Device("another", agent: null);
        Assert.Equal("smart plug", KindOf(device));
        Assert.True(FenceDriverTraits.Of(device).NeedsHardware);
        Assert.Equal(FenceDriverTraits.Table.Values.Max(traits => traits.DeliveredWithin), PowerOffLifetime.DeliveredWithin(device));
    }

    private static DeviceConfig Device(string driver, string? agent)
    {
        var none = ImmutableSortedDictionary<string, string>.Empty;
        return new(driver, agent is null ? none : none.Add("agent", agent));
    }

    private static string KindOf(DeviceConfig device)
    {
        var config = Case.TheSite().State.Config;
        config = config with { Devices = config.Devices.SetItem("ims", device) };
        if (Bmcs.AreAllOf(config, config.Hosts[A])) return "bmc";
        if (!Outlets.AreAmongLevelsUpTo(config, A, level: 0)) return "chassis";
        return device.IsSmartPlug() ? "smart plug" : "outlet";
    }
}
