using ActorHa.Core;
using Akka.Actor;

namespace ActorHa.Agent.Actors;

/// <summary>A message for a <see cref="FencerActor"/>.</summary>
public closed record FencerMessage;

/// <summary>Carries a message to the actor's <see cref="HostFencer"/>.</summary>
public sealed record FenceExecutorInput(FenceMessage Message) : FencerMessage;

/// <summary>The host has left the cluster, and no power command for it is open. The fencer stops.</summary>
public sealed record FenceTargetRemoved : FencerMessage;

/// <summary>The host's <see cref="NodeWatcherActor"/> asks for a power reading.</summary>
public sealed record PowerReadingRequested(IActorRef Watcher) : FencerMessage;
