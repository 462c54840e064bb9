using Akka.Actor;
using Akka.Actor.Internal;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Ends the agent when any actor fails, so that the init system starts a new one. Akka's default is to restart the actor, which would
/// then know neither of a power-off command that it had sent, nor of a start that the journal permits.
/// </summary>
public sealed class EscalatingStrategy : SupervisorStrategyConfigurator
{
    /// <inheritdoc/>
    public override SupervisorStrategy Create() => new Escalating();

    private sealed class Escalating() : OneForOneStrategy(-1, -1, _ => Directive.Stop, loggingEnabled: false)
    {
        public override void ProcessFailure(
            IActorContext context,
            bool restart,
            IActorRef child,
            Exception cause,
            ChildRestartStats stats,
            IReadOnlyCollection<ChildRestartStats> children)
        {
            base.ProcessFailure(context, restart, child, cause, stats, children);
            ActorRuntime.Of(context.System).Fail(child.Path.Name, cause);
        }
    }
}
