using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>What is made of etcd's own figures.</summary>
public sealed class EtcdMetricsTests
{
    [NeedsFact("etcd openssl")]
    public async Task A_member_of_etcd_tells_its_version_whether_it_leads_and_how_fast_it_syncs()
    {
        // The leader must stay the same, also if a busy machine delays its heartbeats.
        await using var cluster = await EtcdCluster.StartAsync(tls: true, extra: "--heartbeat-interval=500 --election-timeout=5000");
        var leader = await cluster.LeaderAsync();
        foreach (var name in EtcdCluster.Names)
        {
            await using var figures = new EtcdMetrics(cluster.Endpoint(EtcdCluster.Names.IndexOf(name)), cluster.TlsOf(name));
            await Eventually.TrueAsync(() => figures.Now is not null, "figures");
            var now = figures.Now!;
            Assert.Matches(@"^3\.\d+\.\d+$", now.Version);
            Assert.Equal(name == leader, now.Leads);
            Assert.InRange(now.Sync.TotalSeconds, 0.000001, 8);
            Assert.True(now.SlowSync >= now.Sync / 2 && now.Bytes > 0, $"{now}");
        }
    }

    /// <summary>Another thread reads the members' answers meanwhile, or that there is none.</summary>
    [Fact]
    public void A_metric_that_disappears_concurrently_is_read_whole_or_not_at_all()
    {
        var figures = new StoreFigures("3.5.16", true, TimeSpan.Zero, TimeSpan.Zero, 1);
        using var meter = new EtcdMetricsScraper(new EtcdEndpoint(new MemberName("spike"), new Uri("http://127.0.0.1:9")), null);
        var answers = new Queue<StoreFigures?>([figures, null]);
        Assert.Equal([figures], EtcdMetrics.Known([meter], _ => answers.Dequeue()).Values);
    }

    [Fact]
    public async Task Only_the_time_since_the_last_reading_counts()
    {
        var first = await ParseAsync(count: 1000, sum: 1, quick: 1000, slow: 1000);
        var second = await ParseAsync(count: 1100, sum: 11, quick: 1010, slow: 1100);
        Assert.Equal(TimeSpan.FromMilliseconds(1), first.Since(null).Sync);
        var lately = second.Since(first);
        Assert.Equal((TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(128)), (lately.Sync, lately.SlowSync));
        // It was started anew, and has counted less.
        Assert.Equal(TimeSpan.FromMilliseconds(1), first.Since(second).Sync);
        // At rest it syncs nothing.
        Assert.Equal(TimeSpan.Zero, second.Since(second).Sync);
    }

    [Theory]
    [InlineData("")]
    [InlineData("<html>\netcd_server_is_leader\netcd_server_is_leader x\netcd_disk_wal_fsync_duration_seconds_bucket{ 1")]
    public async Task Text_that_is_not_metrics_gives_no_values(string text)
    {
        using var reader = new StringReader(text);
        var said = (await EtcdMetricsSample.ParseAsync(reader, default)).Since(null);
        Assert.Equal(new StoreFigures("", false, TimeSpan.Zero, TimeSpan.Zero, 0), said with { SlowSync = TimeSpan.Zero });
    }

    private static async Task<EtcdMetricsSample> ParseAsync(int count, int sum, int quick, int slow)
    {
        using var text = new StringReader($$"""
            # HELP etcd_disk_wal_fsync_duration_seconds The latency distributions of fsync called by WAL.
            etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} {{quick}}
            etcd_disk_wal_fsync_duration_seconds_bucket{le="0.128"} {{slow}}
            etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} {{count}}
            etcd_disk_wal_fsync_duration_seconds_sum {{sum}}
            etcd_disk_wal_fsync_duration_seconds_count {{count}}
            etcd_server_is_leader 1
            etcd_server_version{server_version="3.5.16"} 1
            """);
        return await EtcdMetricsSample.ParseAsync(text, default);
    }
}
