using System.Collections.Concurrent;
using ActorHa.Agent.Actors;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Quorum;

/// <summary>What the shell of the mind makes of its effects.</summary>
public sealed class QuorumActorTests
{
    private static readonly MemberName Witness = new("witness");

    /// <summary>A thousand letters at once fill a mailbox, and the last one would be lost.</summary>
    [Fact]
    public async Task The_workers_get_only_the_last_state_of_a_journal_that_is_read_at_once()
    {
        var journal = new MemoryJournalStore(new MemoryJournal());
        var (state, head) = (ClusterState.Empty, JournalHead.Empty);
        for (var i = 1; i <= 50; i++)
        {
            Event e = i == 1
                ? new ConfigurationApplied(1, "", "", ClusterConfig.None with { Name = "pony", Witnesses = [Witness] }, "operator")
                : new VmWanted(new("mail"), i % 2 == 0, "operator");
            state = state.Evolve([e], i);
            var bytes = JournalCodec.Encode(new JournalEntry(1, i, $"elsewhere/{i}", new("applejack"), DateTimeOffset.UnixEpoch, "test",
                "a test says so", [], head.Hash, JournalCodec.Hash(state), [e]));
            var next = new JournalHead(1, i, JournalCodec.Hash(bytes));
            Assert.IsType<Ports.AppendCommitted>(
                await journal.AppendAsync(head, next, bytes, TimeSpan.FromSeconds(1), CancellationToken.None));
            head = next;
        }
        var (workers, readModel, clock, log) = (new Told(), new ClusterReadModel(), Agent.Os.MonotonicClock.System, new ListLogger());
        using var stage = new ActorTestBed(Agent.Os.RawTime.Instance);
        var engine =
            new DecisionEngine(new() { Self = Witness, Run = new("run"), IsHost = false, Started = clock.Now, Now = clock.Now }, null, []);
        var parts = new QuorumActorDependencies(journal, workers, new CommandGateway(), readModel, _ => { }, _ => { }, () => DateTimeOffset.UnixEpoch);
        stage.Start(Props.Create(() => new QuorumActor(engine, parts, log)), "quorum");
        await Eventually.True(() => readModel.Now?.Head.Index >= 50, "all is read");
        Assert.Equal(50, workers.States.First().Index);
        Assert.Equal(Enumerable.Range(1, 50).Select(i => (long)i), readModel.Entries(0, 50).Select(e => e.Entry.Index));
        // The log holds only what is new.
        await Eventually.True(
            () => log.Lines.Any(l => l.Contains('#') && l.Contains("agent of witness started", StringComparison.Ordinal)),
            "its own start is recorded and told");
        var told = log.Lines.Where(l => l.Contains('#')).ToList();
        Assert.Equal(2, told.Count);
        Assert.Equal("Information: 50 journal entries read, up to #50: actorha history shows the newest", told[0]);
        Assert.Equal("Information: #51 witness: the agent of witness started", told[1]);
    }

    /// <summary>Notifications report what follows the first state. From an empty one, they would send the whole journal as news.</summary>
    [Fact]
    public async Task A_new_member_that_hears_of_a_recovery_before_it_has_read_the_journal_takes_none_of_it_for_news()
    {
        const long Recovered = 100;
        var journal = new MemoryJournalStore(new MemoryJournal());
        var config = ClusterConfig.None with { Name = "pony", Witnesses = [Witness] };
        Event[] events = [new ConfigurationApplied(1, "", "", config, "operator"), new JournalRestored("operator")];
        var hash = JournalCodec.Hash(ClusterState.Empty.Evolve(events, 1));
        var bytes = JournalCodec.Encode(new JournalEntry(
            Recovered, 1, "elsewhere/1", new("applejack"), DateTimeOffset.UnixEpoch, "test", "", [], JournalHead.Empty.Hash, hash,
            [.. events]));
        await journal.AppendAsync(
            JournalHead.Empty, new(Recovered, 1, JournalCodec.Hash(bytes)), bytes, TimeSpan.FromMinutes(1), CancellationToken.None);
        var (readModel, now) = (new ClusterReadModel(), Agent.Os.MonotonicClock.System.Now);
        using var stage = new ActorTestBed(Agent.Os.RawTime.Instance);
        var view = new View { Self = Witness, Run = new("run"), IsHost = false, Started = now, Now = now };
        var engine = new DecisionEngine(view, new(Recovered, 0, ""), []);
        Assert.True(engine.IsSuperseded);

        var parts = new QuorumActorDependencies(journal, new Told(), new(), readModel, _ => { }, _ => { }, () => DateTimeOffset.UnixEpoch);
        stage.Start(Props.Create(() => new QuorumActor(engine, parts, new ListLogger())), "quorum");
        await Eventually.True(() => readModel.Now is { Head.Index: > 0, ReadOnly: null }, "the journal is read");
        await Eventually.True(() => readModel.First is { Head.Index: > 0, ReadOnly: null }, "the first state has the journal's past");
    }

