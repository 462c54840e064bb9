using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>Reads one etcd member's <c>/metrics</c>, and computes recent averages from its counters.</summary>
internal sealed class EtcdMetricsScraper : IDisposable
{
    /// <summary>The period over which reported values are averaged.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly Uri Metrics = new("/metrics", UriKind.Relative);

    private readonly HttpClient _http;
    private readonly Queue<(long At, EtcdMetricsSample Reading)> _readings = new();
    private readonly SemaphoreSlim _turn = new(1);
    private volatile StoreFigures? _now;
    private volatile StoreFigures? _lately;
    private volatile CertificateTerm? _certificate;

    /// <summary>Creates the scraper without connecting.</summary>
    public EtcdMetricsScraper(EtcdEndpoint member, EtcdTls? tls)
    {
        Member = member.Name;
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = RequestTimeout,
            ConnectCallback = new EtcdDialer(member, tls) { Shown = Note }.ConnectAsync,
            // Reconnect regularly: a renewed or expired certificate is seen only in a new handshake.
            PooledConnectionLifetime = Window / 2,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
        };
        _http = new HttpClient(handler) { BaseAddress = member.Address, Timeout = RequestTimeout };
    }

    /// <summary>The member whose metrics are read.</summary>
    public MemberName Member { get; }

    /// <summary>The averages over the last minute; null if the last reading has failed.</summary>
    public StoreFigures? Now => _now;

    /// <summary>The averages between the last two readings.</summary>
    public StoreFigures? Recent => _lately;

    /// <summary>When the certificate that it shows is valid; null where none was seen yet.</summary>
    public CertificateTerm? Certificate => _certificate;

    /// <summary>Reads the metrics now.</summary>
    public async Task ReadAsync(CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            await ReadOnceAsync(cancel);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _turn.Dispose();
    }

    private void Note(X509Certificate2 shown) => _certificate = new CertificateTerm(shown.NotBefore, shown.NotAfter);

    private async Task ReadOnceAsync(CancellationToken cancel)
    {
        if (await TryAsync(cancel) is not { } reading)
        {
            (_now, _lately) = (null, null);
            return;
        }
        // Keep the newest reading from before the window as its baseline.
        while (_readings.Count > 1 && Stopwatch.GetElapsedTime(_readings.ElementAt(1).At) >= Window) _readings.Dequeue();
        _lately = reading.Since(_readings.Count > 0 ? _readings.Last().Reading : null);
        _now = reading.Since(_readings.Count > 0 ? _readings.Peek().Reading : null);
        _readings.Enqueue((Stopwatch.GetTimestamp(), reading));
    }

    private async Task<EtcdMetricsSample?> TryAsync(CancellationToken cancel)
    {
        try
        {
            await using var body = await _http.GetStreamAsync(Metrics, cancel);
            using var text = new StreamReader(body);
            return await EtcdMetricsSample.ParseAsync(text, cancel);
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or IOException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }
}
