using Akka.Actor;

namespace ActorHa.Agent.History;

/// <summary>
/// Stands between a <see cref="ArchiveWriter"/> and the mind, in whose system it lives: there whoever fails ends the agent. A copy that
/// fails ends alone.
/// </summary>
public sealed class ArchiveSupervisor(Props writer) : UntypedActor
{
    private IActorRef _writer = ActorRefs.Nobody;

    /// <inheritdoc/>
    protected override void PreStart() => _writer = Context.ActorOf(writer);

    /// <inheritdoc/>
    protected override void OnReceive(object message) => _writer.Forward(message);

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;
}
