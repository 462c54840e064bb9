using Akka.Actor;
using Akka.Actor.Internal;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Whoever fails ends the agent, and the init system starts a new run: peers do the rest. By default Akka makes a fresh actor at once,
/// which would not know of the SET that the one before has sent, nor of the start that the journal permits.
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
