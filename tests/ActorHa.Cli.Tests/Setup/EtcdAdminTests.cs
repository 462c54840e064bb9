using System.Net;
using System.Net.Sockets;
using ActorHa.Setup;

namespace ActorHa.Cli.Tests.Setup;

public sealed class EtcdAdminTests
{
    /// <summary>The error depends on the moment at which the reset arrives, so it is tried many times.</summary>
    [Fact]
    public async Task A_member_that_resets_each_connection_counts_as_not_healthy()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var member = new EtcdMember("1", "witness", "", $"http://{listener.LocalEndpoint}", IsLearner: false);
        using var admin = new EtcdAdmin([], null, null);
        new Thread(ResetAll) { IsBackground = true }.Start();
        for (var i = 0; i < 1000; i++) Assert.False(await admin.IsHealthyAsync(member, default));

        void ResetAll()
        {
            try
            {
                while (true) listener.AcceptSocket().Close(timeout: 0);
            }
            catch (Exception e) when (e is SocketException or InvalidOperationException)
            {
                // The test is over.
            }
        }
    }
}
