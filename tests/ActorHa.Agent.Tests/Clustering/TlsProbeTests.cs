using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Agent.Clustering;
using ActorHa.Core;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>What may listen on a peer's port, and what is said of it.</summary>
public sealed class TlsProbeTests : IDisposable
{
    private readonly TestPki _pki = new(), _foreign = new();
    private readonly TcpListener _port = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();

    public TlsProbeTests() => _port.Start();

    private string At => $"TCP {_port.LocalEndpoint}";

    public void Dispose()
    {
        _end.Cancel();
        _port.Dispose();
        _pki.Dispose();
        _foreign.Dispose();
        _end.Dispose();
    }

    [Fact]
    public async Task The_expected_peer_passes_the_probe() => Assert.Equal("", await TryAsync(_pki.Make("applejack")));

    [Fact]
    public async Task Another_member_on_the_peers_port_fails_the_probe() =>
        Assert.Equal($"the peer at {At} presents a certificate of rainbowdash", await TryAsync(_pki.Make("rainbowdash")));

    [Fact]
    public async Task A_foreign_authority_is_named() =>
        Assert.Equal($"the peer at {At} presents a certificate from another CA", await TryAsync(_foreign.Make("applejack")));

    [Fact]
    public async Task An_expired_certificate_is_named_with_its_day()
    {
        var ended = DateTimeOffset.UtcNow.AddHours(-1);
        var said = await TryAsync(_pki.Make("applejack", ended));
        Assert.Equal($"the peer at {At} presents a certificate that expired on {ended:yyyy-MM-dd HH:mm}Z", said);
    }

    /// <summary>In TLS 1.3 the handshake is well on our side before the other has looked at us.</summary>
    [Fact]
    public async Task A_peer_that_refuses_our_certificate_is_detected()
    {
        // The probe waits 250 ms for a refusal, which the peer can miss on a busy machine.
        var said = "";
        for (var tries = 0; tries < 20 && said.Length == 0; tries++) said = await TryAsync(_pki.Make("applejack"), believes: false);
        Assert.Equal($"the peer at {At} closed the connection: it is shutting down, or does not trust our certificate", said);
    }

    [Fact]
    public async Task Another_program_on_the_peers_port_is_detected()
    {
        _ = ServeAsync(async stream => await stream.WriteAsync("220 mail.example.org\r\n"u8.ToArray(), _end.Token));
        Assert.Equal($"another program listens at {At}", await AskAsync());
    }

    [Fact]
    public async Task A_closed_port_is_distinguished_from_a_silent_one()
    {
        // The connection is never accepted, as with a frozen process whose kernel still answers.
        Assert.Equal($"{At} does not answer", await AskAsync());
        _port.Stop();
        Assert.Equal($"nothing listens at {At}", await AskAsync());
    }

    private async Task<string> TryAsync(Configuration.TlsFiles shown, bool believes = true)
    {
        using var trust = ClusterTrust.Load(shown);
        var served = ServeAsync(async stream =>
        {
            await using var tls = new SslStream(stream);
            await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = SslStreamCertificateContext.Create(trust.Own, null),
                ClientCertificateRequired = true,
                RemoteCertificateValidationCallback = (_, _, _, _) => believes,
            }, _end.Token);
            await tls.ReadExactlyAsync(new byte[1], _end.Token);
        });
        var said = await AskAsync();
        await served;
        return said;
    }

    private async Task<string> AskAsync()
    {
        using var own = ClusterTrust.Load(_pki.Make("witness"));
        var peers = new Dictionary<MemberName, IPEndPoint> { [A] = (IPEndPoint)_port.LocalEndpoint };
        return (await TlsProbe.TryAllAsync(own, peers, CancellationToken.None))[A];
    }

    private async Task ServeAsync(Func<NetworkStream, Task> serve)
    {
        try
        {
            using var caller = await _port.AcceptTcpClientAsync(_end.Token);
            await serve(caller.GetStream());
        }
        catch (Exception e) when (e is IOException or AuthenticationException or OperationCanceledException or ObjectDisposedException)
        {
            // The caller has seen enough.
        }
    }
}
