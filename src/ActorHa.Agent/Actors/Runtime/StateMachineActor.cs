using ActorHa.Core;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Base class for actors that feed messages to a pure state machine and execute its effects. Each message records how long it waited,
/// because a stalled member must not act on a stale view. An exception from <see cref="Take"/> ends the agent: a restarted actor would have
/// lost what it had sent and received, and nothing would send that again.
/// </summary>
/// <typeparam name="TMessage">The type of its messages. Any other message is a bug, and fails the actor.</typeparam>
#pragma warning disable CA1001 // The token has neither timer nor wait handle, and effects may still look at it when the actor is gone.
public abstract class StateMachineActor<TMessage> : ActorBase, IRequiresMessageQueue<TimestampingQueue>
    where TMessage : class
#pragma warning restore CA1001
{
    private readonly ActorRuntime _room = ActorRuntime.Of(Context.System);
    private readonly CancellationTokenSource _ended = new();
    private Instant _since;

    /// <summary>The monotonic clock, now.</summary>
    protected Instant Now => _room.Clock.Now;

    /// <summary>How long the current message has waited since it was sent, or since its timer was due.</summary>
    protected TimeSpan Waited => Now - _since is { Ticks: > 0 } waited ? waited : TimeSpan.Zero;

    /// <summary>Processes one message.</summary>
    protected abstract void Take(TMessage message);

    /// <summary>
    /// Tells the actor itself a message after a time, never before it by <see cref="Now"/>. Once the result is cancelled the message does
    /// not arrive, even if it waits in the mailbox already.
    /// </summary>
    protected ICancelable After(TimeSpan delay, TMessage message)
    {
        var scheduler = Context.System.Scheduler;
        var timer = new Cancelable(scheduler);
        var pause = delay > TimeSpan.Zero ? delay : TimeSpan.Zero;
#pragma warning disable AK1004 // Akka's own timers do not say when they were due. The actor and its timers end with the system.
        scheduler.ScheduleTellOnce(pause, Self, new TimestampedMessage(message, Now + pause, timer), ActorRefs.NoSender, timer);
#pragma warning restore AK1004
        return timer;
    }

    /// <summary>
    /// Runs an effect outside the mailbox, on a thread of the pool, and tells the actor its outcome. Failure, also cancellation, becomes a
    /// message as well: nothing is lost.
    /// </summary>
    /// <param name="effect">The effect. Its token is cancelled when the actor ends: for what may be given up.</param>
    /// <param name="failed">Turns an exception into a message.</param>
    protected void Pipe(Func<CancellationToken, Task<TMessage>> effect, Func<Exception, TMessage> failed)
    {
        var self = Self;
        var ended = _ended.Token;
        _room.Begin();
        _ = Task.Run(async () =>
        {
            try
            {
                self.Tell(new TimestampedMessage(await OutcomeAsync(effect, failed, ended), _room.Clock.Now, null), ActorRefs.NoSender);
            }
            finally
            {
                _room.End();
            }
        }, CancellationToken.None);
    }

    /// <inheritdoc/>
    protected sealed override bool Receive(object message)
    {
        Take((TMessage)message);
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
            _room.End();
        }
    }

    /// <inheritdoc/>
    protected override void PostStop() => _ended.Cancel();

    private static async Task<TMessage> OutcomeAsync(
        Func<CancellationToken, Task<TMessage>> effect, Func<Exception, TMessage> failed, CancellationToken ended)
    {
        try
        {
            return await effect(ended);
        }
        catch (Exception refusal) // A failed effect is reported as a message.
        {
            return failed(refusal);
        }
    }
}

/// <summary>A message on its way to a state machine's actor.</summary>
/// <param name="Message">The message.</param>
/// <param name="Since">When it was sent, or when its timer was due.</param>
/// <param name="Timer">The timer that it came from.</param>
internal sealed record TimestampedMessage(object Message, Instant Since, ICancelable? Timer);
