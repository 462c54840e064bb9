using System.Text.Json.Nodes;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.Testing;
using Xunit.Abstractions;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>What docs/alarms/etcd-full.md says, on real etcd: before it is full, the way out, and a member that was away.</summary>
[Collection("etcd")]
public sealed class EtcdSpaceTests(ITestOutputHelper output)
{
    private const long Quota = 8 << 20;
    private const int Large = 100_000, Largest = 1_400_000;
    private const string Compact = "compact --physical $(etcdctl endpoint status -w json | grep -o '\"revision\":[0-9]*' | cut -d: -f2)";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    [NeedsFact("etcd etcdctl")]
    public async Task Writes_resume_after_a_full_database_also_when_a_host_returns_with_a_full_one()
    {
        await using var cluster = await EtcdCluster.StartAsync(extra: $"--quota-backend-bytes={Quota}");
        var (away, living) = (EtcdCluster.Names[0], EtcdCluster.Names[1]);
        await using var members = new EtcdConnections(cluster.Options(living));
        var store = new EtcdJournalStore(members, "test");
        var head = await JournalStoreContract.Committed(store, JournalHead.Empty, "written before");
        await FillAsync(store);
        Assert.True(await JournalStoreContract.Append(store, head, "there is no room") is AppendUnknown { Full: true });
        await using (var figures = new EtcdMetrics(cluster.Endpoint(1), null))
        {
            await Eventually.TrueAsync(() => figures.Now is not null, "figures");
            Assert.Equal(Quota, figures.Now!.Quota);
            Assert.InRange(figures.Now.Bytes, Quota * 0.8, Quota * 1.5);
        }
        // The file grows only when etcd commits its batch of writes.
        await Eventually.TrueAsync(() => FileSizeOf(cluster.Endpoint(0)) + Largest > Quota, "full file on the member that will be away");
        cluster.KillMember(away);

        // As the page says; what compacts is the revision that the page's own words find.
        string[] urls = [.. Enumerable.Range(1, 2).Select(i => cluster.Endpoint(i).Address.GetLeftPart(UriPartial.Authority))];
        string[] page = await File.ReadAllLinesAsync(Programs.InRepository("docs/alarms/etcd-full.md"));
        string Line(string begin) => page.Single(l => l.StartsWith(begin, StringComparison.Ordinal));
        var ctl = $"export ETCDCTL_API=3 ETCDCTL_ENDPOINTS={string.Join(',', urls)}\n{Line("export ETCDCTL_COMMAND_TIMEOUT")}\n";
        // What is asked while they elect a leader is lost.
        await Eventually.TrueAsync(() => Programs.Try("sh", "-c", ctl + "etcdctl get leader").Exit == 0, "leader");
        Programs.Run("sh", "-c", ctl + Line("etcdctl compact"));
        var defrag = Line("ETCDCTL_ENDPOINTS=https://A:2379 etcdctl defrag");
        foreach (var url in urls)
            Programs.Run("sh", "-c", ctl + defrag.Replace("https://A:2379", url, StringComparison.Ordinal));
        Programs.Run("sh", "-c", ctl + "etcdctl alarm disarm");
        await Eventually.TrueAsync(() => TakesAsync(store), "writes after the way out");
        head = await JournalStoreContract.Committed(store, head, "written after");

        cluster.Restart(away);
        await using var own = new EtcdConnections(cluster.Options(away));
        var there = new EtcdJournalStore(own, "test");
        // Only the returning member is asked. The others would accept these writes while it starts, and become full again.
        await using var alone = new EtcdConnections(new EtcdOptions { Members = [cluster.Endpoint(0)] });
        var returned = new EtcdJournalStore(alone, "test");
        await Eventually.TrueAsync(
            async () => (await returned.PulseAsync(away, new byte[Largest], Patience, default)).Full,
            "its full database stops all");
        await using var its = new EtcdMetrics(cluster.Endpoint(0), null);
        await Eventually.TrueAsync(() => its.Now is not null, "figures of its own");
        await ReclaimAsync([new EtcdSpaceReclaimer(own, its, output.WriteLine)], there);
        await JournalStoreContract.Committed(store, head, "written with all");
    }

