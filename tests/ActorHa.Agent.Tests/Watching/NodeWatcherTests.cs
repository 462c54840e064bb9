using ActorHa.Agent.Actors;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Os;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;

namespace ActorHa.Agent.Tests.Watching;

public sealed class NodeWatcherTests
{
    private static readonly TimeSpan LookAfter = new Timers().LookAfter;

    [Fact]
    public async Task The_watcher_wakes_exactly_when_a_heartbeat_may_be_missing()
    {
        using var stage = new WatcherStage(asksPower: true);
        await stage.LaterAsync(LookAfter / 2);
        stage.Beat();
        Assert.Empty(await stage.LaterAsync<PowerReadingRequested>(LookAfter / 4));
        // The early probe, and with it the early reading, which is not repeated while it is on its way.
        Assert.Single(await stage.LaterAsync<PowerReadingRequested>(LookAfter / 4));
        Assert.Empty(await stage.LaterAsync<PowerReadingRequested>((LookAfter / 2) - TimeSpan.FromMilliseconds(2)));
        Assert.Equal(1, stage.Probed);
        Assert.Empty(await stage.LaterAsync<PowerReadingRequested>(TimeSpan.FromMilliseconds(2)));
        Assert.Equal(2, stage.Probed);
    }

    [Fact]
    public async Task A_watcher_that_reads_no_power_still_tells_the_fencer_every_sign_of_life()
    {
        using var stage = new WatcherStage(asksPower: false);
        await stage.LaterAsync(TimeSpan.Zero);
        for (var i = 0; i < 3; i++)
        {
            var at = stage.Beat();
            var seen = Assert.Single(await stage.LaterAsync<FenceExecutorInput>(LookAfter / 4));
            Assert.Equal(at, Assert.IsType<TargetSeen>(seen.Message).View.HeardAt);
        }
        Assert.Empty(await stage.LaterAsync<PowerReadingRequested>(LookAfter * 2));
        Assert.True(stage.Probed > 0);
    }

    [Fact]
    public async Task A_starved_host_that_answers_late_is_not_silent()
    {
        using var stage = new WatcherStage(asksPower: false) { AnswersAfter = TimeSpan.FromMilliseconds(700) };
        var verdicts = await stage.VerdictsAsync(TimeSpan.FromSeconds(5));
        Assert.DoesNotContain(Verdict.Silent, verdicts);
        Assert.Equal(Verdict.AgentSilent, verdicts[^1]);
    }

    [Fact]
    public async Task The_probe_of_a_host_without_power_times_out_early()
    {
        using var stage = new WatcherStage(asksPower: true) { AnswersAfter = TimeSpan.MaxValue };
        await stage.VerdictsAsync(LookAfter);
        stage.ReadsOff();
        Assert.Contains(Verdict.PoweredOff, await stage.VerdictsAsync(TimeSpan.FromMilliseconds(200)));
    }

    /// <summary>A watcher of a host; its fencer and its mind are probes.</summary>
    private sealed class WatcherStage : IDisposable, IPeerProbe
    {
        private readonly FakeTimeProvider _time = new();
        private readonly MonotonicClock _clock;
        private readonly ActorTestBed _stage;
        private readonly TestProbe _fencer;
        private readonly IActorRef _watcher;
        private long _sequence;
        private int _waiting;

        public WatcherStage(bool asksPower)
        {
            _clock = new MonotonicClock(_time);
            _stage = new ActorTestBed(_time);
            _fencer = _stage.CreateTestProbe("fencer");
            var parts = new NodeWatcherDependencies(_stage.CreateTestProbe("quorum"), () => _fencer, _ => { }, asksPower, this);
            var watch = new PeerFailureDetector(new MemberName("applejack"), true, new Timers(), _clock.Now);
            _watcher = _stage.Start(Props.Create(() => new NodeWatcherActor(watch, parts, new ListLogger())), "watcher");
            _watcher.Tell(new BootKnown(1, new Timers()));
        }

        public int Probed { get; private set; }

        /// <summary>How long the host's etcd needs; null = it refuses at once.</summary>
        public TimeSpan? AnswersAfter { get; init; }

        public void ReadsOff() => _watcher.Tell(new PowerAnswered(_clock.Now, new PowerReading(Power.Off, "chassis", "")));

        public async Task<List<Verdict>> VerdictsAsync(TimeSpan during)
        {
            var step = TimeSpan.FromMilliseconds(50);
            var told = new List<FenceExecutorInput>();
            for (var past = TimeSpan.Zero; past < during; past += step) told.AddRange(await LaterAsync<FenceExecutorInput>(step));
            return [.. told.Select(w => ((TargetSeen)w.Message).View.Verdict)];
        }

        public Instant Beat()
        {
            var at = _clock.Now;
            _watcher.Tell(new BeatHeard(1, ++_sequence, TimeSpan.Zero, true, 1, at, null));
            return at;
        }

        public Task LaterAsync(TimeSpan by) => LaterAsync<FencerMessage>(by);

        /// <summary>Moves time on, and takes what the fencer was told.</summary>
        public async Task<IReadOnlyList<T>> LaterAsync<T>(TimeSpan by)
        {
            await SettledAsync();
            _time.Advance(by);
            await SettledAsync();
            return [.. _fencer.Told().OfType<T>()];
        }

        public Task<bool> KeepsUpAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel) => throw new NotSupportedException();

        public async Task<bool> AnswersAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel)
        {
            Probed++;
            if (AnswersAfter is not { } needed) return false;
            var answer = new TaskCompletionSource<bool>();
            using var timer = _time.CreateTimer(End, null, needed < timeout ? needed : timeout, Timeout.InfiniteTimeSpan);
            Interlocked.Increment(ref _waiting);
            return await answer.Task;

            void End(object? state)
            {
                Interlocked.Decrement(ref _waiting);
                answer.SetResult(needed < timeout);
            }
        }

        public void Dispose() => _stage.Dispose();

        private Task SettledAsync() =>
            Eventually.True(() => Volatile.Read(ref _waiting) == _stage.Mind.Unfinished, "all is done but what waits for time");
    }
}
