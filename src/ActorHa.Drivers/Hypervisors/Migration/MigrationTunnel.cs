using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>
/// One end of the encrypted connection for one migration: Unix socket, source's agent, TLS, target's agent, Unix socket. Each end makes a
/// key for this migration alone, and accepts only the fingerprint that the other has written to the journal. So only members can connect.
/// </summary>
internal sealed class MigrationTunnel : IDisposable
{
    /// <summary>The range that libvirt uses for migrations, which firewalls know.</summary>
    internal const int FirstPort = 49152, LastPort = 49215;

    /// <summary>The limit for all connections, whether they are authenticated yet or not.</summary>
    private const int MaxConnections = 16;

    private const int BufferSize = 64 * 1024;
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Marks the connection that is for the target's agent, and not for its hypervisor.</summary>
    private static readonly SslApplicationProtocol ForAgent = new("actorha-resume");

    private readonly X509Certificate2 _certificate;
    private readonly CancellationTokenSource _closing = new();
    private Socket? _listener;
    private string? _socketFile;
    private int _connections;
    private volatile IPEndPoint? _tried;
    private volatile bool _hasConnected;

    internal MigrationTunnel()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        _certificate = new CertificateRequest("CN=actorha-migration", key, HashAlgorithmName.SHA256).CreateSelfSigned(now, now.AddDays(1));
    }

    /// <summary>The fingerprint of this end's certificate, which the other end pins.</summary>
    internal string Fingerprint => _certificate.GetCertHashString(HashAlgorithmName.SHA256);

    /// <summary>The other end was never reached; null = it was, or nothing has tried. libvirt opens several connections.</summary>
    internal string? Failure => _tried is { } target && !_hasConnected
        ? $"no connection to {target}: are TCP ports {FirstPort} to {LastPort} open between the hosts?"
        : null;

    /// <summary>Target: serves the connection of <see cref="ConnectToAgentAsync"/>.</summary>
    internal Func<Stream, CancellationToken, Task> ServeAgent { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>Whether an exception only means a stranger, or a connection that has ended.</summary>
    internal static bool IsBroken(Exception e) =>
        e is IOException or SocketException or AuthenticationException or OperationCanceledException or ObjectDisposedException;

    /// <summary>Target: passes what the source sends on to a Unix socket. Returns the port.</summary>
    /// <exception cref="IOException">No port is free, or the address is not this host's.</exception>
    internal int Receive(IPAddress address, string sourceFingerprint, string socket)
    {
        var listener = _listener = Bind(address);
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificate = _certificate,
            ClientCertificateRequired = true,
            ApplicationProtocols = [ForAgent],
            EnabledSslProtocols = SslProtocols.Tls13,
            RemoteCertificateValidationCallback = Pinned(sourceFingerprint),
        };
        _ = AcceptAsync(listener, async (incoming, handshake) =>
        {
            await using var tls = new SslStream(incoming);
            await tls.AuthenticateAsServerAsync(options, handshake);
            if (tls.NegotiatedApplicationProtocol == ForAgent)
            {
                incoming.Socket.NoDelay = true;
                await ServeAgent(tls, _closing.Token);
                return;
            }

            await using var local = await ConnectAsync(new UnixDomainSocketEndPoint(socket), handshake);
            await RelayAsync(tls, incoming.Socket, local);
        });
        return ((IPEndPoint)listener.LocalEndPoint!).Port;
    }

    /// <summary>
    /// Source: passes what is written to a new Unix socket on to the target. Only this user may open the socket's folder.
    /// </summary>
    internal void Send(string socket, IPEndPoint target, string targetFingerprint)
    {
        File.Delete(_socketFile = socket);
        var listener = _listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(socket));
        listener.Listen(MaxConnections);
        var options = ClientOptions(targetFingerprint);
        _ = AcceptAsync(listener, async (local, handshake) =>
        {
            _tried = target;
            var outgoing = await ConnectAsync(target, handshake);
            await using var tls = new SslStream(outgoing);
            await tls.AuthenticateAsClientAsync(options, handshake);
            _hasConnected = true;
            await RelayAsync(tls, outgoing.Socket, local);
        });
    }

    /// <summary>Source: a connection to the target's agent. It ends with the tunnel.</summary>
    internal async Task<Stream> ConnectToAgentAsync(IPEndPoint target, string targetFingerprint)
    {
        var (closing, options) = (_closing.Token, ClientOptions(targetFingerprint));
        options.ApplicationProtocols = [ForAgent];
        var outgoing = await ConnectAsync(target, closing);
        outgoing.Socket.NoDelay = true;
        var tls = new SslStream(outgoing);
        closing.Register(tls.Dispose);
        await tls.AuthenticateAsClientAsync(options, closing);
        return tls;
    }

    private SslClientAuthenticationOptions ClientOptions(string targetFingerprint) => new()
    {
        TargetHost = "actorha-migration",
        ClientCertificates = [_certificate],
        EnabledSslProtocols = SslProtocols.Tls13,
        RemoteCertificateValidationCallback = Pinned(targetFingerprint),
    };

    private static RemoteCertificateValidationCallback Pinned(string fingerprint) =>
        (_, certificate, _, _) => certificate?.GetCertHashString(HashAlgorithmName.SHA256) == fingerprint;

    private static Socket Bind(IPAddress address)
    {
        for (var port = FirstPort; ; port++)
        {
            var listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                listener.Bind(new IPEndPoint(address, port));
                listener.Listen(MaxConnections);
                return listener;
            }
            catch (SocketException e)
            {
                listener.Dispose();
                if (e.SocketErrorCode != SocketError.AddressAlreadyInUse || port == LastPort)
                    throw new IOException($"it cannot listen at {address}, ports {FirstPort} to {LastPort}: {e.Message}", e);
            }
        }
    }

    private static async Task<NetworkStream> ConnectAsync(EndPoint to, CancellationToken cancel)
    {
        var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(to, cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task AcceptAsync(Socket listener, Func<NetworkStream, CancellationToken, Task> serve)
    {
        var closing = _closing.Token;
        try
        {
            while (true)
            {
                var accepted = await listener.AcceptAsync(closing);
                if (Volatile.Read(ref _connections) >= MaxConnections) accepted.Dispose();
                else _ = ServeAsync(accepted, serve, closing);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The migration is over.
        }
    }

    private async Task ServeAsync(Socket accepted, Func<NetworkStream, CancellationToken, Task> serve, CancellationToken closing)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            await using var stream = new NetworkStream(accepted, ownsSocket: true);
            using var handshake = CancellationTokenSource.CreateLinkedTokenSource(closing);
            handshake.CancelAfter(HandshakeTimeout);
            await serve(stream, handshake.Token);
        }
        catch (Exception e) when (IsBroken(e) || e is TimeoutException)
        {
            // The hypervisor notices a broken connection by itself.
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    /// <summary>Relays both directions. Each is closed separately, so that data in transit in the other still arrives.</summary>
    private async Task RelayAsync(SslStream tls, Socket network, NetworkStream local)
    {
        network.NoDelay = true;
        var closing = _closing.Token;
        async Task OutAsync()
        {
            await local.CopyToAsync(tls, BufferSize, closing);
            await tls.ShutdownAsync();
        }

        async Task InAsync()
        {
            await tls.CopyToAsync(local, BufferSize, closing);
            local.Socket.Shutdown(SocketShutdown.Send);
        }

        Task[] both = [OutAsync(), InAsync()];
        await await Task.WhenAny(both);
        await Task.WhenAll(both);
    }

    /// <summary>Breaks all its connections.</summary>
    public void Dispose()
    {
        _closing.Cancel();
        _listener?.Dispose();
        if (_socketFile is not null) File.Delete(_socketFile);
        _certificate.Dispose();
    }
}
