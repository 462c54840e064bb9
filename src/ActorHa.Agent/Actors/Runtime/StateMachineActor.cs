using ActorHa.Core;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Base class for actors that feed messages to a pure state machine and execute its effects. Each message records how long it waited,
/// because a stalled member must not act on a stale view. An exception from <see cref="OnMessage"/> ends the agent: a restarted actor would
/// have lost what it had sent and received, and nothing would send that again.
/// </summary>
/// <typeparam name="TMessage">The type of its messages. Any other message is a bug, and fails the actor.</typeparam>
#pragma warning disable CA1001 // The token source has no timer or wait handle, and effects may use its token after the actor stops.
public abstract class StateMachineActor<TMessage> : ActorBase, IRequiresMessageQueue<TimestampingQueue>
    where TMessage : class
#pragma warning restore CA1001
{
    private readonly ActorRuntime _runtime = ActorRuntime.Of(Context.System);
    private readonly CancellationTokenSource _ended = new();
    private Instant _since;
    private bool _isStopped;

    /// <summary>The monotonic clock, now.</summary>
    protected Instant Now => _runtime.Clock.Now;

    /// <summary>How long the current message has waited since it was sent, or since its timer was due.</summary>
    protected TimeSpan Waited => Now - _since is { Ticks: > 0 } waited ? waited : TimeSpan.Zero;

    /// <summary>Processes one message.</summary>
    protected abstract void OnMessage(TMessage message);

    /// <summary>Stops this actor. The current message is its last.</summary>
    protected void Stop()
    {
        _isStopped = true;
        Context.Stop(Self);
    }

    /// <summary>
    /// Sends this actor a message after a delay, and never early by <see cref="Now"/>. Cancelling the result suppresses the message, even
    /// if it is already in the mailbox.
    /// </summary>
    protected ICancelable After(TimeSpan delay, TMessage message)
    {
        var scheduler = Context.System.Scheduler;
        var timer = new Cancelable(scheduler);
        var pause = delay > TimeSpan.Zero ? delay : TimeSpan.Zero;
#pragma warning disable AK1004 // Akka's own timers do not say when they were due. A timer that outlives its actor is dropped.
        scheduler.ScheduleTellOnce(pause, Self, new TimestampedMessage(message, Now + pause, timer), ActorRefs.NoSender, timer);
#pragma warning restore AK1004
        return timer;
    }

    /// <summary>
    /// Runs an effect on the thread pool, and sends its outcome to this actor. A failure or cancellation becomes a message too.
    /// </summary>
    /// <param name="effect">The effect. Its token is cancelled when the actor stops.</param>
    /// <param name="failed">Turns the reason of a failure into a message.</param>
    protected void Pipe(Func<CancellationToken, Task<TMessage>> effect, Func<string, TMessage> failed)
    {
        var self = Self;
        var ended = _ended.Token;
        _runtime.Begin();
        _ = Task.Run(async () =>
        {
            try
            {
                self.Tell(new TimestampedMessage(await OutcomeAsync(effect, failed, ended), _runtime.Clock.Now, null), ActorRefs.NoSender);
            }
            finally
            {
                _runtime.End();
            }
        }, CancellationToken.None);
    }

    /// <inheritdoc/>
    protected sealed override bool Receive(object message)
    {
        if (!_isStopped) OnMessage((TMessage)message);
        return true;
    }

    /// <inheritdoc/>
    protected sealed override bool AroundReceive(Receive receive, object message)
    {
        if (message is not TimestampedMessage stamped) return base.AroundReceive(receive, message);
        try
        {
            if (stamped.Timer is { IsCancellationRequested: true }) return true;
            _since = stamped.Since;
            return base.AroundReceive(receive, stamped.Message);
        }
        finally
        {
            _runtime.End();
        }
    }

    /// <inheritdoc/>
    protected override void PostStop() => _ended.Cancel();

    private async Task<TMessage> OutcomeAsync(
        Func<CancellationToken, Task<TMessage>> effect, Func<string, TMessage> failed, CancellationToken ended)
    {
        try
        {
            return await effect(ended);
        }
        catch (Exception failure) // A failed effect is reported as a message.
        {
            if (FailureText.IsInternal(failure)) ActorLog.EffectFailed(_runtime.Log, failure);
            return failed(FailureText.Of(failure));
        }
    }
}

/// <summary>A message on its way to a state machine's actor.</summary>
/// <param name="Message">The message.</param>
/// <param name="Since">When it was sent, or when its timer was due.</param>
/// <param name="Timer">The timer that it came from.</param>
internal sealed record TimestampedMessage(object Message, Instant Since, ICancelable? Timer);
