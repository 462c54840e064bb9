using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>Where the leader goes, on real etcd with given round trips. DistantWitnessTests has a real delay.</summary>
[Collection("etcd")]
public sealed class EtcdDistanceTests
{
    private static readonly MemberName Host = EtcdCluster.Names[0], Witness = EtcdCluster.Names[^1];

    [NeedsFact("etcd")]
    public async Task A_distant_witness_leads_only_while_a_host_is_missing()
    {
        await using var cluster = await EtcdCluster.StartAsync(extra: "--heartbeat-interval=500 --election-timeout=5000");
        await using var members = new EtcdConnections(cluster.Options(Host));
        var leadership = new EtcdLeadership(members);
        await Eventually.TrueAsync(() => members.RoundTrips.Count == EtcdCluster.Names.Length, "the kernel's round trips");

        await Eventually.TrueAsync(() => leadership.MoveToAsync(Witness), "leader at the witness");
        await Eventually.TrueAsync(async () => await LeaderAfterLookAsync(Host) == Host, "leader at the host");
        Assert.Equal(Host, await LeaderAfterLookAsync(Witness));

        await Eventually.TrueAsync(() => leadership.MoveToAsync(Witness), "leader at the witness");
        cluster.KillMember(EtcdCluster.Names[1]);
        Assert.Equal(Witness, await LeaderAfterLookAsync(Host));

        async Task<MemberName?> LeaderAfterLookAsync(MemberName self)
        {
            await using var metrics = new EtcdMetrics(cluster.Endpoint(EtcdCluster.Names.IndexOf(self)), null);
            await Eventually.TrueAsync(() => metrics.Now is not null, "metrics");
            TimeSpan To(MemberName other) => TimeSpan.FromMilliseconds((self == Witness) == (other == Witness) ? 1 : 80);
            var placement = new EtcdLeaderPlacement(leadership, metrics, self, self == Witness, (_, _, _) => { })
            {
                RoundTrips = EtcdCluster.Names.ToDictionary(name => name, To),
            };
            await placement.LookAsync(default);
            return await cluster.LeaderAsync();
        }
    }
}
