using ActorHa.Core;
using ActorHa.Drivers.Journal;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Drivers.Journal.Etcd.Wire;
using ActorHa.Testing;
using Google.Protobuf;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>
/// The keys that 0.8.0 has left in etcd: checkpoints at the entries 131 and 134, and no entry before 131. Their states hold every field
/// that is new in that release.
/// </summary>
[Collection("etcd")]
public sealed class StoredCheckpointTests
{
    private const string Cluster = "ponyville";
    private const string LastStateHash = "1aad692a7dafbd89e5949d7abc8f2db1232347ac8d9ebd29449ebe8fa39f0fb3";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [NeedsFact("etcd")]
    public async Task A_member_starts_from_the_checkpoints_of_a_release_and_comes_to_the_state_that_it_recorded()
    {
        await using var etcd = await EtcdCluster.StartAsync();
        await using var members = new EtcdConnections(etcd.Options());
        await PutKeysAsync(members, "0.8.0");
        var journal = new EtcdJournalStore(members, Cluster);
        var checkpoints = new EtcdCheckpointStore(members, Cluster);

        foreach (var index in (long[])[131, 134])
        {
            var stored = await checkpoints.ReadAsync(index, default);
            var state = JournalCodec.DecodeState(stored.State.Span);
            Assert.Equal(index, state.Index);
            Assert.Equal(stored.State.ToArray(), JournalCodec.Encode(state));
        }

        var view = new View { Self = new("witness"), Run = AgentRun.Of(Readers.Today, "test") };
        var engine = new DecisionEngine(view, seen: null, otherAuthority: []);
        await JournalReplay.CatchUpAsync(engine, journal, checkpoints, default);
        Assert.Null(engine.ReadOnly);
        Assert.Equal((135, LastStateHash), (engine.State.Index, JournalCodec.Hash(engine.State)));
    }

    private static async Task PutKeysAsync(EtcdConnections members, string release)
    {
        var request = new TxnRequest();
        foreach (var line in await File.ReadAllLinesAsync(Path.Combine(AppContext.BaseDirectory, "StoredData", release, "etcd.txt")))
        {
            var words = line.Split(' ');
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(words[0]), Value = ByteString.FromBase64(words[1]) };
            request.Success.Add(new RequestOp { RequestPut = put });
        }

        Assert.NotNull(await new EtcdHedgedCall<TxnResponse>(members, EtcdMethods.Txn(request)).AskAsync(Timeout, default));
    }
}
