using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;

namespace ActorHa.Agent.Actors;

/// <summary>A message for a <see cref="FencerActor"/>.</summary>
public abstract record FencerMessage;

/// <summary>Carries a message to the actor's <see cref="FenceExecutor"/>.</summary>
public sealed record FenceExecutorInput(FenceMessage Message) : FencerMessage;

/// <summary>The host's <see cref="NodeWatcherActor"/> asks for a power reading.</summary>
public sealed record PowerReadingRequested(IActorRef Watcher) : FencerMessage;

/// <summary>The result of a power reading. The watcher is null if the executor asked for the reading.</summary>
public sealed record PowerReadingReceived(Instant Asked, PowerReading Reading, IActorRef? Watcher) : FencerMessage;

/// <summary>Asks the actor to check whether fencing would work.</summary>
public sealed record CheckProtection : FencerMessage;

/// <summary>The result of a protection check.</summary>
public sealed record ProtectionChecked(Protection Protection) : FencerMessage;

/// <summary>A timer that repeats during a power-off order. If it comes late, the process was stalled.</summary>
public sealed record StallCheck : FencerMessage;
