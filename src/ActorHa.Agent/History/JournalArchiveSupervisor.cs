using Akka.Actor;

namespace ActorHa.Agent.History;

/// <summary>
/// Supervises an <see cref="JournalArchiveWriter"/>, so that its failure stops only the writer. A failed top-level actor would end the
/// agent.
/// </summary>
public sealed class JournalArchiveSupervisor(Props writer) : UntypedActor
{
    private IActorRef _writer = ActorRefs.Nobody;

    /// <inheritdoc/>
    protected override void PreStart() => _writer = Context.ActorOf(writer);

    /// <inheritdoc/>
    protected override void OnReceive(object message) => _writer.Forward(message);

    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;
}
