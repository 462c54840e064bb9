using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>What docs/recover.md says, on real etcd: a member whose disk died gets an empty one.</summary>
[Collection("etcd")]
public sealed class EtcdNewDiskTests
{
    [NeedsFact("etcd etcdctl")]
    public async Task A_member_comes_back_with_an_empty_disk()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        var lost = EtcdCluster.Names[^1];
        var living = string.Join(',', Enumerable.Range(0, 2).Select(i => cluster.Endpoint(i).Address.GetLeftPart(UriPartial.Authority)));
        string[] ctl = ["ETCDCTL_API=3", "ETCDCTL_COMMAND_TIMEOUT=1m", $"ETCDCTL_ENDPOINTS={living}", "etcdctl"];
        string Ctl(params string[] words) => Programs.Run("env", [.. ctl, .. words]);
        await using var members = new EtcdConnections(cluster.Options());
        await JournalStoreContract.Committed(new EtcdJournalStore(members, "test"), JournalHead.Empty, "written before");
        cluster.LoseDisk(lost);

        // Members that have just lost one refuse to change their list for some seconds.
        await Eventually.TrueAsync(() => TryRemove(), "removal");
        await Eventually.TrueAsync(() => Does("member", "add", lost.Value, $"--peer-urls={cluster.PeerUrl(lost)}"), "addition");
        cluster.Restart(lost);

        await using var alone = new EtcdConnections(new EtcdOptions { Members = [cluster.Endpoint(EtcdCluster.Names.Length - 1)] });
        var tail = 0;
        await Eventually.TrueAsync(IsThereAsync, "journal on the new disk");
        Assert.Equal(1, tail);

        async Task<bool> IsThereAsync() => (tail = await EntriesAsync(new EtcdJournalStore(alone, "test"))) > 0;

        bool TryRemove()
        {
            var line = Ctl("member", "list").Split('\n').FirstOrDefault(l => l.Contains(lost.Value, StringComparison.Ordinal));
            var number = line?.Split(',')[0];
            return number is null || Does("member", "remove", number);
        }

        bool Does(params string[] words) => Programs.Try("env", [.. ctl, .. words]).Exit == 0;
    }

    private static async Task<int> EntriesAsync(EtcdJournalStore store)
    {
        try
        {
            return (await store.ReadAsync(0, TimeSpan.FromSeconds(1), CancellationToken.None)).Entries.Count;
        }
        catch (Ports.JournalUnavailableException)
        {
            return 0;
        }
    }
}
