using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Agent.Tests.Clustering;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>A server on a free loopback port, with a certificate from a CA of its own. It serves one connection after the other.</summary>
internal abstract class LoopbackServer : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private X509Certificate2? _certificate;

    protected LoopbackServer()
    {
        Certify("127.0.0.1");
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => $"{_listener.LocalEndpoint}";

    public X509Certificate2 Certificate => _certificate!;

    /// <summary>The key that makes a channel trust this server.</summary>
    public string CaFile { get; private set; } = "";

    /// <summary>Replaces the server's certificate.</summary>
    public void Certify(string address, DateTimeOffset? ends = null)
    {
        var files = _pki.Make("server", ends, address);
        using var fromPem = X509Certificate2.CreateFromPemFile(files.CertificateFile, files.KeyFile);
        _certificate?.Dispose();
        _certificate = X509CertificateLoader.LoadPkcs12(fromPem.Export(X509ContentType.Pkcs12), null);
        CaFile = $"ca-file = \"{files.CaFile}\"";
    }

    public void Dispose()
    {
        _listener.Dispose();
        _certificate?.Dispose();
        _pki.Dispose();
    }

    protected abstract Task ServeAsync(Stream stream);

    protected async Task<Stream> EncryptAsync(Stream stream)
    {
        var tls = new SslStream(stream);
        await tls.AuthenticateAsServerAsync(_certificate!);
        return tls;
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            try
            {
                await ServeAsync(client.GetStream());
            }
            catch (Exception e) when (e is IOException or AuthenticationException)
            {
                // The client has given up, which several tests expect.
            }
        }
    }
}
