using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>Large packets are lost on the way to one member: it is told before an entry is as large.</summary>
[Collection("etcd")]
public sealed class EtcdMtuProbeTests
{
    [NeedsTheory("etcd openssl")]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Length", "Long")]
    public async Task A_path_that_drops_large_packets_is_told_from_a_dead_or_frozen_member(bool tls)
    {
        await using var cluster = await EtcdCluster.StartAsync(tls);
        var (peer, at) = (EtcdCluster.Names[1], cluster.Endpoint(1));
        await using var way = new NarrowPath(at.Address.Port);
        var narrow = at with { Address = new UriBuilder(at.Address) { Port = way.Port }.Uri };
        using var path = new EtcdMtuProbe(narrow, tls ? cluster.TlsOf(EtcdCluster.Names[0]) : null);
        async Task<bool> LosesAsync()
        {
            await path.TryAsync(default);
            return path.LosesLarge;
        }

        Assert.False(await LosesAsync());
        way.IsNarrow = true;
        Assert.False(await LosesAsync(), "one round may have met a pause");
        Assert.True(await LosesAsync());
        way.IsNarrow = false;
        Assert.False(await LosesAsync());
        cluster.Freeze(peer);
        Assert.False(await LosesAsync());
        cluster.Thaw(peer);
        cluster.KillMember(peer);
        Assert.False(await LosesAsync());
    }
}
