using ActorHa.Agent.Observing;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Actors;

/// <summary>The dependencies of the <see cref="QuorumActor"/>.</summary>
/// <param name="Journal">The journal.</param>
/// <param name="WorkerActors">The other actors.</param>
/// <param name="Commands">Operators' commands.</param>
/// <param name="ClusterReadModel">Publishes the state to other threads.</param>
/// <param name="OnNewHead">Keeps the highest head on disk.</param>
/// <param name="OnLoopRan">Called after each run of the decision loop. Heartbeats carry the time since that call.</param>
/// <param name="WallClock">The wall clock, for the timestamps of entries.</param>
public sealed record QuorumActorDependencies(
    IJournalStore Journal,
    IWorkerActors WorkerActors,
    CommandGateway Commands,
    ClusterReadModel ClusterReadModel,
    Action<JournalHead> OnNewHead,
    Action<Instant> OnLoopRan,
    Func<DateTimeOffset> WallClock)
{
    /// <summary>Keeps the journal's checkpoints; null = its store has none.</summary>
    public ICheckpointStore? Checkpoints { get; init; }

    /// <summary>Opened when the journal says that the cluster is protected.</summary>
    public ActionGate Gate { get; init; } = new();

    /// <summary>Writes and reads the alarms that members attach to their quorum probes.</summary>
    public PeerAlarmExchange PeerAlarms { get; init; } = new(new MemberName(""), () => [], TimeProvider.System);

    /// <summary>Why the journal's store has little room left; empty = it has enough.</summary>
    public Func<string> NearlyFull { get; init; } = () => "";
}
