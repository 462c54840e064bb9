using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using ActorHa.Lab.Chassis;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>A simulated fence device of one host, with an HTTP server. Of the faults it knows <c>Silent</c> and <c>Delay</c>.</summary>
public abstract class HttpDeviceSimulator(IBlade blade, ChassisFaults faults) : IAsyncDisposable
{
    /// <summary>The password of its user.</summary>
    public const string UsualPassword = "switchThePower";

    private readonly SemaphoreSlim _turn = new(1);
    private WebApplication? _server;

    /// <summary>The host. Another one makes it the other host's device at the same address.</summary>
    public IBlade Blade { get; set; } = blade;

    /// <summary>How it misbehaves.</summary>
    public ChassisFaults Faults => faults;

    /// <summary>The password that it demands.</summary>
    public string Password { get; set; } = UsualPassword;

    /// <summary>Changes each successful answer before it is sent.</summary>
    public Action<JsonNode>? Distort { get; set; }

    /// <summary>Is called for each request, before the device looks at it.</summary>
    public Action<HttpRequest>? OnRequest { get; set; }

    /// <summary>Where it listens.</summary>
    public int Port { get; private set; }

    /// <summary>How many power commands it has accepted.</summary>
    public int Commands { get; protected set; }

    /// <summary>Its certificate; null = plain HTTP.</summary>
    public X509Certificate2? Certificate { get; set; }

    /// <summary>The only cipher that it accepts; null = the usual ones.</summary>
    public TlsCipherSuite? OnlyCipher { get; set; }

    /// <summary>How long each new connection waits before its TLS handshake.</summary>
    public TimeSpan HandshakeDelay { get; set; }

    /// <summary>Where it redirects a request to; null = nowhere.</summary>
    public Func<HttpRequest, string?> Redirect { get; set; } = _ => null;

    /// <summary>Whether it answers nobody.</summary>
    protected virtual bool IsDead => faults.Silent;

    /// <summary>Listens.</summary>
    public void Start(IPEndPoint at)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(at, listen =>
        {
            listen.Use(next => async connection =>
            {
                await Task.Delay(HandshakeDelay);
                await next(connection);
            });
            if (Certificate is { } certificate) listen.UseHttps(new Microsoft.AspNetCore.Server.Kestrel.Https.HttpsConnectionAdapterOptions
            {
                ServerCertificate = certificate,
                OnAuthenticate = (_, tls) =>
                {
                    if (OnlyCipher is not { } cipher || !OperatingSystem.IsLinux()) return;
#pragma warning disable CA5398 // The firmware has no later version.
                    (tls.EnabledSslProtocols, tls.CipherSuitesPolicy) = (System.Security.Authentication.SslProtocols.Tls12, new([cipher]));
#pragma warning restore CA5398
                },
            });
        }));
        _server = builder.Build();
        _server.Run(ServeAsync);
        Task.Run(() => _server.StartAsync()).GetAwaiter().GetResult();
        Port = new Uri(_server.Urls.First()).Port;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Answers one request at a time, and returns the body.</summary>
    protected abstract Task<JsonNode?> AnswerAsync(HttpContext context);

    /// <summary>Sets the status, and returns the body.</summary>
    protected static JsonNode? Status(HttpContext context, int status, JsonNode? body = null)
    {
        context.Response.StatusCode = status;
        return body;
    }

    private async Task ServeAsync(HttpContext context)
    {
        if (IsDead) await Task.Delay(Timeout.Infinite, context.RequestAborted);
        OnRequest?.Invoke(context.Request);
        if (Redirect(context.Request) is { } place)
        {
            context.Response.Redirect(place, permanent: true);
            return;
        }
        JsonNode? body;
        await _turn.WaitAsync();
        try
        {
            body = await AnswerAsync(context);
        }
        finally
        {
            _turn.Release();
        }
        if (body is not null && context.Response.StatusCode == 200) Distort?.Invoke(body);
        await Task.Delay(faults.Delay, context.RequestAborted);
        if (body is not null) await context.Response.WriteAsJsonAsync(body);
    }
}
