using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;
using ActorHa.Drivers.Fencing.Http;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>The core's wait for an unanswered power-off relies on these limits of the drivers.</summary>
public sealed class PowerOffLifetimeTests
{
    [Fact]
    public void The_IPMI_driver_sends_nothing_after_its_time() =>
        Assert.True(FenceAgentStamp.LatestStart + FenceAgentStamp.MaxRunTime < AllowedFor("ipmi"));

    [Theory]
    [InlineData("redfish")]
    [InlineData("shelly")]
    [InlineData("tasmota")]
    public void An_HTTP_driver_sends_nothing_after_its_time(string driver) =>
        Assert.True(HttpFenceDevice.LatestCommand + HttpFenceDevice.MaxTimeout <= AllowedFor(driver));

    private static TimeSpan AllowedFor(string driver) =>
        PowerOffLifetime.DeliveredWithin(new(driver, ImmutableSortedDictionary<string, string>.Empty));
}
