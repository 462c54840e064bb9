using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>Checkpoints and large pages on a real etcd, which is one that a recovery has made.</summary>
[Collection("etcd")]
public sealed class EtcdCheckpointTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private JournalHead _head = JournalHead.Empty;

    public void Dispose() => _folder.Delete(recursive: true);

    [NeedsFact("etcd")]
    public async Task A_checkpoint_of_several_keys_replaces_the_entries_before_the_previous_one()
    {
        var state = new byte[200_000];
        new Random(1).NextBytes(state);
        await using (var etcd = await CreateAsync())
        {
            foreach (var previous in (int[])[0, 5, 10])
            {
                await AppendAsync(etcd, count: 5, bytes: 10);
                await etcd.Checkpoints.StoreAsync(_head, state, previous, default);
            }

            var ofALostGeneration = _head with { Hash = "another" };
            await Assert.ThrowsAsync<JournalUnavailableException>(() => etcd.Checkpoints.StoreAsync(ofALostGeneration, state, 15, default));
            await AppendAsync(etcd, count: 2, bytes: 10);
        }

        await using var copy = await OfflineEtcd.OpenCopyAsync("etcd", "test", _folder.FullName, default);
        Assert.Equal(10, (await copy.Journal.ReadAsync(0, Timeout, default)).Entries[0].Index);
        var oldest = await copy.Checkpoints.ReadAsync(1, default);
        Assert.Equal(10, oldest.Head!.Index);
        Assert.Equal(state, oldest.State.ToArray());
        Assert.Null((await copy.Checkpoints.ReadAsync(16, default)).Head);
    }

    [NeedsFact("etcd")]
    public async Task Large_entries_behind_small_ones_are_read_a_few_megabytes_at_a_time()
    {
        await using var etcd = await CreateAsync();
        await AppendAsync(etcd, count: 6, bytes: 10);
        await AppendAsync(etcd, count: 16, bytes: 900_000);
        for (var after = 0L; after < _head.Index;)
        {
            var entries = (await etcd.Journal.ReadAsync(after, Timeout, default)).Entries;
            Assert.InRange(entries.Sum(entry => entry.Bytes.Length), 1, 7 << 20);
            after = entries[^1].Index;
        }
    }

    private Task<OfflineEtcd> CreateAsync() => OfflineEtcd.CreateAsync(
        "etcd", "test", _folder.FullName, new(new("pve1"), new("http://127.0.0.1:1")), "http://127.0.0.1:2", default);

    private async Task AppendAsync(OfflineEtcd etcd, int count, int bytes)
    {
        for (var i = 0; i < count; i++)
        {
            var entry = new byte[bytes];
            var next = new JournalHead(1, _head.Index + 1, JournalCodec.Hash(entry));
            Assert.IsType<AppendCommitted>(await etcd.Journal.AppendAsync(_head, next, entry, Timeout, default));
            _head = next;
        }
    }
}
