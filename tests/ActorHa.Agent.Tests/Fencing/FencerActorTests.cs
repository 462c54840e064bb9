using ActorHa.Agent.Actors;
using ActorHa.Agent.Fencing;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;

namespace ActorHa.Agent.Tests.Fencing;

/// <summary>The timing of the fencer's protection checks, readings and power commands.</summary>
public sealed class FencerActorTests
{
    private static readonly MemberName Host = new("applejack");
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static FenceExecutorInput Seen(Verdict verdict) => new(new TargetSeen(PeerView.Unheard with { Verdict = verdict }));

    private static async Task<bool> Ready(TestProbe quorum) => (await quorum.NextAsync<ProtectionReported>()).Protection.Ready;

    [Fact]
    public async Task Fencing_is_checked_as_soon_as_the_host_is_heard()
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        await using var bench = new FencePlugs((_, _, _) => new PowerOnly { Shown = Power.On });
        bench.UpdateState(PowerOnly.Site(Host, "192.0.2.7"));
        var quorum = stage.CreateTestProbe("quorum");
        var fencer = Begin(stage, bench, quorum);
        await quorum.NoneForAsync(0.9 * Second, time, stage);
        time.Advance(0.1 * Second);
        Assert.False(await Ready(quorum));
        fencer.Tell(Seen(Verdict.Alive));
        Assert.True(await Ready(quorum));
        // Heard again, and protected: the next look is in its turn.
        fencer.Tell(Seen(Verdict.Silent));
        fencer.Tell(Seen(Verdict.Alive));
        await quorum.NoneForAsync(90 * Second, time, stage);
    }

    [Fact]
    public async Task Extra_protection_checks_do_not_multiply_the_periodic_ones()
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        await using var bench = new FencePlugs((_, _, _) => new PowerOnly { Shown = Power.Off });
        bench.UpdateState(PowerOnly.Site(Host, "192.0.2.7"));
        var quorum = stage.CreateTestProbe("quorum");
        var fencer = Begin(stage, bench, quorum);
        for (var look = 0; look < 3; look++)
        {
            fencer.Tell(Seen(Verdict.Silent));
            fencer.Tell(Seen(Verdict.Alive));
            Assert.False(await Ready(quorum));
        }
        await stage.SettledAsync();
        // retry-most, with its jitter: 24 to 36 s.
        // The clock stops at the check: during one long step, the actor could set its next timer from any moment of that step.
        for (var seconds = 0; seconds < 36 && !quorum.HasMessages; seconds++)
        {
            time.Advance(Second);
            await stage.SettledAsync();
        }
        Assert.False(await Ready(quorum));
        await quorum.NoneForAsync(20 * Second, time, stage);
    }

    [Fact]
    public async Task A_device_that_owes_an_answer_is_not_asked_for_the_watcher_again()
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        var asked = 0;
        var answer = new TaskCompletionSource<PowerReading>();
        await using var bench = new FencePlugs((_, _, _) =>
            new PowerOnly { Shown = Power.On, Reading = () => { Interlocked.Increment(ref asked); return answer.Task; } });
        bench.UpdateState(PowerOnly.Site(Host, "192.0.2.7"));
        var quorum = stage.CreateTestProbe("quorum");
        var watcher = stage.CreateTestProbe("watcher");
        var fencer = Begin(stage, bench, quorum);
        for (var i = 0; i < 3; i++) fencer.Tell(new PowerReadingRequested(watcher));
        // What comes behind them has been done.
        fencer.Tell(new FenceExecutorInput(new ProtectionCheckDue()));
        await Ready(quorum);
        // The device is asked on another thread.
        await Eventually.True(() => Volatile.Read(ref asked) > 0 && stage.Mind.Unfinished == 1, "one question is out");
        Assert.Equal(1, Volatile.Read(ref asked));
        answer.SetResult(new PowerReading(Power.Off, "device", "off"));
        Assert.Equal(Power.Off, (await watcher.NextAsync<PowerAnswered>()).Reading.Power);
        fencer.Tell(new PowerReadingRequested(watcher));
        await watcher.NextAsync<PowerAnswered>();
        Assert.Equal(2, Volatile.Read(ref asked));
    }

    /// <summary>
    /// An answer that arrives during a stall looks fresh. The target's heartbeats from that time come a moment later, so the fencer must
    /// wait for them.
    /// </summary>
    [Fact]
    public async Task A_fencer_that_stalled_during_an_answer_listens_before_its_next_power_off()
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        var (offs, owed, held) = (0, false, (TaskCompletionSource<PowerReading>?)null);
        var on = new PowerReading(Power.On, "device", "on");
        await using var bench = new FencePlugs((_, _, _) => new PowerOnly
        {
            Off = () => { Interlocked.Increment(ref offs); return new SwitchAnswer(SwitchResult.Answered, ""); },
            Reading = () =>
            {
                Volatile.Write(ref owed, Volatile.Read(ref held) is not null);
                return Volatile.Read(ref held)?.Task ?? Task.FromResult(on);
            },
        });
        bench.UpdateState(PowerOnly.Site(Host, "192.0.2.7"));
        var timers = new Timers();
        var quorum = stage.CreateTestProbe("quorum");
        var fencer = Begin(stage, bench, quorum);
        // What the device owes is not waited for.
        Task SettledAsync() =>
            Eventually.True(() => stage.Mind.Unfinished == (Volatile.Read(ref owed) ? 1 : 0), "nobody has anything to do");
        async Task LaterAsync(TimeSpan by)
        {
            var step = TimeSpan.FromMilliseconds(10);
            for (var past = TimeSpan.Zero; past < by; past += step)
            {
                await SettledAsync();
                time.Advance(step);
            }
            await SettledAsync();
        }
        fencer.Tell(new FenceExecutorInput(new FenceTarget(new Incarnation(1), 1, timers, false)));
        fencer.Tell(new FenceExecutorInput(
            new FenceOrdered(new FenceOrder(7, new Epoch(5), new Incarnation(1), 0, SwitchOn: false, StandDown: true, Listen: false))));
        await LaterAsync(timers.Settle * 1.5);
        Assert.Equal(1, offs);
        Volatile.Write(ref held, new TaskCompletionSource<PowerReading>());
        await LaterAsync(timers.Settle);
        Assert.Equal(1, offs);
        time.Stall(TimeSpan.FromSeconds(4));
        await SettledAsync();
        Assert.True(owed);
        var answered = held;
        (held, owed) = (null, false);
        answered.SetResult(on);
        await LaterAsync(timers.SuspectAfter / 2);
        Assert.Equal(1, offs);
        // Nothing is heard: it goes on.
        await LaterAsync(timers.SuspectAfter * 2);
        Assert.NotEqual(1, offs);
    }

    [Fact]
    public async Task A_watchers_newest_view_counts_before_its_message_arrives()
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        var offs = 0;
        await using var bench = new FencePlugs((_, _, _) =>
            new PowerOnly { Off = () => { Interlocked.Increment(ref offs); return new SwitchAnswer(SwitchResult.Answered, ""); } });
        bench.UpdateState(PowerOnly.Site(Host, "192.0.2.7"));
        var quorum = stage.CreateTestProbe("quorum");
        Func<PeerView?> newest = () => PeerView.Unheard with { Verdict = Verdict.Alive };
        var fencer = Begin(stage, bench, quorum, newest);
        fencer.Tell(new FenceExecutorInput(
            new FenceOrdered(new FenceOrder(7, new Epoch(5), new Incarnation(1), 0, SwitchOn: false, StandDown: true, Listen: false))));
        Assert.Equal(FencerOutcome.StoodDown, (await quorum.NextAsync<FenceProgressReported>()).Report.Outcome);
        Assert.Equal(0, offs);
    }

    /// <summary>
    /// Watchers read the first level several times a second. Once that level has failed, its readings may neither delay nor provide the
    /// second level's proof.
    /// </summary>
    [Theory]
    [InlineData(Power.Unknown, Power.Off, true)]
    [InlineData(Power.Off, Power.Unknown, false)]
    public async Task A_reading_of_a_failed_fence_level_does_not_count_for_the_next_level(Power first, Power second, bool proven)
    {
        var time = new FakeTimeProvider();
        using var stage = new ActorTestBed(time);
        var site = PowerOnly.Site(Host, "192.0.2.7");
        var firstLevel = new FenceLevel([new FencePlug("ipmi", "first")]);
        var secondLevel = new FenceLevel([new FencePlug("ipmi", "second")]);
        site = site with { Config = site.Config with { Hosts = site.Config.Hosts.SetItem(Host, new(1024, [firstLevel, secondLevel])) } };
        var (asked, answered, answer) = (0, 0, new TaskCompletionSource<PowerReading>());
        await using var bench = new FencePlugs((_, _, plug) => new PowerOnly
        {
            Off = () => new SwitchAnswer(SwitchResult.Answered, ""),
            Reading = () =>
            {
                if (plug == "first") return Task.FromResult(new PowerReading(first, plug, ""));
                Interlocked.Increment(ref asked);
                return Volatile.Read(ref answer).Task;
            },
        });
        bench.UpdateState(site);
        var timers = new Timers();
        var quorum = stage.CreateTestProbe("quorum");
        var watcher = stage.CreateTestProbe("watcher");
        var fencer = Begin(stage, bench, quorum);
        fencer.Tell(new FenceExecutorInput(new FenceTarget(new Incarnation(1), 2, timers, false)));
        fencer.Tell(new FenceExecutorInput(
            new FenceOrdered(new FenceOrder(7, new Epoch(5), new Incarnation(1), 1, SwitchOn: false, StandDown: false, Listen: false))));
        Task RestAsync() => Eventually.True(
            () => stage.Mind.Unfinished == Volatile.Read(ref asked) - answered,
            "nothing is awaited but the second level");
        for (var reading = 0; reading < (proven ? 2 : 1); reading++)
        {
            // The second level is slow. Meanwhile the watcher asks the first one, and is answered.
            await Eventually.True(() => Volatile.Read(ref asked) > answered, "the second level is asked");
            for (var look = 0; look < 3; look++)
            {
                fencer.Tell(new PowerReadingRequested(watcher));
                Assert.Equal(first, (await watcher.NextAsync<PowerAnswered>()).Reading.Power);
                await RestAsync();
                time.Advance(timers.Settle * 0.6);
            }
            answered = Volatile.Read(ref asked);
            Interlocked.Exchange(ref answer, new TaskCompletionSource<PowerReading>()).SetResult(new PowerReading(second, "second", ""));
            await RestAsync();
            time.Advance(timers.Settle * 1.1);
        }
        await RestAsync();
        var said = quorum.Told().OfType<FenceProgressReported>().Select(f => f.Report.Outcome);
        Assert.Equal(proven ? [FencerOutcome.Proven] : [], said);
    }

    /// <summary>A device tries one login for each name; see <see cref="IFenceDevice.NameOrder"/>.</summary>
    [Theory]
    [InlineData("the same fence", 1)]
    [InlineData("another fence", 2)]
    [InlineData("policy", 1)]
    [InlineData("operator", 2)]
    public async Task A_device_sees_one_order_in_the_entries_that_ActorHa_repeats_by_itself(string cause, int orders)
    {
        using var stage = new ActorTestBed(new FakeTimeProvider());
        var device = new PowerOnly();
        await using var plugs = new FencePlugs((_, _, _) => device);
        var fencer = Begin(stage, plugs, stage.CreateTestProbe("quorum"));
        var isPowerOn = cause is "policy" or "operator";
        for (var entry = 1; entry <= 2; entry++)
        {
            var powerOn = isPowerOn ? new PowerOnOrder(new("witness"), AgentRun.Of(Readers.Today, "run"), cause, entry) : null;
            plugs.UpdateState(PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { PowerOn = powerOn }));
            var request = new Epoch(cause == "another fence" ? entry : 1);
            var order = new FenceOrder(entry, request, new Incarnation(1), 0, isPowerOn, StandDown: false, Listen: false);
            fencer.Tell(new FenceExecutorInput(new FenceOrdered(order)));
            await Eventually.True(() => device.Orders.Count == entry, "the command begins");
        }
        Assert.Equal(orders, device.Orders.Distinct().Count());
    }

    private static IActorRef Begin(ActorTestBed stage, FencePlugs bench, IActorRef quorum, Func<PeerView?>? newest = null)
    {
        var started = new Instant(0);
        return stage.Start(Props.Create(() => new FencerActor(Host, started, bench, quorum, new ListLogger(), newest)), "fencer");
    }
}
