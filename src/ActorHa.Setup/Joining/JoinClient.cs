using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace ActorHa.Setup.Joining;

/// <summary>Asks the member that has issued a token.</summary>
/// <param name="token">The token.</param>
/// <param name="port">Where that member listens.</param>
public sealed class JoinClient(JoinToken token, int port = MemberAddress.JoinPort)
{
    private readonly IPEndPoint _server = new(token.Server, port);

    /// <summary>Whom the token is for. This does not use it up.</summary>
    /// <exception cref="SetupException">It is refused, or there is no answer.</exception>
    public async Task<JoinOffer> AskAsync(CancellationToken cancel) =>
        (await ExchangeAsync([], cancel)).Offer ?? throw new SetupException($"{_server} has made no offer");

    /// <summary>Uses the token. Only a request with the same claim is answered again.</summary>
    /// <exception cref="SetupException">It is refused, or there is no answer.</exception>
    public async Task<MemberSetup> ClaimAsync(byte[] claim, CancellationToken cancel) =>
        (await ExchangeAsync(claim, cancel)).Setup ?? throw new SetupException($"{_server} has sent no settings");

    private async Task<JoinAnswer> ExchangeAsync(byte[] claim, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(JoinProtocol.Timeout);
        try
        {
            using var socket = new Socket(_server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(_server, limit.Token);
            await using var tls = new SslStream(new NetworkStream(socket));
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = $"{token.Server}",
                EnabledSslProtocols = SslProtocols.Tls13,
                CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
                // The certificate is checked below, against the CA that the server sends.
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            };
            await tls.AuthenticateAsClientAsync(options, limit.Token);
            var greeting = await JoinProtocol.ReceiveAsync(tls, JoinJson.Default.JoinGreeting, limit.Token);
            if (!IsOurs(greeting.Authority, tls.RemoteCertificate!))
                throw new SetupException($"{_server} belongs to another cluster than this token: nothing was sent to it; get a new token");
            await JoinProtocol.SendAsync(tls, new JoinRequest(token.Secret, claim), JoinJson.Default.JoinRequest, limit.Token);
            var answer = await JoinProtocol.ReceiveAsync(tls, JoinJson.Default.JoinAnswer, limit.Token);
            return answer.Refusal is { } why ? throw new SetupException(why) : answer;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            throw new SetupException(
                $"{token.Server} accepts no joins: the token has expired, or its agent is down; run actorha member add NAME there", e);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or JsonException or CryptographicException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            var why = e is OperationCanceledException ? "no answer" : e.Message;
            throw new SetupException($"{_server} cannot be asked ({why}): check that TCP port {port} is open between the members", e);
        }
    }

    /// <summary>The clock does not count here: if it is wrong, the offer says so in plain words.</summary>
    private bool IsOurs(string authority, X509Certificate shown)
    {
        if (!Certificates.Fingerprint(authority).AsSpan().SequenceEqual(token.Fingerprint)) return false;
        using var signer = X509Certificate2.CreateFromPem(authority);
        using var certificate = new X509Certificate2(shown);
        return Certificates.IsSignedBy(certificate, signer);
    }
}