    /// <summary>A host that returns can defragment its database before its etcd has applied the others' compaction.</summary>
    [NeedsFact("etcd etcdctl")]
    public async Task A_defragmentation_that_came_before_the_compaction_is_repeated()
    {
        await using var cluster = await EtcdCluster.StartAsync(extra: $"--quota-backend-bytes={Quota}");
        await using var first = new EtcdConnections(cluster.Options(EtcdCluster.Names[0]));
        await using var second = new EtcdConnections(cluster.Options(EtcdCluster.Names[1]));
        await using var third = new EtcdConnections(cluster.Options(EtcdCluster.Names[2]));
        await using var figures = new EtcdMetrics(cluster.Endpoint(0), null);
        await Eventually.TrueAsync(() => figures.Now is not null, "quota");
        var reclaimers = new[] { first, second, third }.Select(c => new EtcdSpaceReclaimer(c, figures, output.WriteLine)).ToArray();
        var store = new EtcdJournalStore(first, "test");
        await FillAsync(store);
        foreach (var reclaimer in reclaimers) await reclaimer.LookAsync(default);
        await FillAsync(store);

        Etcdctl(cluster.Endpoint(0), Compact);

        await ReclaimAsync(reclaimers, store);
    }

    /// <summary>Else they are read once a minute: both waits together are shorter.</summary>
    [NeedsFact("etcd etcdctl")]
    [Trait("Length", "Long")]
    public async Task Another_members_size_is_followed_while_it_fills_up_and_while_room_is_made()
    {
        await using var cluster = await EtcdCluster.StartAsync(extra: $"--quota-backend-bytes={Quota}");
        await using var members = new EtcdConnections(cluster.Options());
        await using var figures = new EtcdMetrics(cluster.Endpoint(0), null, cluster.Endpoint(1));
        long? Others() => figures.Members.GetValueOrDefault(EtcdCluster.Names[1])?.Bytes;
        await Eventually.TrueAsync(() => Others() is not null, "figures");
        await FillAsync(new EtcdJournalStore(members, "test"));
        await Eventually.TrueAsync(() => Others() >= Quota * 0.8, "word of the full database", 30);

        Etcdctl(cluster.Endpoint(1), Compact);
        Etcdctl(cluster.Endpoint(1), "defrag");
        await Eventually.TrueAsync(() => Others() < Quota / 2, "word of the room", 20);
    }

    private static long FileSizeOf(EtcdEndpoint member) =>
        (long)JsonNode.Parse(Etcdctl(member, "endpoint status -w json"))![0]!["Status"]!["dbSize"]!;

    private static string Etcdctl(EtcdEndpoint member, string arguments) => Programs.Run(
        "sh", "-c", $"export ETCDCTL_API=3 ETCDCTL_COMMAND_TIMEOUT=1m ETCDCTL_ENDPOINTS={member.Address.Authority}\netcdctl {arguments}");

    /// <summary>Lets the reclaimers work until etcd has taken an eighth of its quota without a refusal.</summary>
    private static Task ReclaimAsync(EtcdSpaceReclaimer[] reclaimers, EtcdJournalStore store)
    {
        var written = 0;
        return Eventually.TrueAsync(HasRoomAsync, "room for writes", 120);

        async Task<bool> HasRoomAsync()
        {
            foreach (var reclaimer in reclaimers) await reclaimer.LookAsync(default);
            var pulse = await store.PulseAsync(new MemberName("spike"), new byte[Large], Patience, default);
            written = pulse.Accepted ? written + Large : 0;
            return written >= Quota / 8;
        }
    }

    private static async Task<bool> TakesAsync(EtcdJournalStore store) =>
        (await store.PulseAsync(new MemberName("spike"), JournalStoreContract.Bytes("x"), Patience, default)).Accepted;

    /// <summary>Old versions of one key: what a compaction frees.</summary>
    private static async Task FillAsync(EtcdJournalStore store)
    {
        var large = new byte[Large];
        for (var i = 0; i < 1000; i++)
            if ((await store.PulseAsync(new MemberName("spike"), large, Patience, default)).Full) return;
        Assert.Fail("it is never full");
    }
}
