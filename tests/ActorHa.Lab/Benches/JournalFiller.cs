using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Journal;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Setup.Secrets;

namespace ActorHa.Lab.Benches;

/// <summary>
/// Runs on the witness, and appends entries in its name that change nothing. An agent writes at most 40 in a second. The checkpoints are
/// left to the hosts' agents, and it waits for each one that is due.
/// </summary>
internal sealed class JournalFiller(EtcdConnections etcd, MemberSettings settings, EtcdJournalStore journal)
{
    private const int AtOnce = 100;
    private static readonly int Interval = new JournalGrowth().MaxEntries;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Makes an entry as large as one of the inventory.</summary>
    private static readonly string Padding = new('.', 450);

    private readonly EtcdCheckpointStore _checkpoints = new(etcd, settings.Cluster);
    private readonly DecisionEngine _reader =
        new(new View { Self = new("filler"), Run = new("filler"), Keys = KeysOf(settings) }, null, []);

    private long NextCheckpoint => (_reader.State.Checkpoint?.Index ?? 0) + Interval;

    /// <summary>
    /// Fills the journal up to an index. Without one, it stops an entry before the next checkpoint, prints a line, and writes that entry
    /// shortly before the first entry of a failover would come.
    /// </summary>
    public static async Task<int> RunAsync(string memberFile, long? until, TextWriter output)
    {
        var settings = MemberSettingsReader.Load(memberFile).Settings!;
        var tls = settings.Etcd.Tls is { } t ? new Drivers.Journal.Etcd.EtcdTls(t.CaFile, t.CertificateFile, t.KeyFile) : null;
        await using var etcd = new EtcdConnections(new EtcdOptions { Members = [new(settings.Name, settings.Etcd.Endpoint)], Tls = tls });
        var filler = new JournalFiller(etcd, settings, new EtcdJournalStore(etcd, settings.Cluster));
        await filler.ReadAsync();
        await filler.FillAsync(until ?? filler.NextCheckpoint - 20);
        if (until is not null) return 0;

        // No checkpoint is taken within 30 s of the previous failover.
        await Task.Delay(TimeSpan.FromSeconds(30));
        await filler.FillAsync(filler.NextCheckpoint - 1);
        await output.WriteLineAsync("ready");
        await output.FlushAsync();
        await Task.Delay(200);
        await filler.AppendAsync(1);
        return 0;
    }

    private static JournalKeys KeysOf(MemberSettings settings)
    {
        var keys = new JournalKeys();
        keys.Load(new Setup.SetupFiles(Hooks.LocalMachine.This), settings);
        return keys;
    }

    private async Task ReadAsync()
    {
        await JournalReplay.CatchUpAsync(_reader, journal, _checkpoints, CancellationToken.None);
        if (_reader.ReadOnly is { } why) throw new LabException(why);
    }

    private async Task FillAsync(long until)
    {
        while (_reader.Head.Index < until)
        {
            await Demo.RunningSite.AwaitConditionAsync("a checkpoint", HasRoomAsync, Timeout);
            await AppendAsync(Math.Min(AtOnce, Math.Min(until, NextCheckpoint) - _reader.Head.Index));
            await ReadAsync();
        }

        async Task<bool> HasRoomAsync()
        {
            await ReadAsync();
            return _reader.Head.Index < NextCheckpoint;
        }
    }

    /// <summary>One transaction. If an agent has written first, nothing is appended.</summary>
    private async Task AppendAsync(long count)
    {
        var (state, head) = (_reader.State, _reader.Head);
        var keys = new EtcdTransactions(settings.Cluster);
        var appends = Enumerable.Range(0, (int)Math.Max(count, 0)).Select(_ =>
        {
            Event[] events = [new HostReleased(new("rainbowdash"), "bench")];
            var previous = head;
            state = state.Evolve(events, head.Index + 1);
            var bytes = JournalCodec.Encode(new JournalEntry(
                head.Lineage, state.Index, $"filler/{state.Index}", settings.Name, DateTimeOffset.UtcNow, "host release", "bench",
                [Padding], head.Hash, JournalCodec.Hash(state), [.. events]));
            head = new JournalHead(head.Lineage, state.Index, JournalCodec.Hash(bytes));
            return keys.Append(previous, head, bytes);
        }).ToList();
        if (appends is not [var first, ..]) return;

        // Each append puts its entry and then the head. Only the last head is kept.
        var puts = appends.Select(append => append.Success[0]).Append(appends[^1].Success[1]).ToList();
        first.Success.Clear();
        first.Success.AddRange(puts);
        await etcd.CallAsync(0, EtcdMethods.Txn(first), Timeout, CancellationToken.None);
    }
}
