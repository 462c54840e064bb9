using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Makes the mailboxes of the trades. Akka's bounded one blocks whoever tells, for seconds, and drops the actor's own timers as well.
/// </summary>
public sealed class TimestampingMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<TimestampingQueue>
{
    private readonly int _capacity = config.GetInt("mailbox-capacity");

    /// <inheritdoc/>
    public override IMessageQueue Create(IActorRef owner, ActorSystem system)
    {
        var room = ActorRuntime.Of(system);
        var queue = new TimestampingQueue(owner?.Path.Name ?? "", _capacity, room);
        room.Queues.Add(queue);
        return queue;
    }
}

/// <summary>
/// One queue in order of arrival. What others tell is stamped with its time, and refused and counted beyond the capacity: the world tells
/// it again with the next beat, the next reading. What the actor has ordered itself (timers, outcomes of effects) always gets in: it must
/// not be lost, and is as much as was ordered.
/// </summary>
public sealed class TimestampingQueue : IMessageQueue, ISemantics
{
    private readonly ConcurrentQueue<Envelope> _letters = new();
    private readonly string _owner;
    private readonly int _capacity;
    private readonly ActorRuntime _room;
    private long _dropped;
    private int _dropping;

    internal TimestampingQueue(string owner, int capacity, ActorRuntime room) => (_owner, _capacity, _room) = (owner, capacity, room);

    /// <inheritdoc/>
    public bool HasMessages => !_letters.IsEmpty;

    /// <inheritdoc/>
    public int Count => _letters.Count;

    internal MailboxStatus Status => new(_owner, Count, Interlocked.Read(ref _dropped));

    /// <inheritdoc/>
    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        switch (envelope.Message)
        {
            // Akka's own: it looks for them before the actor does.
            case IAutoReceivedMessage:
                _letters.Enqueue(envelope);
                return;
            case TimestampedMessage:
                break;
            case var told when _letters.Count >= _capacity:
                Drop(told);
                return;
            case var told:
                envelope = new Envelope(new TimestampedMessage(told, _room.Clock.Now, null), envelope.Sender);
                break;
        }
        _room.Begin();
        _letters.Enqueue(envelope);
    }

    /// <inheritdoc/>
    public bool TryDequeue(out Envelope envelope)
    {
        if (!_letters.TryDequeue(out envelope)) return false;
        if (_dropping == 1 && _letters.Count <= _capacity / 2 && Interlocked.Exchange(ref _dropping, 0) == 1)
            ActorLog.MailboxHasRoom(_room.Log, _owner, Interlocked.Read(ref _dropped));
        return true;
    }

    /// <inheritdoc/>
    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (_letters.TryDequeue(out var left))
            if (left.Message is TimestampedMessage) _room.End();
            else deadletters.Enqueue(owner, left);
    }

    private void Drop(object told)
    {
        Interlocked.Increment(ref _dropped);
        if (Interlocked.Exchange(ref _dropping, 1) == 0) ActorLog.MailboxFull(_room.Log, _owner, _capacity, told.GetType().Name);
    }
}

/// <summary>A mailbox at a glance.</summary>
/// <param name="Actor">Whose it is.</param>
/// <param name="Waiting">Messages that wait.</param>
/// <param name="Dropped">Messages dropped because it was full.</param>
public sealed record MailboxStatus(string Actor, int Waiting, long Dropped);