    /// <summary>Whatever else wakes it: a second tick beside the first would bring a third, and soon nothing else would be heard.</summary>
    [Fact]
    public async Task The_decision_loop_has_only_one_pending_tick()
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        var clock = new Agent.Os.MonotonicClock(time);
        var engine =
            new DecisionEngine(new() { Self = Witness, Run = new("run"), IsHost = false, Started = clock.Now, Now = clock.Now }, null, []);
        var store = new MemoryJournalStore(new MemoryJournal());
        var parts = new QuorumActorDependencies(store, new Told(), new CommandGateway(), new ClusterReadModel(), _ => { }, _ => { }, time.GetUtcNow);
        var quorum = stage.Start(Props.Create(() => new QuorumActor(engine, parts, NullLogger.Instance)), "quorum");
        for (var i = 0; i < 200; i++)
        {
            quorum.Tell(new HostHealthReported(true, ""));
            await stage.SettledAsync();
            time.Advance(TimeSpan.FromMilliseconds(30));
        }
        await stage.SettledAsync();
        Assert.Equal(1, time.Armed);
    }

    /// <summary>By a member file that was copied: 80 entries a second, until etcd was full.</summary>
    [Fact]
    public async Task Of_two_agents_with_one_name_the_older_records_nothing_more_and_both_say_why()
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        var clock = new Agent.Os.MonotonicClock(time);
        var journal = new MemoryJournal();
        var (first, second) = (Begin("first"), new ClusterReadModel());
        await PassAsync(10);
        second = Begin("second");
        await PassAsync(300);
        Assert.Equal("another machine is called witness: its agent has started while this one is running", first.Now!.ReadOnly);
        Assert.Null(second.Now!.ReadOnly);
        Assert.Contains(
            second.Now.Refusals,
            r => r.Alarm && r.Because.StartsWith("another machine is called witness", StringComparison.Ordinal));
        var started = second.Entries(null, 100).SelectMany(e => e.Entry.Events).OfType<AgentStarted>();
        Assert.Equal(["first", "second"], started.Select(s => s.Run.Value));

        ClusterReadModel Begin(string run)
        {
            var readModel = new ClusterReadModel();
            var view = new View { Self = Witness, Run = new(run), IsHost = false, Started = clock.Now, Now = clock.Now };
            var engine = new DecisionEngine(view, null, []);
            var store = new MemoryJournalStore(journal);
            var parts = new QuorumActorDependencies(store, new Told(), new CommandGateway(), readModel, _ => { }, _ => { }, time.GetUtcNow);
            var quorum = stage.Start(Props.Create(() => new QuorumActor(engine, parts, NullLogger.Instance)), run);
            var config = ClusterConfig.None with { Name = "pony", Witnesses = [Witness] };
            if (run == "first") quorum.Tell(new CommandReceived(1, new ApplyConfig("text", "sha", config, 0, "operator")));
            return readModel;
        }

        async Task PassAsync(int turns)
        {
            for (var i = 0; i < turns; i++)
            {
                await stage.SettledAsync();
                time.Advance(TimeSpan.FromMilliseconds(50));
            }
        }
    }

    private sealed class Told : IWorkerActors
    {
        public ConcurrentQueue<ClusterState> States { get; } = [];

        public void UpdateState(ClusterState state) => States.Enqueue(state);

        public void Dispatch(Orders orders)
        {
        }

        public void OrderWatchdog(WatchdogOrder order)
        {
        }

        public void StampPlugs(MemberName host)
        {
        }
    }
}
