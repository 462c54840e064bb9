using System.Net.Security;
using System.Threading.RateLimiting;
using ActorHa.Configuration;
using ActorHa.Dashboard.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace ActorHa.Dashboard;

/// <summary>
/// The HTTP server of the dashboard, <c>/metrics</c> and <c>/health</c>. Its limits bound what any client can cost the agent.
/// </summary>
public sealed class DashboardServer : IAsyncDisposable
{
    /// <summary>The limit of concurrent connections. An open page holds one or two.</summary>
    public const int MaxConnections = 256;

    private const int ConnectionsPerSecond = 50, RequestsPerSecond = 200, BufferBytes = 16 << 10;
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(10);

    private readonly TokenBucketRateLimiter _connections = Limiter(ConnectionsPerSecond);
    private readonly TokenBucketRateLimiter _requests = Limiter(RequestsPerSecond);
    private readonly ThrottledWorker _passwords = new("dashboard login", maxWaiting: 4);
    private readonly CancellationTokenSource _stopping = new();
    private readonly DashboardContent _content;
    private readonly DashboardFiles _files;
    private readonly WebApplication _app;

    /// <summary>Reads its files; nothing listens yet.</summary>
    /// <param name="settings">Address and files.</param>
    /// <param name="folder">For the keys of the sessions.</param>
    /// <param name="source">The agent.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Gets refused sign-ins and internal errors.</param>
    /// <exception cref="IOException">A file cannot be used; the message says why.</exception>
    public DashboardServer(DashboardSettings settings, string folder, IDashboardSource source, TimeProvider time, ILogger log)
    {
        _files = new DashboardFiles(settings);
        _content = new DashboardContent(source, time);
        var gate = new PasswordGate(() => _files.Password, () => source.Users, _passwords, time, log);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var access = new AccessRoutes(_content, gate, new Sessions(builder.Services, folder, gate, time), settings.Url);
        var routes = new DashboardRoutes(_content, access, time, log, _stopping.Token);
        builder.WebHost.UseKestrelCore()
            .UseSockets(sockets => (sockets.MaxReadBufferSize, sockets.MaxWriteBufferSize) = (BufferBytes * 2, BufferBytes))
            .ConfigureKestrel(kestrel => Configure(kestrel, settings));
        _app = builder.Build();
        _app.Use(async (context, next) =>
        {
            using var turn = await _requests.AcquireAsync(1, context.RequestAborted);
            if (turn.IsAcquired) await next(context);
            else context.Abort();
        });
        _app.UseAuthentication().Run(routes.AnswerAsync);
    }

    /// <summary>The server's address, once it has started.</summary>
    public Uri Address => new(_app.Urls.First());

    /// <summary>Listens.</summary>
    /// <exception cref="IOException">The address is in use.</exception>
    public Task StartAsync(CancellationToken cancel) => _app.StartAsync(cancel);

    /// <summary>Reads the password and the certificate again if they have changed.</summary>
    /// <exception cref="IOException">A file cannot be used any more.</exception>
    public void Reload() => _files.Reload();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _app.StopAsync(_stopping.Token);
        await _app.DisposeAsync();
        foreach (var part in new IDisposable[] { _connections, _requests, _passwords, _content, _stopping }) part.Dispose();
    }

    private static TokenBucketRateLimiter Limiter(int perSecond) => new(new()
    {
        TokenLimit = perSecond / 2,
        TokensPerPeriod = perSecond / 2,
        ReplenishmentPeriod = TimeSpan.FromSeconds(0.5),
        QueueLimit = MaxConnections,
    });

    private void Configure(KestrelServerOptions kestrel, DashboardSettings settings)
    {
        kestrel.AddServerHeader = false;
        var limits = kestrel.Limits;
        limits.MaxConcurrentConnections = MaxConnections;
        limits.MaxRequestBodySize = 4 << 10;
        limits.MaxRequestHeadersTotalSize = BufferBytes;
        limits.MaxResponseBufferSize = BufferBytes;
        limits.RequestHeadersTimeout = limits.KeepAliveTimeout = ClientTimeout;
        kestrel.Listen(settings.Listen, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            // Connections are limited before the TLS handshake, which runs on the pool's threads.
            listen.Use(next => async connection =>
            {
                using var turn = await _connections.AcquireAsync();
                if (turn.IsAcquired) await next(connection);
            });
            if (settings.Tls is not null)
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = Tls, HandshakeTimeout = ClientTimeout });
        });
    }

    private ValueTask<SslServerAuthenticationOptions> Tls(TlsHandshakeCallbackContext context) =>
        new(new SslServerAuthenticationOptions { ServerCertificateContext = _files.Certificate });
}
