using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// The actor system named <i>mind</i>: the decision loop and its worker actors. It is local: no peer, handshake or certificate can
/// end it. This folder adds what the rules need and Akka lacks: a message knows how long it waited
/// (<see cref="StateMachineActor{TMessage}"/>), a mailbox is bounded and counts what it drops (<see cref="TimestampingMailbox"/>),
/// timers follow a <see cref="TimeProvider"/> and are never early (<see cref="ExactScheduler"/>), and an actor that fails ends the
/// agent (<see cref="EscalatingStrategy"/>).
/// </summary>
public sealed class LocalActorSystem : IAsyncDisposable
{
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);

    // No shutdown hook: the last way out of a stuck mind is Environment.Exit, which must wait for nobody.
    private static readonly Config Ours = ConfigurationFactory.ParseString($$"""
        akka {
          loggers = ["{{typeof(AkkaLog).AssemblyQualifiedName}}"]
          loglevel = WARNING
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.implementation = "{{typeof(ExactScheduler).AssemblyQualifiedName}}"
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          coordinated-shutdown.run-by-actor-system-terminate = off
          actor {
            guardian-supervisor-strategy = "{{typeof(EscalatingStrategy).AssemblyQualifiedName}}"
            mailbox.requirements { "{{typeof(TimestampingQueue).AssemblyQualifiedName}}" = trade-mailbox }
          }
        }
        trade-mailbox {
          mailbox-type = "{{typeof(TimestampingMailbox).AssemblyQualifiedName}}"
          mailbox-capacity = 8192
        }
        """);

    private readonly ActorRuntime _room;
    private readonly ILogger _log;

    /// <summary>Starts the system; it has no actors yet.</summary>
    /// <param name="log">Where its messages go.</param>
    /// <param name="time">All time of all its actors.</param>
    /// <param name="more">Settings of parts that live in it as well; ours come first.</param>
    public LocalActorSystem(ILogger log, TimeProvider time, Config? more = null)
    {
        _log = log;
        _room = new ActorRuntime(time, log);
        var config = Ours.WithFallback(more ?? Config.Empty);
        Actors = ExactScheduler.With(time, () => ActorSystems.Start("mind", config, _room, new AkkaLogSetup(log)));
    }

    /// <summary>Akka's own face of it: actors are started here.</summary>
    public ActorSystem Actors { get; }

    /// <summary>Ends when an actor has failed, which is the whole agent's failure. Never ends otherwise.</summary>
    public Task<Escalation> Escalated => _room.Escalated.Task;

    /// <summary>Every mailbox.</summary>
    public IEnumerable<MailboxStatus> Mailboxes => _room.Queues.Select(q => q.Status);

    /// <summary>Who loses messages.</summary>
    public IEnumerable<AlarmDto> Alarms => Mailboxes.Where(m => m.Dropped > 0)
        .Select(m => AlarmKind.MailboxFull.Raise($"{m.Actor} lost {m.Dropped} messages: it is too slow"));

    /// <summary>
    /// Letters that wait or are in hand, and effects under way. 0: nothing will happen before somebody tells something or time goes on.
    /// </summary>
    public int Unfinished => _room.Unfinished;

    /// <summary>
    /// Ends all actors. Each finishes the message in hand; those that wait are dropped: effects follow from the committed state, so nothing
    /// in a mailbox is worth a slow shutdown. False: somebody is stuck, and is abandoned.
    /// </summary>
    public async Task<bool> StopAsync()
    {
        var ended = Actors.Terminate();
        if (await Task.WhenAny(ended, Task.Delay(StopPatience)) == ended) return true;
        ActorLog.Abandoned(_log, StopPatience.TotalSeconds);
        return false;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync();
}

/// <summary>Why the whole agent has to stop.</summary>
/// <param name="Actor">Who failed.</param>
/// <param name="Reason">For the operator.</param>
public sealed record Escalation(string Actor, string Reason);

/// <summary>What the actors of one mind share. Akka hands it to whatever it makes by a class name.</summary>
internal sealed class ActorRuntime(TimeProvider time, ILogger log) : Akka.Actor.Setup.Setup
{
    private int _unfinished;

    public Os.MonotonicClock Clock { get; } = new(time);

    public ILogger Log => log;

    public ConcurrentBag<TimestampingQueue> Queues { get; } = [];

    public TaskCompletionSource<Escalation> Escalated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public int Unfinished => Volatile.Read(ref _unfinished);

    public static ActorRuntime Of(ActorSystem system) =>
        system.Settings.Setup.Get<ActorRuntime>() is { HasValue: true, Value: var room }
            ? room
            : throw new InvalidOperationException($"{system.Name} is not the local actor system");

    public void Begin() => Interlocked.Increment(ref _unfinished);

    public void End() => Interlocked.Decrement(ref _unfinished);

    public void Fail(string actor, Exception cause)
    {
        // What went wrong while it was made, Akka and the runtime wrap.
        var reason = (cause is ActorInitializationException ? cause.GetBaseException() : cause).Message;
        if (Escalated.TrySetResult(new Escalation(actor, $"{actor} failed: {reason}"))) ActorLog.Escalated(log, cause, actor);
    }
}

internal static partial class ActorLog
{
    [LoggerMessage(100, LogLevel.Warning,
        "the mailbox of {Actor} is full ({Capacity}): messages are dropped and counted until it has room, first a {Message}")]
    public static partial void MailboxFull(ILogger log, string actor, int capacity, string message);

    [LoggerMessage(101, LogLevel.Warning, "the mailbox of {Actor} has room again; {Dropped} messages were dropped so far")]
    public static partial void MailboxHasRoom(ILogger log, string actor, long dropped);

    [LoggerMessage(106, LogLevel.Critical, "{Actor} failed: the agent stops")]
    public static partial void Escalated(ILogger log, Exception cause, string actor);

    [LoggerMessage(109, LogLevel.Error, "the actors did not stop within {Seconds} s and are abandoned")]
    public static partial void Abandoned(ILogger log, double seconds);
}
