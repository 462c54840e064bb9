using ActorHa.Agent.Actors;
using ActorHa.Agent.History;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.History;

/// <summary>A journal that the test appends to, a read model that follows it, and a history database.</summary>
internal sealed class CopyBench(HistoryDatabase database) : IAsyncDisposable
{
    public static readonly MemberName Applejack = new("applejack");
    public static readonly MemberName Rainbowdash = new("rainbowdash");
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(1);
    private static readonly JournalArchiveTiming Quick = new()
    {
        StartDelay = TimeSpan.Zero,
        ArchiveDelay = TimeSpan.FromMilliseconds(5),
        RetryFirst = TimeSpan.FromMilliseconds(50),
        MaxRetryPause = TimeSpan.FromMilliseconds(200),
        StateEvery = 50,
    };

    private readonly CancellationTokenSource _stop = new();
    private LocalActorSystem? _engine;
    private Task _runs = Task.CompletedTask;

    public HistoryDatabase Database { get; } = database;

    /// <summary>Longest pause after a try that failed.</summary>
    public TimeSpan RetryMost { get; init; } = Quick.MaxRetryPause;

    public ClusterReadModel ClusterReadModel { get; } = new();

    public MemoryJournal Journal { get; private set; } = new();

    public ClusterState State { get; private set; } = ClusterState.Empty;

    public JournalHead Head { get; private set; } = JournalHead.Empty;

    public JournalArchiver? Copy { get; private set; }

    /// <summary>Why the decision loop is read-only; null = it is not.</summary>
    public string? ReadOnly { get; set; }

    /// <summary>A moment for each entry, a minute apart.</summary>
    public static DateTimeOffset At(long index) => new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddMinutes(index);

    /// <summary>Starts the archiver, as a starting agent does.</summary>
    public CopyBench Start(string cluster = "pony")
    {
        _engine = new LocalActorSystem(NullLogger.Instance, TimeProvider.System);
        var pace = Quick with { MaxRetryPause = RetryMost };
        Copy = new JournalArchiver(
            Database, cluster, _engine.Actors, new MemoryJournalStore(Journal), ClusterReadModel, pace, NullLogger.Instance);
        _runs = Copy.RunAsync(_stop.Token);
        return this;
    }

    /// <summary>Commits entries, and passes them to the read model.</summary>
    public async Task<CopyBench> WriteAsync(int count, Func<long, Event>? make = null)
    {
        for (var i = 0; i < count; i++)
        {
            var index = Head.Index + 1;
            Event e = make?.Invoke(index) ?? new VmWanted(new(index % 2 == 0 ? "mail" : "lists"), index % 3 == 0, "operator");
            var (id, because, after) = ($"applejack/run/{index}", $"because of {index}", JournalCodec.Hash(State.Evolve([e], index)));
            var entry = new JournalEntry(Head.Lineage, index, id, Applejack, At(index), "test", because, ["seen"], Head.Hash, after, [e]);
            await AppendAsync(JournalCodec.Encode(entry));
        }
        Show();
        return this;
    }

    /// <summary>Commits one entry, which the read model does not learn of yet.</summary>
    public async Task AppendAsync(byte[] bytes)
    {
        await using var store = new MemoryJournalStore(Journal);
        var entry = JournalCodec.Decode(bytes);
        var next = new JournalHead(entry.Lineage, entry.Index, JournalCodec.Hash(bytes));
        Assert.IsType<Ports.AppendCommitted>(await store.AppendAsync(Head, next, bytes, TimeLimit, CancellationToken.None));
        (State, Head) = (State.Evolve(entry), next);
    }

    /// <summary>Publishes the current state.</summary>
    public void Show()
    {
        ClusterReadModel.Publish(new DecisionSnapshot(State, Head, Head.Index, new View { Self = Applejack, Run = new("run") }, [], ReadOnly));
        Copy?.Wake();
    }

    /// <summary>All entries of the journal.</summary>
    public async Task<IReadOnlyList<JournalEntry>> EntriesAsync() =>
        [.. (await StoredAsync()).Select(e => JournalCodec.Decode(e.Bytes.Span))];

    private async Task<IReadOnlyList<Ports.StoredEntry>> StoredAsync() =>
        (await new MemoryJournalStore(Journal).ReadAsync(0, TimeLimit, CancellationToken.None)).Entries;

    /// <summary>The same journal, read by another.</summary>
    public void Goes(CopyBench with)
    {
        (Journal, State, Head) = (with.Journal, with.State, with.Head);
        Show();
    }

    /// <summary>Restores the journal to an earlier index.</summary>
    public async Task PutBackAsync(long to)
    {
        var kept = (await StoredAsync()).Take((int)to).ToList();
        Journal.Restore(to, JournalCodec.Hash(kept[^1].Bytes.Span));
        (State, Head) = (kept.Aggregate(ClusterState.Empty, (s, e) => s.Evolve(JournalCodec.Decode(e.Bytes.Span))), Journal.Head!);
    }

    /// <summary>Waits until all is copied, and holds it against the journal.</summary>
    public async Task CopiedAsync()
    {
        await Eventually.True(() => Copy!.Status is { Fault: null } s && s.Index == Head.Index, $"entry {Head.Index} is copied");
        using var connection = Database.Open();
        var id = $"journal-{Head.Lineage}";
        Assert.Equal(Head.Index, connection.Scalar<long>("select count(*) from journal where persistence_id = @id", ("id", id)));
        const string one = "select message from journal where persistence_id = @id and sequence_number = @n";
        foreach (var entry in await StoredAsync())
            Assert.Equal(entry.Bytes.ToArray(), connection.Scalar<byte[]>(one, ("id", id), ("n", entry.Index)));
        Assert.Equal(Head.Index, connection.Scalar<long>("select max(entry) from history where line = @line", ("line", Head.Lineage)));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Eventually.Done(_runs);
        // No failure of the archive may have ended the agent.
        Assert.NotEqual(true, _engine?.Escalated.IsCompleted);
        if (_engine is not null) await _engine.DisposeAsync();
        Copy?.Dispose();
        _stop.Dispose();
    }
}
