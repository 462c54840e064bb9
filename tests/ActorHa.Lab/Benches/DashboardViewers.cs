using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ActorHa.Lab.Benches;

/// <summary>
/// Load on the dashboards of the members that survive a bench's faults: open pages that behave as the dashboard's script does, as many
/// clients that stall, and a scraper. The pages and stalled clients are all at rainbowdash, which has to fence and to start the VMs.
/// </summary>
public sealed class DashboardViewers(SiteDescription site, LabPaths paths) : IAsyncDisposable
{
    private const string Survivor = "rainbowdash";

    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1), Scrape = TimeSpan.FromSeconds(15), Stall = TimeSpan.FromSeconds(12);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _clients = [];
    private int _open;
    private int _fetched;

    /// <summary>What the pages have got so far.</summary>
    public string Summary => $"{_open} pages are open, and have fetched the overview {_fetched} times";

    /// <summary>Visits every kind of page on every member, then starts the clients and waits until all pages are open.</summary>
    public async Task StartAsync(int count)
    {
        foreach (var member in site.Members.Select(member => member.Name))
        {
            var client = await SignInAsync(member);
            foreach (var path in new[] { "/", "/history", "/alarms/no-tolerance", "/health" }) (await client.GetAsync(path)).Dispose();
            _clients.Add(AgainAsync(() => client.GetStringAsync("/metrics", _stop.Token), Scrape));
            if (member != Survivor) continue;
            for (var i = 0; i < count; i++)
            {
                var kind = i;
                _clients.AddRange(AgainAsync(() => FollowAsync(client), Retry), AgainAsync(() => StallAsync(kind), Retry));
            }
        }
        await Demo.RunningSite.AwaitConditionAsync("the pages to be open", () => Task.FromResult(_open == count), TimeSpan.FromMinutes(1));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>A client that is signed in to that member's dashboard.</summary>
    public async Task<HttpClient> SignInAsync(string member)
    {
        var handler =
            new SocketsHttpHandler { UseProxy = false, SslOptions = Tls(member), ConnectCallback = (_, c) => ConnectAsync(member, c) };
        var client = new HttpClient(handler) { BaseAddress = new($"https://{site.Dashboards!.ListenOf(site.Member(member))}") };
        _stop.Token.Register(client.Dispose);
        using var form = new FormUrlEncodedContent([new("password", LabDashboards.Password)]);
        using var answer = await client.PostAsync("/login", form);
        answer.EnsureSuccessStatusCode();
        return client;
    }

    private async Task FollowAsync(HttpClient client)
    {
        using var events = new StreamReader(await client.GetStreamAsync("/events", _stop.Token));
        Interlocked.Increment(ref _open);
        try
        {
            for (var shown = ""; await events.ReadLineAsync(_stop.Token) is { } line;)
            {
                if (line.Split(',') is not [var page, _, _] || page == shown) continue;
                await client.GetStringAsync("/", _stop.Token);
                shown = page;
                Interlocked.Increment(ref _fetched);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    /// <summary>
    /// In turn: one that never says hello, one that stops within its request, and one that asks and asks but does not read.
    /// </summary>
    private async Task StallAsync(int kind)
    {
        await using var tls = new SslStream(await ConnectAsync(Survivor, _stop.Token));
        var login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"bench:{LabDashboards.Password}"));
        var request = $"GET / HTTP/1.1\r\nHost: {Survivor}\r\nAuthorization: Basic {login}\r\n\r\n";
        if (kind % 3 > 0)
        {
            await tls.AuthenticateAsClientAsync(Tls(Survivor), _stop.Token);
            var text = kind % 3 == 1 ? request[..^2] : string.Concat(Enumerable.Repeat(request, 50));
            await tls.WriteAsync(Encoding.ASCII.GetBytes(text), _stop.Token);
        }
        await Task.Delay(Stall, _stop.Token);
    }

    private async ValueTask<Stream> ConnectAsync(string member, CancellationToken cancel)
    {
        var socket = await NamespaceSocket.CreateAsync(new LabNetwork(site).NamespaceFile(site.Chassis.Name));
        socket.ReceiveBufferSize = 8 << 10;
        await socket.ConnectAsync(site.Dashboards!.ListenOf(site.Member(member)), cancel);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private SslClientAuthenticationOptions Tls(string member) => new()
    {
        TargetHost = site.Member(member).Address,
        CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile($"{paths.Disk(member)}/actorha/dashboard-ca.crt") },
        },
    };

    private async Task AgainAsync(Func<Task> client, TimeSpan pause)
    {
        while (true)
        {
            // A member that is down, or that drops a stalled client, is tried again.
            await client().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(pause, _stop.Token);
        }
    }
}
