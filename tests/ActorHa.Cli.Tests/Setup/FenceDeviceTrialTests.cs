using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Cli.Tests.Setup;

public sealed class FenceDeviceTrialTests
{
    [Fact]
    public async Task A_plug_that_cannot_be_reached_is_not_blamed_on_its_password()
    {
        using var machine = new TestMachine();
        // A port that is bound, but does not listen, refuses every connection.
        using var port = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        port.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var options = ImmutableSortedDictionary<string, string>.Empty
            .Add("address", "127.0.0.1")
            .Add("port", $"{((IPEndPoint)port.LocalEndPoint!).Port}")
            .Add("mac", "02504c554701")
            .Add("metering", "yes")
            .Add("login", "yes");
        var config = ClusterConfig.None with
        {
            Hosts = ImmutableSortedDictionary<MemberName, HostConfig>.Empty
                .Add(new("pve1"), new(1024, []))
                .Add(new("pve2"), new(1024, [new FenceLevel([new FencePlug("plug", "1")])])),
            Devices = ImmutableSortedDictionary<string, DeviceConfig>.Empty.Add("plug", new("tasmota", options)),
        };
        Dictionary<string, Secret> secrets = new() { ["plug-password"] = new("ends with a space ") };

        var finding = Assert.Single(await FenceDeviceTrial.RunAsync(machine.Host, config, new("pve1"), secrets, CancellationToken.None));
        Assert.Contains("cannot be read: tasmota 127.0.0.1", $"{finding}");
        Assert.DoesNotContain("password", $"{finding}");
    }
}
