using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// The figures that etcd's members keep of themselves: this member's own every few seconds, the others' once a minute, or sooner
/// where room runs out. A disk that syncs slowly shows here long before a host dies and the vote of a slow witness is waited for.
/// </summary>
public sealed class EtcdMetrics : IStoreFigures, IAsyncDisposable
{
    /// <summary>Who leads with a slow disk holds all up. etcd writes 150 KB for each reading, so all else has time.</summary>
    private static readonly TimeSpan EveryLeading = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan TryEvery = TimeSpan.FromSeconds(10);

    /// <summary>From this part of a quota on people are about to be told, or wait to see that they have made room.</summary>
    private const double Tight = 0.75;

    /// <summary>Databases grow together: where this one has changed by such a part of its quota, so have the others.</summary>
    private const double Leap = 0.05;

    private readonly EtcdMetricsScraper _own;
    private readonly EtcdMetricsScraper[] _others;
    private readonly EtcdMtuProbe[] _paths;
    private readonly CancellationTokenSource _ending = new();
    private readonly Task[] _reading;

    /// <summary>Size of this member's database at its last leap.</summary>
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
            AgainAsync(_own.ReadAsync, () => _own.Now is { Leads: false } ? Every : EveryLeading),
            .. _others.Select(o => AgainAsync(o.ReadAsync, () => EtcdMetricsScraper.Window)),
            AgainAsync(FollowSizesAsync, () => EveryLeading),
            .. _paths.Select(p => AgainAsync(p.TryAsync, () => TryEvery)),
        ];
    }

    /// <inheritdoc/>
    public StoreFigures? Now => _own.Now;

    /// <inheritdoc/>
    public IReadOnlyDictionary<MemberName, StoreFigures> Members => Known(_others.Append(_own), m => m.Now);

    /// <summary>Each member's figures since its last reading but one: of this member some seconds, of the others a minute.</summary>
    public IReadOnlyDictionary<MemberName, StoreFigures> Lately => Known(_others.Append(_own), m => m.Lately);

    /// <inheritdoc/>
    public IReadOnlyDictionary<MemberName, CertificateTerm> Certificates => Known(_others.Append(_own), m => m.Certificate);

    /// <inheritdoc/>
    public IReadOnlyList<MemberName> LargeLost => [.. _paths.Where(p => p.LosesLarge).Select(p => p.Peer)];

    /// <summary>No majority can be reached from here by what is larger than a packet may be: who leads from here stops all.</summary>
    public bool IsCutForLarge => _paths.Count(p => !p.LosesLarge) + 1 <= (_paths.Length + 1) / 2;

    /// <summary>What is known of whom. Each is read once: the next moment it may be gone.</summary>
    internal static IReadOnlyDictionary<MemberName, T> Known<T>(
        IEnumerable<EtcdMetricsScraper> meters, Func<EtcdMetricsScraper, T?> read) where T : class
    {
        var known = new Dictionary<MemberName, T>();
        foreach (var meter in meters)
            if (read(meter) is { } now) known[meter.Member] = now;
        return known;
    }

    /// <summary>Reads the others' figures now.</summary>
    public Task ReadOthersAsync(CancellationToken cancel) => Task.WhenAll(_others.Select(o => o.ReadAsync(cancel)));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_ending.IsCancellationRequested) return;
        await _ending.CancelAsync();
        await Task.WhenAll(_reading);
        foreach (var meter in _others.Append(_own)) meter.Dispose();
        foreach (var path in _paths) path.Dispose();
        _ending.Dispose();
    }

    /// <summary>The others' sizes do not wait for their minute where a quota is near.</summary>
    private Task FollowSizesAsync(CancellationToken cancel)
    {
        if (_own.Now is not { Quota: > 0 } own) return Task.CompletedTask;
        _size ??= own.Bytes;
        var hasLeapt = Math.Abs(own.Bytes - _size.Value) >= own.Quota * Leap;
        if (hasLeapt) _size = own.Bytes;
        var isTight = Members.Values.Any(m => m.Quota > 0 && m.Bytes >= m.Quota * Tight);
        return hasLeapt || isTight ? ReadOthersAsync(cancel) : Task.CompletedTask;
    }

    private async Task AgainAsync(Func<CancellationToken, Task> act, Func<TimeSpan> every)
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
