using ActorHa.Agent.Actors;
using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Os;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Setup;
using Akka.Actor;

namespace ActorHa.Agent.Quorum;

/// <summary>The decision loop, and the actors that watch peers, fence hosts and supervise VMs for it.</summary>
public static class DecisionModule
{
    /// <summary>Starts the decision loop. Modules that handle its turns must have been registered before.</summary>
    public static void Start(
        AgentContext agent,
        HeartbeatModule heartbeats,
        FencingModule fencing,
        VmModule vms,
        MonitorModule monitors,
        WatchdogThread? watchdog)
    {
        var (parts, actors) = (agent.Parts, agent.Actors.Actors);
        var workers = new WorkerActors(
            agent.Who, actors, fencing.Plugs, agent.Hypervisor, parts.Probe, heartbeats.Router, heartbeats.Thread, MonotonicClock.System,
            fencing.Traps, agent.Logs)
        {
            Guests = vms.Guests,
            Watchdog = watchdog,
            Processor = agent.Processor,
            WhyStarted = vm => StartReasons.Of(vm, agent.ReadModel.NewestEntries()),
        };
        fencing.OnDevicesChanged = workers.CheckFencing;
        var seen = new JournalHeadFile(agent.Settings.StateDir);
        var view = FirstView(agent.Who) with
        {
            CanMigrate = agent.Hypervisor is not null,
            Keys = agent.Keys,
            InheritedFeedUntil = watchdog?.InheritedFeedUntil,
        };
        var engine = new DecisionEngine(view, seen.Read(), new MemberRecords(agent.Settings.StateDir).OtherAuthority);
        agent.OnNewHead += head => _ = seen.Keep(head);
        agent.Alarms.AddFirst(() => agent.ReadModel.Now is { } now ? RefusalAlarms.Of(now, agent.ReadModel) : []);
        agent.Alarms.Add(() => agent.Actors.Alarms.Concat(seen.Alarms));
        agent.Jobs.Add("journal watch", stop => parts.Journal.WatchAsync(() => agent.Commands.Tell(new JournalWoken()), stop));

        var quorumParts = new QuorumActorDependencies(
            parts.Journal, workers, agent.Commands, agent.ReadModel, agent.OnNewHead, agent.OnTurn, () => DateTimeOffset.UtcNow)
        {
            Checkpoints = parts.Checkpoints,
            Gate = agent.Gate,
            PeerAlarms = monitors.PeerAlarms,
            NearlyFull = () => EtcdAlarms.WhyNearlyFull(parts.Figures.Members),
        };
        var log = agent.Logs.CreateLogger("quorum");
        var quorum = actors.ActorOf(Props.Create(() => new QuorumActor(engine, quorumParts, log)), "quorum");
        agent.Commands.Quorum = quorum;
        workers.Begin(quorum, agent.Settings.Peers.Keys);
    }

    private static View FirstView(MemberIdentity who) => new()
    {
        Self = who.Name,
        Run = who.Run,
        Version = who.Version,
        IsHost = who.IsHost,
        Boot = who.Boot,
        Macs = who.Macs,
        Hardware = who.Hardware,
        CanSleep = who.CanSleep,
        DisksOf = VmDisks.Of,
        ChangesBetween = ConfigHistory.Between,
        Started = MonotonicClock.System.Now,
        Now = MonotonicClock.System.Now,
    };
}
