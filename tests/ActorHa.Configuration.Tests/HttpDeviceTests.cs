using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

/// <summary>Redfish and smart plugs in the cluster's configuration.</summary>
public sealed class HttpDeviceTests
{
    private const string Shelly = "driver = shelly, address = 192.0.2.7, mac = \"A8-03-2A-B1-23-45\"";
    private const string Redfish = "driver = redfish, address = 192.0.2.7, user = u";

    [Fact]
    public void A_MAC_address_is_read_as_tools_print_it_and_a_plug_may_do_without_a_password()
    {
        var device = Read($"{Shelly}, login = no", "{ device = d, plug = 0 }").Whole().Devices["d"];
        Assert.Equal(("a8032ab12345", "80", "yes"), (device.Options["mac"], device.Options["port"], device.Options["metering"]));
        Assert.Empty(DeviceSecrets.Of("d", device));
    }

    [Theory]
    [InlineData("https = yes", "443")]
    [InlineData("https = yes, port = 8443", "8443")]
    public void A_Shelly_with_HTTPS_has_its_port(string keys, string port) =>
        Assert.Equal(port, Read($"{Shelly}, {keys}", "{ device = d, plug = 0 }").Whole().Devices["d"].Options["port"]);

    [Theory]
    [InlineData($"{Shelly}, ca-file = /etc/ca.crt", "{ device = d, plug = 0 }", "https = yes")]
    [InlineData($"{Shelly}, mac = plug", "{ device = d, plug = 0 }", "the plug's MAC address")]
    [InlineData($"{Shelly}, driver = tasmota", "{ device = d, plug = 0 }", "the first is 1")]
    [InlineData($"{Shelly}, password = x", "{ device = d, plug = 0 }", "member.secrets")]
    [InlineData(Shelly, "{ device = d, plug = 0 }, { device = d, plug = 1 }", "all of them in one level")]
    [InlineData($"{Redfish}, fingerprint = abc", "{ device = d, plug = \"-\" }", "SHA-256 fingerprint")]
    [InlineData($"{Redfish}, timeout = 1m", "{ device = d, plug = \"-\" }", "1s to 30s")]
    public void Invalid_HTTP_device_settings_are_refused(string device, string fencing, string error) =>
        Assert.Contains(error, $"{Assert.Single(Read(device, fencing).Errors)}");

    [Fact]
    public void The_agent_fence_redfish_needs_trust_off_but_a_configuration_in_force_stays_valid()
    {
        const string agent = "driver = fence-agent, agent = fence_redfish", plug = "{ device = d, plug = \"-\" }";
        var read = Read(agent, plug);
        Assert.NotNull(read.Config);
        Assert.Contains("the driver redfish", $"{Assert.Single(read.Doubts.Faults)}");
        Assert.Empty(Read($"{agent}, trust-off = yes", plug).Doubts.Faults);
    }

    private static ClusterConfigResult Read(string device, string fencing) =>
        ClusterConfigReader.Parse($"{Site}cluster.devices.d {{ {device} }}\ncluster.hosts.applejack.fencing = [ {fencing} ]");
}
