using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Dashboard.Tests;

/// <summary>The real server on a loopback port, with a picture and a clock that the test sets.</summary>
internal sealed class TestServer : TimeProvider, IDashboardSource, IAsyncDisposable
{
    public const string Password = "correct horse";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorha-dashboard-");
    private readonly KeyPair _authority = Certificates.NewAuthority("office", DateTimeOffset.UtcNow);
    private DashboardSettings _settings;
    private string _trusted;
    private CookieContainer? _session;
    private DashboardServer? _server;
    private long _ahead;

    private TestServer() => (_settings, _trusted) = (new(new(IPAddress.Loopback, 0), PasswordFile), _authority.Certificate);

    public DashboardSnapshot Shown { get; set; } = Pictures.Healthy();

    public HistoryDto History { get; set; } = Pictures.History();

    /// <summary>Called whenever the server asks for the picture.</summary>
    public Action OnPicture { get; set; } = () => { };

    public HistoryFilter? LastFilter { get; private set; }

    public IReadOnlyList<DashboardUser> Users { get; set; } = [];

    /// <summary>The commands that the server has given.</summary>
    public ConcurrentQueue<(DashboardAction Action, string User)> Given { get; } = [];

    public DashboardServer Server => _server!;

    public Uri Url { get; private set; } = null!;

    public string PasswordFile => Path.Combine(_folder.FullName, "password");

    /// <param name="isSecure">With TLS, and with clients that have not signed in. Otherwise they share a viewer's session.</param>
    /// <param name="own">The certificate of a secure one; null = one of this class.</param>
    public static async Task<TestServer> StartAsync(bool isSecure = false, DashboardCertificate? own = null)
    {
        var server = new TestServer();
        server.SetPassword(Password);
        if (own is not null) server._trusted = File.ReadAllText(own.AuthorityFile);
        if (isSecure)
            server._settings = server._settings with { Tls = own is null ? server.NewCertificate("first") : (own.PairFile, own.PairFile) };
        await server.ListenAsync();
        if (!isSecure) await server.SignInAsync();
        return server;
    }

    /// <summary>Listens, on the same port if it has before.</summary>
    public async Task ListenAsync()
    {
        _server = new DashboardServer(_settings, Path.Combine(_folder.FullName, "sessions"), this, this, NullLogger.Instance);
        await _server.StartAsync(CancellationToken.None);
        Url = _server.Address;
        _settings = _settings with { Listen = new(IPAddress.Loopback, Url.Port) };
    }

    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server) await server.DisposeAsync();
    }

    public void SetPassword(string password) => File.WriteAllText(PasswordFile, $"{PasswordHash.Of(password, rounds: 1000)}\n");

    public (string Certificate, string Key) NewCertificate(string name)
    {
        var pair = Certificates.NewMember(_authority, name, IPAddress.Loopback, DateTimeOffset.UtcNow);
        var files = (Path.Combine(_folder.FullName, "crt"), Path.Combine(_folder.FullName, "key"));
        File.WriteAllText(files.Item1, pair.Certificate);
        File.WriteAllText(files.Item2, pair.Key);
        return files;
    }

    /// <summary>A client that trusts only this server's CA.</summary>
    public HttpClient Client(string? host = null)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, CookieContainer = _session ?? new() };
        handler.SslOptions.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(_trusted) },
        };
        return new(handler) { BaseAddress = Url, DefaultRequestHeaders = { Host = host } };
    }

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ahead, time.Ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(_ahead);

    public override long GetTimestamp() => base.GetTimestamp() + (long)(_ahead * ((double)TimestampFrequency / TimeSpan.TicksPerSecond));

    public DashboardSnapshot Picture()
    {
        OnPicture();
        return Shown;
    }

    public CommandResult Preview(DashboardAction action, string user) => new(true, $"{user} would do it");

    public Task<CommandResult> ActAsync(DashboardAction action, string user)
    {
        Given.Enqueue((action, user));
        return Task.FromResult(new CommandResult(true, "", 1));
    }

    public Task<HistoryDto> HistoryAsync(HistoryFilter filter)
    {
        LastFilter = filter;
        return Task.FromResult(History);
    }

    public IReadOnlyList<JournalEntry> EntriesFrom(long index) => [];

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>It does not follow the redirect, because the server would keep that page while the test sets its picture.</summary>
    private async Task SignInAsync()
    {
        _session = new();
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, CookieContainer = _session };
        using var client = new HttpClient(handler);
        (await client.PostAsync(new Uri(Url, "/login"), new FormUrlEncodedContent([new("password", Password)]))).Dispose();
    }
}
