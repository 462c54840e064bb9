using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace ActorHa.Setup.Joining;

/// <summary>One request to a <see cref="JoinServer"/>.</summary>
/// <param name="server">Where it listens.</param>
/// <param name="isRight">Whether the CA that it sends and its certificate are those expected.</param>
internal sealed class JoinCall(IPEndPoint server, Func<string, X509Certificate2, bool> isRight)
{
    /// <summary>A member's address and certificate; null for a machine that joins.</summary>
    public (IPAddress Address, X509Certificate2 Certificate)? Client { get; init; }

    /// <summary>The message if the server is not the right one.</summary>
    public required string IfOther { get; init; }

    /// <summary>The message if the port is closed.</summary>
    public required string IfClosed { get; init; }

    public async Task<JoinAnswer> ExchangeAsync(JoinRequest request, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(JoinProtocol.Timeout);
        try
        {
            using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (Client is var (address, _)) socket.Bind(new IPEndPoint(address, 0));
            await socket.ConnectAsync(server, limit.Token);
            await using var tls = new SslStream(new NetworkStream(socket));
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = $"{server.Address}",
                LocalCertificateSelectionCallback = (_, _, _, _, _) => Client?.Certificate,
                EnabledSslProtocols = SslProtocols.Tls13,
                CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
                // The certificate is checked below, against the CA that the server sends.
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            };
            await tls.AuthenticateAsClientAsync(options, limit.Token);
            var greeting = await JoinProtocol.ReceiveAsync(tls, JoinJson.Default.JoinGreeting, limit.Token);
            using var shown = new X509Certificate2(tls.RemoteCertificate!);
            // A witness that poses as the server could use a host's token itself.
            if (Certificates.IsWitness(shown) || !isRight(greeting.Authority, shown)) throw new SetupException(IfOther);
            await JoinProtocol.SendAsync(tls, request, JoinJson.Default.JoinRequest, limit.Token);
            var answer = await JoinProtocol.ReceiveAsync(tls, JoinJson.Default.JoinAnswer, limit.Token);
            return answer.Refusal is { } why ? throw new SetupException(why) : answer;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            throw new SetupException(IfClosed, e);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or JsonException or CryptographicException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            var why = FailureText.OfConnection(e);
            throw new SetupException(
                $"{server} cannot be asked ({why}): check that TCP port {server.Port} is open between the members", e);
        }
    }
}
