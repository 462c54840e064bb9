using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// The actor system of the decision loop and its worker actors. It is local: no peer, handshake or certificate can
/// end it. This folder adds what the rules need and Akka lacks: a message knows how long it waited
/// (<see cref="StateMachineActor{TMessage}"/>), a mailbox is bounded and counts what it drops (<see cref="TimestampingMailbox"/>),
/// timers follow a <see cref="TimeProvider"/> and are never early (<see cref="ExactScheduler"/>), and an actor that fails ends the
/// agent (<see cref="EscalatingStrategy"/>).
/// </summary>
public sealed class LocalActorSystem : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    // The shutdown hook is off, because a stalled agent ends with Environment.Exit, which must not wait for any actor.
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

    private readonly ActorRuntime _runtime;
    private readonly ILogger _log;

    /// <summary>Starts the system; it has no actors yet.</summary>
    /// <param name="log">Receives Akka's own messages.</param>
    /// <param name="time">The clock of all actors and timers.</param>
    /// <param name="more">Further Akka settings. They cannot override those of this class.</param>
    public LocalActorSystem(ILogger log, TimeProvider time, Config? more = null)
    {
        _log = log;
        _runtime = new ActorRuntime(time, log);
        var config = Ours.WithFallback(more ?? Config.Empty);
        Actors = ExactScheduler.With(time, () => ActorSystems.Start("mind", config, _runtime, new AkkaLogSetup(log)));
    }

    /// <summary>The Akka system, in which actors are started.</summary>
    public ActorSystem Actors { get; }

    /// <summary>Completes only when an actor has failed, which must end the agent.</summary>
    public Task<FatalActorFailure> Escalated => _runtime.Escalated.Task;

    /// <summary>Every mailbox.</summary>
    public IEnumerable<MailboxStatus> Mailboxes => _runtime.Queues.Keys.Select(q => q.Status);

    /// <summary>One alarm for each actor whose mailbox has dropped messages.</summary>
    public IEnumerable<AlarmDto> Alarms => Mailboxes.Where(m => m.Dropped > 0)
        .Select(m => AlarmKind.MailboxFull.Raise($"{m.Actor} lost {m.Dropped} messages: it is too slow", m.Actor));

    /// <summary>
    /// The number of messages that are queued or being processed, plus the running effects. At 0, nothing happens until a message is sent
    /// or a timer fires.
    /// </summary>
    public int Unfinished => _runtime.Unfinished;

    /// <summary>
    /// Stops all actors after their current message. Queued messages are dropped, which is safe because all actions follow from the
    /// committed state. Returns false if an actor is blocked and was abandoned.
    /// </summary>
    public async Task<bool> StopAsync()
    {
        var ended = Actors.Terminate();
        if (await ended.EndsWithinAsync(StopTimeout)) return true;
        ActorLog.Abandoned(_log, StopTimeout.TotalSeconds);
        return false;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync();
}

/// <summary>Why the whole agent has to stop.</summary>
/// <param name="Actor">The name of the actor that failed.</param>
/// <param name="Reason">A sentence for the operator.</param>
public sealed record FatalActorFailure(string Actor, string Reason);

/// <summary>
/// The clock, log and counters that the local actors share. It is an Akka setup, so that classes created by reflection can find it.
/// </summary>
internal sealed class ActorRuntime(TimeProvider time, ILogger log) : Akka.Actor.Setup.Setup
{
    private int _unfinished;

    public Os.MonotonicClock Clock { get; } = new(time);

    public ILogger Log => log;

    /// <summary>The mailboxes of the running actors, as a set.</summary>
    public ConcurrentDictionary<TimestampingQueue, bool> Queues { get; } = [];

    public TaskCompletionSource<FatalActorFailure> Escalated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public int Unfinished => Volatile.Read(ref _unfinished);

    public static ActorRuntime Of(ActorSystem system) =>
        system.Settings.Setup.Get<ActorRuntime>() is { HasValue: true, Value: var runtime }
            ? runtime
            : throw new InvalidOperationException($"{system.Name} is not the local actor system");

    public void Begin() => Interlocked.Increment(ref _unfinished);

    public void End() => Interlocked.Decrement(ref _unfinished);

    public void Fail(string actor, Exception cause)
    {
        // Akka and reflection wrap an exception that is thrown while an actor is created.
        var reason = (cause is ActorInitializationException ? cause.GetBaseException() : cause).Message;
        // The log entry comes first: it has the stack trace, and the agent may exit as soon as it learns of the failure.
        ActorLog.Escalated(log, cause, actor);
        Escalated.TrySetResult(new FatalActorFailure(actor, $"{actor} failed: {reason}"));
    }
}

internal static partial class ActorLog
{
    [LoggerMessage(110, LogLevel.Error, "an actor's call has failed unexpectedly")]
    public static partial void EffectFailed(ILogger log, Exception cause);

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
