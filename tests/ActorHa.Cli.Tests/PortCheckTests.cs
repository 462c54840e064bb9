using System.Net;
using System.Net.Sockets;
using ActorHa.Cli.Setup;

namespace ActorHa.Cli.Tests;

public sealed class PortCheckTests
{
    [Fact]
    public void A_port_is_in_use_while_a_program_listens_and_not_while_its_connections_close()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var at = (IPEndPoint)listener.LocalEndpoint;
        using var peer = new TcpClient("127.0.0.1", at.Port);
        Assert.False(SetupMachine.IsFree(at, SocketType.Stream));

        listener.AcceptSocket().Dispose();
        listener.Stop();
        // A process that another test is just starting holds a copy of the listener for a moment.
        Assert.True(SpinWait.SpinUntil(() => SetupMachine.IsFree(at, SocketType.Stream), TimeSpan.FromSeconds(30)));
    }
}
