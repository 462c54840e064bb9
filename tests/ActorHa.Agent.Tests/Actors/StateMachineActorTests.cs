using ActorHa.TestKit;
using Akka.Actor;
using Akka.TestKit;

namespace ActorHa.Agent.Tests.Actors;

/// <summary>What the rules need and Akka alone does not give.</summary>
public sealed class StateMachineActorTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private readonly FakeTimeProvider _time = new();
    private readonly ListLogger _log = new();
    private readonly ActorTestBed _stage;
    private readonly TestProbe _audience;
    private readonly IActorRef _trade;

    public StateMachineActorTests()
    {
        _stage = new ActorTestBed(_time, _log);
        _audience = _stage.CreateTestProbe("audience");
        _trade = _stage.Start(Props.Create(() => new Sample(_audience)), "sample");
    }

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_message_knows_how_long_it_waited_also_one_of_a_timer()
    {
        var gate = new TaskCompletionSource();
        _trade.Tell(new Do.Remind(Second, new Do.SayWaited()));
        await _stage.SettledAsync();
        _trade.Tell(new Do.WaitFor(gate.Task));
        await HearsAsync("waits");
        _trade.Tell(new Do.SayWaited());
        _time.Advance(3 * Second);
        gate.SetResult();
        await HearsAsync("waited 3 s");
        await HearsAsync("waited 2 s");
    }

    [Fact]
    public async Task A_timer_is_never_early_though_the_clock_below_it_is()
    {
        _time.Early = TimeSpan.FromMilliseconds(15);
        _trade.Tell(new Do.Remind(Second, new Do.Say("now")));
        await _audience.NoneForAsync(0.999 * Second, _time, _stage);
        _time.Advance(TimeSpan.FromMilliseconds(2));
        await HearsAsync("now");
    }

    [Fact]
    public async Task A_cancelled_timer_does_not_arrive_even_if_its_message_waits_already()
    {
        _trade.Tell(new Do.Remind(Second, new Do.Say("cancelled at once"), Cancel: true));
        _trade.Tell(new Do.Remind(Second, new Do.Say("cancelled while it waited")));
        await _stage.SettledAsync();
        var gate = new TaskCompletionSource();
        _trade.Tell(new Do.WaitFor(gate.Task));
        await HearsAsync("waits");
        _trade.Tell(new Do.CancelReminders());
        _time.Advance(2 * Second);
        gate.SetResult();
        // The timer's message is queued behind the one that cancels it.
        await _audience.NoneForAsync(Second, _time, _stage);
    }

    [Fact]
    public async Task A_full_mailbox_drops_and_counts_messages_but_never_the_actors_own_timers_or_outcomes()
    {
        var gate = new TaskCompletionSource();
        var effect = new TaskCompletionSource<string>();
        _trade.Tell(new Do.Remind(Second, new Do.Say("timer")));
        _trade.Tell(new Do.Perform(effect.Task));
        _trade.Tell(new Do.WaitFor(gate.Task));
        await HearsAsync("waits");
        for (var i = 0; i < 8192 + 5; i++) _trade.Tell(new Do.Say("told"));
        effect.SetResult("outcome");
        await Eventually.True(() => _stage.Mind.Mailboxes.Single(m => m.Actor == "sample").Waiting > 8192, "the outcome waits");
        _time.Advance(Second);
        var full = _stage.Mind.Mailboxes.Single(m => m.Actor == "sample");
        Assert.Equal((8194, 5), (full.Waiting, full.Dropped));
        gate.SetResult();
        await _stage.SettledAsync();
        var told = _audience.Told();
        Assert.Equal(["outcome", "timer"], told.Where(t => t is not "told"));
        Assert.Equal(8192, told.Count(t => t is "told"));
        Assert.Single(_log.Lines, l => l.Contains("mailbox of sample is full (8192)"));
        Assert.Single(_log.Lines, l => l.Contains("mailbox of sample has room again; 5 messages"));
    }

    [Fact]
    public async Task The_outcome_or_failure_of_an_effect_arrives_as_a_message()
    {
        var (good, bad) = (new TaskCompletionSource<string>(), new TaskCompletionSource<string>());
        _trade.Tell(new Do.Perform(good.Task));
        _trade.Tell(new Do.Perform(bad.Task));
        _trade.Tell(new Do.Say("not blocked by what is under way"));
        await HearsAsync("not blocked by what is under way");
        bad.SetException(new IOException("disk"));
        await HearsAsync("refused: disk");
        good.SetResult("done");
        await HearsAsync("done");
    }

    /// <summary>A restarted actor would have forgotten its effects in progress.</summary>
    [Fact]
    public async Task A_failed_actor_ends_the_agent_and_is_not_restarted()
    {
        _trade.Tell(new Do.Fail("oops"));
        var end = await Eventually.Done(_stage.Mind.Escalated);
        Assert.Equal(("sample", "sample failed: oops"), (end.Actor, end.Reason));
        _trade.Tell(new Do.Say("to nobody"));
        await _audience.NoneForAsync(60 * Second, _time, _stage);
        Assert.Contains("Critical: sample failed: the agent stops", _log.Lines);
    }

    [Fact]
    public async Task An_actor_that_cannot_be_created_ends_the_agent()
    {
        _stage.Sys.ActorOf(Props.Create(() => new Unborn()), "unborn");
        Assert.Equal("unborn failed: no socket", (await Eventually.Done(_stage.Mind.Escalated)).Reason);
    }

    [Fact]
    public async Task A_stop_waits_for_the_current_message_and_drops_the_others()
    {
        var gate = new TaskCompletionSource();
        _trade.Tell(new Do.WaitFor(gate.Task));
        await HearsAsync("waits");
        _trade.Tell(new Do.Say("unread"));
        var stopped = _stage.Mind.StopAsync();
        await Task.Delay(20);
        Assert.False(stopped.IsCompleted);
        gate.SetResult();
        Assert.True(await Eventually.Done(stopped));
        Assert.Empty(_audience.Told());
        Assert.Equal(0, _stage.Mind.Unfinished);
    }

    private async Task HearsAsync(string expected) => Assert.Equal(expected, await _audience.NextAsync<string>());

    private sealed class Unborn : ActorHa.Agent.Actors.StateMachineActor<Do>
    {
        public Unborn() => throw new InvalidDataException("no socket");

        protected override void OnMessage(Do message)
        {
        }
    }
}
