using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Creates the mailboxes of the state machines' actors. Akka's bounded mailbox is unsuitable: it blocks the sender for seconds, and drops
/// the actor's own timers too.
/// </summary>
public sealed class TimestampingMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<TimestampingQueue>
{
    private readonly int _capacity = config.GetInt("mailbox-capacity");

    /// <inheritdoc/>
    public override IMessageQueue Create(IActorRef owner, ActorSystem system)
    {
        var runtime = ActorRuntime.Of(system);
        var queue = new TimestampingQueue(owner?.Path.Name ?? "", _capacity, runtime);
        runtime.Queues[queue] = true;
        return queue;
    }
}

/// <summary>
/// A bounded FIFO queue that timestamps its messages. When it is full, messages from others are dropped and counted; the next heartbeat
/// or reading replaces them. The actor's own timers and outcomes of effects are always accepted, because nothing would repeat them, and
/// the actor limits their number.
/// </summary>
public sealed class TimestampingQueue : IMessageQueue, ISemantics
{
    private readonly ConcurrentQueue<Envelope> _envelopes = new();
    private readonly string _owner;
    private readonly int _capacity;
    private readonly ActorRuntime _runtime;
    private long _dropped;
    private int _dropping;

    internal TimestampingQueue(string owner, int capacity, ActorRuntime runtime) =>
        (_owner, _capacity, _runtime) = (owner, capacity, runtime);

    /// <inheritdoc/>
    public bool HasMessages => !_envelopes.IsEmpty;

    /// <inheritdoc/>
    public int Count => _envelopes.Count;

    internal MailboxStatus Status => new(_owner, Count, Interlocked.Read(ref _dropped));

    /// <inheritdoc/>
    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        switch (envelope.Message)
        {
            // Akka handles these messages itself, and would not recognise them in a wrapper.
            case IAutoReceivedMessage:
                _envelopes.Enqueue(envelope);
                return;
            case TimestampedMessage:
                break;
            case var message when _envelopes.Count >= _capacity:
                Drop(message);
                return;
            case var message:
                envelope = new Envelope(new TimestampedMessage(message, _runtime.Clock.Now, null), envelope.Sender);
                break;
        }
        _runtime.Begin();
        _envelopes.Enqueue(envelope);
    }

    /// <inheritdoc/>
    public bool TryDequeue(out Envelope envelope)
    {
        if (!_envelopes.TryDequeue(out envelope)) return false;
        if (_dropping == 1 && _envelopes.Count <= _capacity / 2 && Interlocked.Exchange(ref _dropping, 0) == 1)
            ActorLog.MailboxHasRoom(_runtime.Log, _owner, Interlocked.Read(ref _dropped));
        return true;
    }

    /// <inheritdoc/>
    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        _runtime.Queues.TryRemove(this, out _);
        while (_envelopes.TryDequeue(out var left))
            if (left.Message is TimestampedMessage) _runtime.End();
            else deadletters.Enqueue(owner, left);
    }

    private void Drop(object message)
    {
        Interlocked.Increment(ref _dropped);
        if (Interlocked.Exchange(ref _dropping, 1) == 0) ActorLog.MailboxFull(_runtime.Log, _owner, _capacity, message.GetType().Name);
    }
}

/// <summary>The counters of one mailbox.</summary>
/// <param name="Actor">The name of its actor.</param>
/// <param name="Waiting">Messages that wait.</param>
/// <param name="Dropped">Messages dropped because it was full.</param>
public sealed record MailboxStatus(string Actor, int Waiting, long Dropped);
