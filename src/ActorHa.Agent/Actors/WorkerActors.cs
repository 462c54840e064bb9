using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Starts and stops the fencers and VM supervisors as the state requires, and routes to them. It is not an actor itself. The node watchers
/// last as long as the agent, because their peers come from the member's own file, which is read only at the start.
/// <list type="bullet">
/// <item>Receives: the committed state and its orders, as calls from <see cref="QuorumActor"/>, one at a time.</item>
/// <item>Feeds: no state machine.</item>
/// <item>Sends: <see cref="BootKnown"/> to the node watchers, <see cref="FenceTarget"/>, <see cref="FenceOrdered"/> and
/// <see cref="ProtectionCheckDue"/> to the fencers, <see cref="VmOrdered"/> to the supervisors, and <see cref="KillAllVmProcesses"/> to the
/// host watcher.</item>
/// </list>
/// </summary>
public sealed class WorkerActors(
    MemberIdentity who,
    ActorSystem actors,
    FencePlugs plugs,
    GatedHypervisor? hypervisor,
    IPeerProbe probe,
    HeartbeatRouter router,
    HeartbeatThread heartbeats,
    Os.MonotonicClock clock,
    ChassisTraps traps,
    ILoggerFactory logs) : IWorkerActors
{
    private readonly Dictionary<MemberName, IActorRef> _watchers = [];

    // Node watchers look their fencers up from other threads, because a later configuration can add a fencer.
    private readonly ConcurrentDictionary<MemberName, IActorRef> _fencers = [];
    private readonly ConcurrentDictionary<MemberName, PeerView> _newestViews = [];
    private readonly Dictionary<VmName, VmSupervisorHandle> _supervisors = [];
    private readonly ConcurrentDictionary<string, int> _startsByName = [];
    private ImmutableArray<MemberName> _peers = [];
    private IActorRef? _quorum;
    private IActorRef? _hostWatcher;
    private bool _wasObserving;

    /// <summary>The newest state, which the supervisors read from their own threads.</summary>
    private volatile ClusterState _state = ClusterState.Empty;

    /// <summary>False while <see cref="_state"/> may come from the middle of the journal.</summary>
    private volatile bool _hasBeenCurrent;

    /// <summary>Tracks this host's paused and hung guests.</summary>
    public GuestStateMonitor Guests { get; init; } = new(who.Name);

    /// <summary>Gives <see cref="StartOrder.Reason"/>. It must not block.</summary>
    public Func<VmName, string> WhyStarted { get; init; } = _ => "";

    /// <summary>The watchdog's thread, which runs already; null on a witness.</summary>
    public WatchdogThread? Watchdog { get; init; }

    /// <summary>Tells a scan that is late for lack of a processor from one that is blocked.</summary>
    public ProcessorShortage? Processor { get; init; }

    private IActorRef Quorum => _quorum ?? throw new InvalidOperationException("there is no decision loop yet");

    /// <summary>Connects the watchdog's thread, and starts the host watcher. The peers come from this member's own file.</summary>
    public void Begin(IActorRef quorum, IEnumerable<MemberName> peers)
    {
        _quorum = quorum;
        _peers = [.. peers];
        Watchdog?.Connect(report => quorum.Tell(new WatchdogReported(report)), logs.CreateLogger("watchdog"));
        if (hypervisor is not null)
        {
            var log = logs.CreateLogger("host");
            _hostWatcher = actors.ActorOf(Props.Create(() => new HostWatcherActor(hypervisor, quorum, log, Guests, Processor)), "host");
        }
    }

    /// <inheritdoc/>
    public void UpdateState(ClusterState state)
    {
        _state = state;
        foreach (var unused in plugs.UpdateState(state)) _ = unused.DisposeAsync().AsTask();

        StopFencersOfRemovedHosts(state);

        // New actors are created first, so that they get this state too.
        AddFencers(state);
        if (_watchers.Count == 0 && state.ConfigNumber > 0) AddNodeWatchers(state);
        UpdateFailureDetection(state);
        UpdateFencers(state);

        if (hypervisor is null || _hostWatcher is null) return;
        // The driver must know a VM before its supervisor asks for a scan.
        hypervisor.Update(HypervisorUpdate.Of(state, who.Name));
        UpdateSupervisors(state, hypervisor, _hostWatcher);
    }

    /// <summary>Has every fencer check its device now. Any thread may call it.</summary>
    public void CheckFencing()
    {
        foreach (var fencer in _fencers.Values) fencer.Tell(new FenceExecutorInput(new ProtectionCheckDue()));
    }

    /// <inheritdoc/>
    public void Confirm(bool isCurrent)
    {
        if (isCurrent) _hasBeenCurrent = true;
        hypervisor?.Confirm(isCurrent);
    }

    /// <inheritdoc/>
    public void Dispatch(Orders orders)
    {
        foreach (var (host, fencer) in _fencers)
        {
            var order = orders.Fences.GetValueOrDefault(host);
            fencer.Tell(new FenceExecutorInput(new FenceOrdered(order)));
        }
        if (orders.KillAll)
        {
            KillAllVms(orders);
            return;
        }
        foreach (var (vm, order) in orders.Vms) _supervisors.GetValueOrDefault(vm)?.Send(order);
    }

    /// <inheritdoc/>
    public void OrderWatchdog(WatchdogOrder order) => Watchdog?.Hold(order);

    /// <inheritdoc/>
    public void StampPlugs(MemberName host) => plugs.Stamp(host);

    private void KillAllVms(Orders orders)
    {
        // Withdraw all orders first. Otherwise a start that waits for a silent hypervisor would run as soon as that answers.
        foreach (var supervisor in _supervisors.Values) supervisor.Send(VmOrder.Watch(Epoch.None));
        _hostWatcher?.Tell(new KillAllVmProcesses { Spared = orders.Spared });
    }

    private void AddFencers(ClusterState state)
    {
        foreach (var host in state.Config.Hosts.Keys)
        {
            if (!HostFencer.IsNeeded(state, who.Name, host) || _fencers.ContainsKey(host)) continue;
            _fencers[host] = StartFencer(host);
        }
    }

    private void StopFencersOfRemovedHosts(ClusterState state)
    {
        foreach (var (host, fencer) in _fencers)
        {
            if (state.Config.Hosts.ContainsKey(host)) continue;

            // Only the fencer knows what has become of a command that it has sent.
            var isSettled = state.Host(host) is { Request: null, PowerOn: null, OpenSwitches.IsEmpty: true };
            if (!isSettled) continue;
            _fencers.TryRemove(host, out _);
            fencer.Tell(new FenceTargetRemoved());
        }
    }

    private void UpdateSupervisors(ClusterState state, GatedHypervisor driver, IActorRef hostWatcher)
    {
        foreach (var vm in state.Vms.Keys.Where(vm => !_supervisors.ContainsKey(vm)))
            _supervisors[vm] = NewSupervisor(vm, state.Config.Timers, driver, hostWatcher);
        foreach (var (vm, supervisor) in _supervisors) supervisor.Update(state.Vms.ContainsKey(vm));
    }

    private void UpdateFailureDetection(ClusterState state)
    {
        traps.Know(state.Config, _watchers);
        heartbeats.Update(state.Config.Timers, peer => state.Host(peer).Joined);
        router.UpdateTimers(state.Config.Timers);
        foreach (var (peer, watcher) in _watchers) watcher.Tell(BootKnown.Of(state, peer));
    }

    private void UpdateFencers(ClusterState state)
    {
        foreach (var (host, fencer) in _fencers) fencer.Tell(new FenceExecutorInput(FenceTarget.Of(state, host)));

        // In observe mode, a check may not test whether the device's user has the right to switch the power.
        var hasProtectionBegun = _wasObserving && !state.IsObserving;
        if (hasProtectionBegun) CheckFencing();
        _wasObserving = state.IsObserving;
    }

    private IActorRef StartFencer(MemberName host)
    {
        var started = clock.Now;
        Func<PeerView?> newest = () => _newestViews.GetValueOrDefault(host);
        var log = logs.CreateLogger("fencer");
        return Start(Props.Create(() => new FencerActor(host, started, plugs, Quorum, log, newest)), $"fencer-{host}");
    }

    private VmSupervisorHandle NewSupervisor(VmName vm, Timers timers, GatedHypervisor driver, IActorRef hostWatcher)
    {
        var lifecycle = new VmLifecycle(clock.Now, timers.RetryFirst) { MayBeRecordedAsRunning = () => MayBeRecordedAsRunning(vm) };
        var log = logs.CreateLogger("vm");
        return new(handle => Start(
            Props.Create(() => new VmSupervisorActor(vm, lifecycle, handle, driver, hostWatcher, Quorum, WhyStarted, log)), $"vm-{vm}"));
    }

    /// <summary>A successor gets a number, because Akka frees a name only some time after its actor has stopped.</summary>
    private IActorRef Start(Props props, string name)
    {
        var number = _startsByName.AddOrUpdate(name, 1, (_, starts) => starts + 1);
        return actors.ActorOf(props, number == 1 ? name : $"{name}:{number}");
    }

    private bool MayBeRecordedAsRunning(VmName vm) => !_hasBeenCurrent || Presence.IsActiveOn(_state, vm, who.Name);

    private void AddNodeWatchers(ClusterState s)
    {
        var started = clock.Now;
        foreach (var peer in _peers)
        {
            var parts = new NodeWatcherDependencies(
                Quorum,
                Fencer: () => _fencers.GetValueOrDefault(peer),
                PublishView: view => _newestViews[peer] = view,
                AsksPower: who.IsHost,
                probe);
            var detector = new PeerFailureDetector(peer, s.Config.Hosts.ContainsKey(peer), s.Config.Timers, started);
            var log = logs.CreateLogger("watcher");
            _watchers[peer] = actors.ActorOf(Props.Create(() => new NodeWatcherActor(detector, parts, log)), $"watcher-{peer}");
        }
        router.Connect(_watchers.Select(w => (w.Key, w.Value)));
    }
}
