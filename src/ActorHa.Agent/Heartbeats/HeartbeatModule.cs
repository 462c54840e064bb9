using ActorHa.Agent.Modules;
using ActorHa.Agent.Os;
using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.Agent.Heartbeats;

/// <summary>Sends and receives heartbeats. If its thread ends, the agent exits.</summary>
public sealed class HeartbeatModule : IDisposable
{
    /// <summary>
    /// How long the first heartbeat waits for etcd to confirm this machine's membership. Without a majority there is no answer, and the
    /// peers must still get heartbeats.
    /// </summary>
    private static readonly TimeSpan MembershipWithin = TimeSpan.FromSeconds(2);

    private readonly HeartbeatPeer[] _peers;
    private Instant _started;

    /// <summary>Registers the module. Nothing is sent before <see cref="Start"/>.</summary>
    public HeartbeatModule(AgentContext agent)
    {
        var (who, own) = (agent.Who, agent.Settings.Heartbeat);
        var options = new HeartbeatOptions(
            who.Name, who.Boot, who.Run, who.Cluster, own.Key.Reveal().ToArray(), own.Listen, new Timers().Beat);
        _peers = [.. agent.Settings.Peers.Select(peer => new HeartbeatPeer(peer.Key, peer.Value.Heartbeat))];
        Router = new HeartbeatRouter(who.Name, WireIds.Of(who.Boot), MonotonicClock.System, agent.ReadModel);
        Thread = new HeartbeatThread(options, Router, Router, agent.Logs.CreateLogger("heartbeat"), MonotonicClock.System)
        {
            OnNewGeneration = agent.Commands.Tell,

            // A heartbeat identifies its sender only by name, so peers would mistake a replaced machine for its successor.
            MaySend = () => agent.Parts.IsMembershipKnown()
                ? agent.Parts.WhyExcluded() is null
                : MonotonicClock.System.Now - _started > MembershipWithin,
        };
        var links = new NetworkLinkJob(agent, Thread, _peers);
        agent.Jobs.Add("links", links.RunAsync);
        agent.Alarms.Add(() => links.Alarms, AlarmTargets.People | AlarmTargets.Log | AlarmTargets.Peers);
        agent.OnTurn += Router.NoteLoopRan;
        agent.Alarms.Add(
            () => HeartbeatAlarms.OfKeys(who.Name, Thread.OtherKeys, agent.ReadModel.Confirmed), AlarmTargets.People | AlarmTargets.Log);
        agent.Alarms.Add(() => HeartbeatAlarms.OfLate(Thread.Counters));
    }

    /// <summary>Passes received heartbeats to the watchers, and knows when the decision loop last ran.</summary>
    public HeartbeatRouter Router { get; }

    /// <summary>The thread that owns the socket.</summary>
    public HeartbeatThread Thread { get; }

    /// <summary>Opens the socket and starts the thread.</summary>
    public void Start()
    {
        _started = MonotonicClock.System.Now;
        Thread.Start(_peers);
    }

    /// <inheritdoc/>
    public void Dispose() => Thread.Dispose();
}
