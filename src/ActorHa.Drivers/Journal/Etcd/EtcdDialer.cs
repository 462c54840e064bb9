using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Opens connections to an etcd member, and rereads the certificate files for each. An HTTP handler's own TLS would keep its first
/// certificates, so the agent would lose the journal when they expire, without an alarm and despite a timely renewal.
/// </summary>
internal sealed class EtcdDialer
{
    private readonly EtcdTls? _files;
    private readonly EndPoint? _unixSocket;
    private volatile Certificates? _last;

    /// <summary>Loads the certificates, and throws if they are unusable.</summary>
    public EtcdDialer(EtcdEndpoint member, EtcdTls? tls)
    {
        if (member.Socket is { } path) _unixSocket = new UnixDomainSocketEndPoint(path);
        if (member.Address.Scheme != Uri.UriSchemeHttps) return;
        _files = tls ?? throw new ArgumentException($"{member.Address} needs certificates", nameof(tls));
        _last = Read(_files);
    }

    /// <summary>Called with each socket when it is connected.</summary>
    public Action<Socket>? Connected { get; init; }

    /// <summary>Called with the server's certificate, whether it is valid or not.</summary>
    public Action<X509Certificate2>? Shown { get; init; }

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var socket = _unixSocket is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        SslStream? secure = null;
        try
        {
            await socket.ConnectAsync(_unixSocket ?? context.DnsEndPoint, cancel);
            Connected?.Invoke(socket);
            var plain = new NetworkStream(socket, ownsSocket: true);
            if (_files is null) return plain;
            secure = new SslStream(plain);
            await secure.AuthenticateAsClientAsync(Options(context.InitialRequestMessage, Newest(_files)), cancel);
            return secure;
        }
        catch
        {
            if (secure is not null) await secure.DisposeAsync();
            socket.Dispose();
            throw;
        }
    }

    private SslClientAuthenticationOptions Options(HttpRequestMessage first, Certificates ours) => new()
    {
        TargetHost = first.RequestUri!.IdnHost,
        ApplicationProtocols = first.Version.Major == 2 ? [SslApplicationProtocol.Http2] : null,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        ClientCertificates = [ours.Own],
        LocalCertificateSelectionCallback = (_, _, _, _, _) => ours.Own,
        RemoteCertificateValidationCallback = Shown is null ? null : (_, other, _, errors) =>
        {
            if (other is X509Certificate2 theirs) Shown(theirs);
            return errors == SslPolicyErrors.None;
        },
        CertificateChainPolicy = CaCertificateFile.Trust(ours.Authorities),
    };

    private Certificates Newest(EtcdTls files)
    {
        try
        {
            return _last = Read(files);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            // The files are being replaced: one is incomplete, or the new key is beside the old certificate.
            return _last!;
        }
    }

    private Certificates Read(EtcdTls files)
    {
        var (own, authority) = (File.ReadAllText(files.CertFile), File.ReadAllBytes(files.CaFile));
        var content = own + Convert.ToBase64String(authority);
        if (_last is { } last && last.Content == content) return last;
        var key = File.ReadAllText(files.KeyFile);
        return new(content, X509Certificate2.CreateFromPem(own, key), CaCertificateFile.Read(authority));
    }

    /// <summary>The loaded certificates. They are never disposed of, because open connections may still use them.</summary>
    private sealed record Certificates(string Content, X509Certificate2 Own, X509Certificate2Collection Authorities);
}
