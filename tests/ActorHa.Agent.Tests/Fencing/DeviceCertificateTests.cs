using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorHa.Agent.Tests.Notifications;
using ActorHa.Drivers.Fencing.Http;

namespace ActorHa.Agent.Tests.Fencing;

/// <summary>How <c>init</c> learns whether a plug offers HTTPS.</summary>
public sealed class DeviceCertificateTests
{
    private static readonly TimeSpan Generous = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_certificate_that_nobody_trusts_is_read_and_no_request_is_sent()
    {
        using var server = new WebServer(tls: true);
        var fingerprint = await DeviceCertificate.FingerprintAsync(IPEndPoint.Parse(server.Address), Generous);

        Assert.Equal(server.Certificate.GetCertHashString(HashAlgorithmName.SHA256), fingerprint, ignoreCase: true);
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task A_closed_port_has_none()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Assert.Null(await DeviceCertificate.FingerprintAsync((IPEndPoint)closed.LocalEndPoint!, Generous));
    }
}
