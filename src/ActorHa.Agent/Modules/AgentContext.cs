using ActorHa.Agent.Actors;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Setup.Secrets;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Modules;

/// <summary>
/// State shared by an agent's modules. A module's constructor registers its background jobs, alarms and cluster services here, and takes
/// the other modules that it needs as parameters. So modules cannot form a cycle.
/// </summary>
public sealed class AgentContext(MemberSettings settings, MemberIdentity who, AgentDrivers parts, ILoggerFactory logs, ActionGate gate)
{
    /// <summary>This member's own file.</summary>
    public MemberSettings Settings => settings;

    /// <summary>This agent's identity.</summary>
    public MemberIdentity Who => who;

    /// <summary>Keeps the drivers from acting until the journal says that the cluster is protected.</summary>
    public ActionGate Gate => gate;

    /// <summary>The drivers, behind <see cref="Gate"/>.</summary>
    public AgentDrivers Parts => field ??= Gate.Guard(parts, Storage);

    /// <summary>Says what may be done to the VMs' storage.</summary>
    public StorageAuthority Storage => field ??= new(ReadModel, Commands.DecideAsync, () => MonotonicClock.System.Now);

    /// <summary>The hypervisor of <see cref="Parts"/>, with all its capabilities; null on a witness.</summary>
    public GatedHypervisor? Hypervisor => (GatedHypervisor?)Parts.Hypervisor;

    /// <summary>Signs this host's entries, and checks those of others.</summary>
    public JournalKeys Keys { get; } = new();

    /// <summary>Creates loggers.</summary>
    public ILoggerFactory Logs => logs;

    /// <summary>The actors that decide, watch and fence. If one of them fails, the agent exits.</summary>
    public LocalActorSystem Actors { get; } = new(logs.CreateLogger("actors"), Os.RawTime.Instance);

    /// <summary>The newest state that the decision loop has published.</summary>
    public ClusterReadModel ReadModel { get; } = new();

    /// <summary>Passes commands and messages to the decision loop.</summary>
    public CommandGateway Commands { get; } = new();

    /// <summary>Background work that is restarted when it fails.</summary>
    public JobSupervisor Jobs { get; } = new(who.Name, TimeProvider.System, logs.CreateLogger("agent")) { Decorate = parts.DecorateJob };

    /// <summary>Whether this agent is short of processor time.</summary>
    public ProcessorShortage Processor { get; } = new(who.Name);

    /// <summary>The sources of alarms.</summary>
    public AlarmRegistry Alarms { get; } = new();

    /// <summary>The services that run in the management cluster.</summary>
    public List<IClusterService> ClusterServices { get; } = [];

    /// <summary>Called by the decision loop after each of its turns. A handler must not block.</summary>
    public Action<Instant> OnTurn { get; set; } = _ => { };

    /// <summary>Called by the decision loop when it has read new journal entries. A handler must not block.</summary>
    public Action<JournalHead> OnNewHead { get; set; } = _ => { };
}
