using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Collects etcd's metrics: the local member's every few seconds, and the others' once a minute, or sooner if space runs low. They reveal a
/// slow disk long before a failover has to wait for a slow witness.
/// </summary>
public sealed class EtcdMetrics : IStoreFigures, IAsyncDisposable
{
    /// <summary>
    /// The interval for a leader, whose slow disk delays all writes. Others are read less often, because each reading is 150 KB.
    /// </summary>
    private static readonly TimeSpan EveryLeading = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan TryEvery = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The share of a quota from which sizes are read often: an alarm is near, or an operator is waiting to see freed space.
    /// </summary>
    private const double NearQuotaShare = 0.75;

    /// <summary>
    /// The change of the local database, as a share of its quota, after which the others are read too. Databases grow together.
    /// </summary>
    private const double LargeChangeShare = 0.05;

    private readonly EtcdMetricsScraper _own;
    private readonly EtcdMetricsScraper[] _others;
    private readonly EtcdMtuProbe[] _paths;
    private readonly CancellationTokenSource _ending = new();
    private readonly Task[] _reading;

    /// <summary>The local database's size at its last large change.</summary>
    private long? _size;

    /// <summary>Begins to read.</summary>
    /// <param name="own">This member's etcd.</param>
    /// <param name="tls">Certificates; null with http.</param>
    /// <param name="others">The other members' etcd.</param>
    public EtcdMetrics(EtcdEndpoint own, EtcdTls? tls, params IEnumerable<EtcdEndpoint> others)
    {
        var all = others.ToList();
        _own = new EtcdMetricsScraper(own, tls);
        _others = [.. all.Select(o => new EtcdMetricsScraper(o, tls))];
        _paths = [.. all.Select(o => new EtcdMtuProbe(o, tls))];
        _reading =
        [
            RepeatAsync(_own.ReadAsync, () => _own.Now is { Leads: false } ? Every : EveryLeading),
            .. _others.Select(o => RepeatAsync(o.ReadAsync, () => EtcdMetricsScraper.Window)),
            RepeatAsync(FollowSizesAsync, () => EveryLeading),
            .. _paths.Select(p => RepeatAsync(p.TryAsync, () => TryEvery)),
        ];
    }

    /// <inheritdoc/>
    public StoreFigures? Now => _own.Now;

    /// <inheritdoc/>
    public IReadOnlyDictionary<MemberName, StoreFigures> Members => Known(_others.Append(_own), m => m.Now);

    /// <summary>
    /// Each member's metrics between its last two readings: some seconds for the local member, and a minute for the others.
    /// </summary>
    public IReadOnlyDictionary<MemberName, StoreFigures> Recent => Known(_others.Append(_own), m => m.Recent);

    /// <inheritdoc/>
    public IReadOnlyDictionary<MemberName, CertificateTerm> Certificates => Known(_others.Append(_own), m => m.Certificate);

    /// <inheritdoc/>
    public IReadOnlyList<MemberName> LargeLost => [.. _paths.Where(p => p.LosesLarge).Select(p => p.Peer)];

    /// <summary>Whether large packets from here reach no majority. A leader on this member would then block all writes.</summary>
    public bool LosesLargePacketsToMajority => _paths.Count(p => !p.LosesLarge) + 1 <= (_paths.Length + 1) / 2;

    /// <summary>
    /// Collects one value from each member that has it. Each is read only once, because it may become null at any moment.
    /// </summary>
    internal static IReadOnlyDictionary<MemberName, T> Known<T>(
        IEnumerable<EtcdMetricsScraper> scrapers, Func<EtcdMetricsScraper, T?> read) where T : class
    {
        var known = new Dictionary<MemberName, T>();
        foreach (var scraper in scrapers)
            if (read(scraper) is { } now) known[scraper.Member] = now;
        return known;
    }

    /// <summary>Reads the other members' metrics now.</summary>
    public Task ReadOthersAsync(CancellationToken cancel) => Task.WhenAll(_others.Select(o => o.ReadAsync(cancel)));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_ending.IsCancellationRequested) return;
        await _ending.CancelAsync();
        await Task.WhenAll(_reading);
        foreach (var scraper in _others.Append(_own)) scraper.Dispose();
        foreach (var path in _paths) path.Dispose();
        _ending.Dispose();
    }

    /// <summary>Reads the other members early if the local size has changed much, or a database is near its quota.</summary>
    private Task FollowSizesAsync(CancellationToken cancel)
    {
        if (_own.Now is not { Quota: > 0 } own) return Task.CompletedTask;
        _size ??= own.Bytes;
        var hasChangedMuch = Math.Abs(own.Bytes - _size.Value) >= own.Quota * LargeChangeShare;
        if (hasChangedMuch) _size = own.Bytes;
        var isTight = Members.Values.Any(m => m.Quota > 0 && m.Bytes >= m.Quota * NearQuotaShare);
        return hasChangedMuch || isTight ? ReadOthersAsync(cancel) : Task.CompletedTask;
    }

    private async Task RepeatAsync(Func<CancellationToken, Task> act, Func<TimeSpan> every)
    {
        await Task.Yield();
        try
        {
            while (true)
            {
                await act(_ending.Token);
                await Task.Delay(every(), _ending.Token);
            }
        }
        catch (OperationCanceledException) when (_ending.IsCancellationRequested)
        {
            // The agent stops.
        }
    }
}
