using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>All members are killed just after a write, which their database files do not have yet.</summary>
[Collection("etcd")]
public sealed class EtcdKilledAfterWriteTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [NeedsFact("etcd")]
    public async Task The_restarted_members_have_the_write()
    {
        await using var cluster = await StartAsync();
        var head = await WriteAndKillAsync(cluster);

        foreach (var name in EtcdCluster.Names) cluster.Restart(name);
        await cluster.LeaderAsync();

        await using var members = new EtcdConnections(cluster.Options());
        var store = new EtcdJournalStore(members, "test");
        await Eventually.TrueAsync(async () => (await store.ReadAsync(0, Timeout, default)).Head == head, "the last write");
    }

    [NeedsTheory("etcd")]
    [InlineData("")]
    [InlineData("--snapshot-count=3")]
    public async Task The_copy_that_a_recovery_reads_has_the_write(string flags)
    {
        await using var cluster = await StartAsync(flags);
        var head = await WriteAndKillAsync(cluster);

        var heads = new List<JournalHead?>();
        foreach (var name in EtcdCluster.Names)
        {
            await using var copy = await OfflineEtcd.OpenCopyAsync("etcd", "test", cluster.DataDirectory(name), default);
            heads.Add((await copy.Journal.ReadAsync(0, Timeout, default)).Head);
        }

        // The write was acknowledged when two of the three members had it.
        Assert.InRange(heads.Count(one => one == head), 2, 3);
    }

    [NeedsFact("etcd")]
    public async Task A_copy_whose_log_ends_within_a_record_is_still_read()
    {
        await using var cluster = await StartAsync();
        var leader = await cluster.LeaderAsync();
        var head = await WriteAndKillAsync(cluster);
        var folder = cluster.DataDirectory(leader);
        var log = Directory.GetFiles(Path.Combine(folder, "member", "wal"), "*.wal").Single();
        var bytes = await File.ReadAllBytesAsync(log);
        await File.WriteAllBytesAsync(log, bytes[..(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) - 3)]);

        await using var copy = await OfflineEtcd.OpenCopyAsync("etcd", "test", folder, default);

        Assert.InRange((await copy.Journal.ReadAsync(0, Timeout, default)).Head!.Index, 1, head.Index);
    }

    /// <summary>The unit's interval is 60 s. A longer one lets no write reach the database file, even on a slow machine.</summary>
    private static Task<EtcdCluster> StartAsync(string flags = "") => EtcdCluster.StartAsync(extra: $"--backend-batch-interval=1h {flags}");

    private static async Task<JournalHead> WriteAndKillAsync(EtcdCluster cluster)
    {
        await using var members = new EtcdConnections(cluster.Options());
        var store = new EtcdJournalStore(members, "test");
        var head = JournalHead.Empty;
        foreach (var entry in (string[])["one", "two", "three"]) head = await JournalStoreContract.Committed(store, head, entry);
        foreach (var name in EtcdCluster.Names) cluster.KillMember(name);
        return head;
    }
}
