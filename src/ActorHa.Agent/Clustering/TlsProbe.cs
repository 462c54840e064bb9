using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Core;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Connects to a peer's port as Akka would, to find out whether the peer listens there and trusts our certificate. Akka itself only logs
/// that a handshake has failed.
/// </summary>
public static class TlsProbe
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(2);

    // With TLS 1.3 our side is done before the other has looked at our certificate: a refusal comes a moment later.
    private static readonly TimeSpan Refusal = TimeSpan.FromMilliseconds(250);

    /// <summary>Probes all peers in parallel. Returns each peer's fault, or an empty text if it has none.</summary>
    public static async Task<IReadOnlyDictionary<MemberName, string>> TryAllAsync(
        ClusterTrust trust, IReadOnlyDictionary<MemberName, IPEndPoint> peers, CancellationToken cancel)
    {
        var tried = await Task.WhenAll(peers.Select(async p => (p.Key, Said: await TryAsync(trust, p, cancel))));
        return tried.ToDictionary(t => t.Key, t => t.Said);
    }

    private static async Task<string> TryAsync(ClusterTrust trust, KeyValuePair<MemberName, IPEndPoint> peer, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(TimeLimit);
        string? stranger = null;
        var there = $"TCP {peer.Value}";
        try
        {
            using var socket = new Socket(peer.Value.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(peer.Value, limit.Token);
            await using var stream = new SslStream(new NetworkStream(socket));
            await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = peer.Key.Value,
                ClientCertificates = [trust.Own],
                LocalCertificateSelectionCallback = (_, _, _, _, _) => trust.Own,
                RemoteCertificateValidationCallback = (_, shown, _, _) =>
                {
                    stranger = trust.WhyNot(shown as X509Certificate2, peer);
                    return stranger is null;
                },
            }, limit.Token);
            if (!await IsRefusedAsync(stream, cancel)) return "";
            return $"the peer at {there} closed the connection: it is shutting down, or does not trust our certificate";
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return $"{there} does not answer";
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionRefused ? $"nothing listens at {there}" : $"{there}: {e.Message}";
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            return stranger is null ? $"another program listens at {there}" : $"the peer at {there} presents {stranger}";
        }
    }

    /// <summary>A peer that accepts our certificate waits for data, and one that refuses it closes the connection.</summary>
    private static async Task<bool> IsRefusedAsync(SslStream stream, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Refusal);
        try
        {
            return await stream.ReadAsync(new byte[1], limit.Token) == 0;
        }
        catch (OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }
}
