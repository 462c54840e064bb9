using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.Testing;
using Xunit.Abstractions;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>A member's disk is slow, as a witness's memory card: nobody waits for it, and with another member lost not for long.</summary>
[Collection("etcd")]
[Trait("Length", "Medium")]
public sealed class EtcdSlowDiskTests(ITestOutputHelper output)
{
    private static readonly MemberName Witness = EtcdCluster.Names[^1];

    /// <summary>Three entries are through by then.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(25);

    [NeedsFact("etcd strace")]
    public async Task The_leader_is_at_the_witness_and_leaves_a_slow_disk_within_seconds()
    {
        // Nobody but the agent moves the leader: no election for a leader that is late.
        await using var cluster = await EtcdCluster.StartAsync(extra: "--heartbeat-interval=500 --election-timeout=5000");
        var others = EtcdCluster.Names.Remove(Witness).Select(n => cluster.Endpoint(EtcdCluster.Names.IndexOf(n)));
        await using var figures = new EtcdMetrics(cluster.Endpoint(EtcdCluster.Names.IndexOf(Witness)), null, others);
        await using var members = new EtcdConnections(cluster.Options(Witness));
        var moves = new List<string>();
        void Note(MemberName from, MemberName to, string why) => moves.Add($"{from} → {to}: {why}");
        var keeper = new EtcdLeaderPlacement(new EtcdLeadership(members), figures, Witness, isWitness: true, Note);
        using var enough = new CancellationTokenSource();
        var keeping = keeper.RunAsync(enough.Token);
        var beating = BeatAsync(new EtcdJournalStore(members, "test"), enough.Token);
        await Eventually.TrueAsync(async () => await cluster.LeaderAsync() == Witness, "leader at the witness");

        var began = Stopwatch.GetTimestamp();
        using (cluster.SlowDisk(Witness, TimeSpan.FromMilliseconds(200)))
        {
            const string why = "the disk of spike syncs in ";
            await Eventually.TrueAsync(() => moves.Exists(m => m.Contains(why, StringComparison.Ordinal)), "move");
            output.WriteLine($"it left after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
            Assert.NotEqual(Witness, await cluster.LeaderAsync());
        }

        output.WriteLine(string.Join('\n', moves));
        await enough.CancelAsync();
        await Task.WhenAll(keeping, beating);
    }

    [NeedsFact("etcd strace")]
    [Trait("Length", "Long")]
    public async Task With_a_host_dead_entries_come_through_a_disk_that_needs_a_second()
    {
        // As the unit has them: a vote, too, needs a sync, and one that comes after the candidate's time-out is lost.
        await using var cluster = await EtcdCluster.StartAsync(extra: "--heartbeat-interval=100 --election-timeout=1000");
        await using var members = new EtcdConnections(cluster.Options(EtcdCluster.Names[1]));
        var leadership = new EtcdLeadership(members);
        await Eventually.TrueAsync(() => leadership.MoveToAsync(EtcdCluster.Names[0]), "leader at the host that dies");
        var store = new EtcdJournalStore(members, "test");
        var head = await JournalStoreContract.Committed(store, JournalHead.Empty, "before");
        using var slow = cluster.SlowDisk(Witness, TimeSpan.FromSeconds(1));
        using var enough = new CancellationTokenSource();
        var beating = BeatAsync(store, enough.Token);
        cluster.KillMember(EtcdCluster.Names[0]);

        var began = Stopwatch.GetTimestamp();
        // As many as a recovery has: asked for and switched off, proven and taken, runs.
        for (var i = 1; i <= 3; i++)
        {
            var asked = Stopwatch.GetTimestamp();
            while (await JournalStoreContract.Append(store, head, $"entry {i}", patience: 5) is AppendUnknown unknown)
            {
                output.WriteLine(unknown.Why);
                Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, Longest);
            }
            head = JournalStoreContract.After(head, JournalStoreContract.Bytes($"entry {i}"));
            output.WriteLine($"entry {i} after {Stopwatch.GetElapsedTime(asked).TotalSeconds:0.0} s");
        }
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, Longest);
        await enough.CancelAsync();
        await beating;
    }

    /// <summary>Else a living host whose agent is away would count as silent, and be switched off.</summary>
    [NeedsFact("etcd strace")]
    public async Task A_probe_is_answered_while_the_disk_is_waited_for()
    {
        await using var cluster = await EtcdCluster.StartAsync(extra: "--heartbeat-interval=500 --election-timeout=5000");
        await using var members = new EtcdConnections(cluster.Options(EtcdCluster.Names[0]));
        await Eventually.TrueAsync(() => new EtcdLeadership(members).MoveToAsync(EtcdCluster.Names[0]), "leader at a quick disk");
        var probe = new EtcdPeerProbe(members);
        using var slow = cluster.SlowDisk(Witness, TimeSpan.FromSeconds(4));
        using var enough = new CancellationTokenSource();
        var beating = BeatAsync(new EtcdJournalStore(members, "test"), enough.Token);
        for (var i = 1; i <= 35; i++)
        {
            Assert.True(await probe.AnswersAsync(Witness, TimeSpan.FromSeconds(3), default), $"probe {i} is not answered");
            await Task.Delay(400);
        }
        await enough.CancelAsync();
        await beating;
    }

    [NeedsFact("etcd strace")]
    public async Task A_member_keeps_up_only_while_its_disk_is_quick_and_it_has_a_leader()
    {
        await using var cluster = await EtcdCluster.StartAsync(extra: "--heartbeat-interval=500 --election-timeout=5000");
        await using var members = new EtcdConnections(cluster.Options(EtcdCluster.Names[0]));
        await Eventually.TrueAsync(() => new EtcdLeadership(members).MoveToAsync(EtcdCluster.Names[0]), "leader at a quick disk");
        var probe = new EtcdPeerProbe(members);
        using var enough = new CancellationTokenSource();
        var beating = BeatAsync(new EtcdJournalStore(members, "test"), enough.Token);
        await Eventually.TrueAsync(() => KeepsUpAsync(Witness), "the witness to keep up");

        using (cluster.SlowDisk(Witness, TimeSpan.FromSeconds(8)))
        {
            await Eventually.TrueAsync(async () => !await KeepsUpAsync(Witness), "the witness to fall behind");
            await Eventually.TrueAsync(() => KeepsUpAsync(EtcdCluster.Names[1]), "a host to keep up all the same");
        }

        await enough.CancelAsync();
        await beating;
        cluster.KillMember(EtcdCluster.Names[0]);
        cluster.KillMember(Witness);
        Assert.False(await KeepsUpAsync(EtcdCluster.Names[1]));

        Task<bool> KeepsUpAsync(MemberName voter) => probe.KeepsUpAsync(voter, VoterEvidence.KeepsUpWithin, default);
    }

    /// <summary>What agents write at rest: without it no disk would be measured.</summary>
    private static async Task BeatAsync(EtcdJournalStore store, CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            await store.PulseAsync(Witness, JournalStoreContract.Bytes("beat"), TimeSpan.FromSeconds(5), over);
            await Task.WhenAny(Task.Delay(700, over));
        }
    }
}
