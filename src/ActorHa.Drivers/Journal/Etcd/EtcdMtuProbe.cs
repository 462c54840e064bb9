using System.Net.Sockets;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Checks whether large packets reach a peer's etcd. If a tunnel, a VLAN or a switch silently drops them, heartbeats and quorum probes
/// still work. The first large entry then fails, and that is usually a failover's.
/// </summary>
/// <remarks>
/// The probe is a large HTTP request, not a write. A large write would block all later ones in etcd's log if the leader is behind the
/// faulty path.
/// </remarks>
internal sealed class EtcdMtuProbe : IDisposable
{
    /// <summary>More than a packet of any network: jumbo frames have 9,000 bytes.</summary>
    private const int Large = 20_000;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly Uri Version = new("/version", UriKind.Relative);
    private static readonly string Ballast = new('x', Large);

    private readonly Uri _address;
    private readonly Func<HttpClient> _connect;
    private HttpClient _http;
    private bool _wasLostInLastRound;

    /// <summary>Creates the probe without connecting.</summary>
    public EtcdMtuProbe(EtcdEndpoint peer, EtcdTls? tls)
    {
        (Peer, _address) = (peer.Name, peer.Address);
        var dialer = new EtcdDialer(peer, tls);
        _connect = () =>
        {
            var handler = new SocketsHttpHandler
            {
                ConnectTimeout = ProbeTimeout,
                ConnectCallback = dialer.ConnectAsync,
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
            };
            return new HttpClient(handler) { BaseAddress = peer.Address, Timeout = ProbeTimeout };
        };
        _http = _connect();
    }

    /// <summary>The member that is probed.</summary>
    public MemberName Peer { get; }

    /// <summary>Small packets arrive there, large ones do not.</summary>
    public bool LosesLarge { get; private set; }

    /// <summary>
    /// Probes once. A loss is reported only if it repeats on a new connection, and in the next round. One round looks the same if either
    /// member stands still during the large requests, and resumes before the small one.
    /// </summary>
    public async Task TryAsync(CancellationToken cancel)
    {
        var isLost = await IsLargeLostAsync(cancel) && await IsLostOnNewConnectionAsync(cancel) && await IsSmallHeardAsync(cancel);
        LosesLarge = isLost && _wasLostInLastRound;
        _wasLostInLastRound = isLost;
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<bool> IsLostOnNewConnectionAsync(CancellationToken cancel)
    {
        _http.Dispose();
        _http = _connect();
        return await IsLargeLostAsync(cancel);
    }

    /// <summary>Whether a large request times out. A refusal is no loss: the peer has received the request, or is down.</summary>
    private async Task<bool> IsLargeLostAsync(CancellationToken cancel)
    {
        using var question = new HttpRequestMessage(HttpMethod.Get, Version);
        question.Headers.TryAddWithoutValidation("X-Ballast", Ballast);
        try
        {
            using var answer = await _http.SendAsync(question, cancel);
            return false;
        }
        catch (OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return true;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            // A connection that could not be made in time: the handshake of TLS has large packets of its own.
            return e.InnerException is OperationCanceledException or TimeoutException;
        }
    }

    /// <summary>
    /// A living etcd answers a few bytes, if only by hanging up where it expects TLS. The kernel of a dead or frozen one does not.
    /// </summary>
    private async Task<bool> IsSmallHeardAsync(CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ProbeTimeout);
        try
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(_address.Host, _address.Port, limit.Token);
            await socket.SendAsync(Encoding.ASCII.GetBytes("GET /version HTTP/1.0\r\n\r\n"), limit.Token);
            await socket.ReceiveAsync(new byte[64], limit.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionReset;
        }
    }
}
