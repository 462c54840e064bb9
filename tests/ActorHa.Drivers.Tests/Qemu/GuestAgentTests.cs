using System.Net.Sockets;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>QEMU serves one client of the guest agent's socket at a time, and leaves the others waiting.</summary>
public sealed class GuestAgentTests
{
    [NeedsFact("")]
    public async Task Silence_is_unknown_while_another_client_holds_the_socket_and_a_failure_once_it_has_left()
    {
        var at = new UnixDomainSocketEndPoint(Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()));
        using Socket qemu = Unix(), proxmox = Unix();
        qemu.Bind(at);
        qemu.Listen();
        await proxmox.ConnectAsync(at);
        using var served = await qemu.AcceptAsync();
        Assert.Equal(ProbeOutcome.Unknown, await PingAsync());
        proxmox.Close();
        // A process that another test is starting may hold a copy of the socket for a moment.
        for (var tries = 0; await PingAsync() != ProbeOutcome.Unreachable; tries++) Assert.InRange(tries, 0, 50);

        async Task<ProbeOutcome> PingAsync() => (await GuestAgent.PingAsync($"{at}", TimeSpan.FromMilliseconds(100), default)).Outcome;
        static Socket Unix() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    }
}
