using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Composition;

/// <summary>
/// The actors that sense and act. Watchers stand for every peer from the start; fencers and supervisors come with the
/// configuration. Called by Quorum only, one message at a time.
/// </summary>
public sealed class WorkerActors(
    MemberIdentity who,
    ActorSystem actors,
    FencePlugs bench,
    IHypervisor? hypervisor,
    IPeerProbe probe,
    HeartbeatRouter hub,
    HeartbeatThread beats,
    Os.MonotonicClock clock,
    ChassisTraps traps,
    ILoggerFactory logs) : IWorkerActors, IDisposable
{
    private readonly Dictionary<MemberName, IActorRef> _watchers = [];
    // Watchers look their peer's fencer up from another thread: a configuration may bring it later than them.
    private readonly ConcurrentDictionary<MemberName, IActorRef> _fencers = [];
    private readonly ConcurrentDictionary<MemberName, PeerView> _seen = [];
    private readonly Dictionary<VmName, IActorRef> _supervisors = [];
    private ImmutableArray<MemberName> _peers = [];
    private IActorRef? _quorum;
    private IActorRef? _host;
    private WatchdogThread? _watchdog;
    private bool _wasObserving;

    /// <summary>The newest state, which the supervisors read from their own threads.</summary>
    private volatile ClusterState _state = ClusterState.Empty;

    /// <summary>False while <see cref="_state"/> may come from the middle of the journal.</summary>
    private volatile bool _hasBeenCurrent;

    /// <summary>Guests of this host that stand still.</summary>
    public GuestStateMonitor Guests { get; init; } = new(who.Name);

    private IActorRef Quorum => _quorum ?? throw new InvalidOperationException("there is no decision loop yet");

    /// <summary>Begins: Quorum is there, the peers are known from the member's own file.</summary>
    public void Begin(IActorRef quorum, IEnumerable<MemberName> peers, Func<WatchdogConfig, IWatchdogDevice>? makeWatchdog = null)
    {
        (_quorum, _peers) = (quorum, [.. peers]);
        if (makeWatchdog is not null)
        {
            var log = logs.CreateLogger("watchdog");
            _watchdog = new WatchdogThread(makeWatchdog, r => quorum.Tell(new WatchdogSaid(r)), () => clock.Now, log);
        }
        if (hypervisor is not null)
        {
            var log = logs.CreateLogger("host");
            _host = actors.ActorOf(Props.Create(() => new HostWatcherActor(hypervisor, quorum, log, Guests)), "host");
        }
    }

    /// <inheritdoc/>
    public void Know(ClusterState state)
    {
        _state = state;
        foreach (var unused in bench.Know(state)) _ = unused.DisposeAsync().AsTask();
        // Whoever the configuration has brought gets its actor, before anybody is told of it.
        foreach (var host in state.Config.Hosts.Keys.Where(h => h != who.Name && !_fencers.ContainsKey(h))) _fencers[host] = FencerOf(host);
        if (_watchers.Count == 0 && state.ConfigNumber > 0) Watch(state);
        traps.Know(state.Config, _watchers);
        beats.Know(state.Config.Timers, peer => state.Host(peer).Joined);
        hub.Know(state.Config.Timers);
        foreach (var (peer, watcher) in _watchers) watcher.Tell(LifeKnown.Of(state, peer));
        foreach (var (host, fencer) in _fencers) fencer.Tell(new Walk(FenceTarget.Of(state, host)));
        // Only now may the check find out whether the device's user has the right to switch.
        if (_wasObserving && !state.IsObserving) CheckFencing();
        _wasObserving = state.IsObserving;
        if (hypervisor is null || _host is not { } searcher) return;
        (hypervisor as IKnowsHosts)?.Know(state.Config.Hosts.Keys.ToDictionary(h => h, h => IsOver(state.Host(h))));
        var keepsNames = state.AllRead(new VmDefinedAgain(default, who.Name));
        // Before any supervisor asks for a search.
        var defined = state.Config.Vms.ToDictionary(vm => vm.Key, vm => new VmDefinition(vm.Value.Driver, vm.Value.Definition)
        {
            Identity = VmIdentity.Of(state, vm.Key),
            // An older member would not recognise a process under another name.
            Name = keepsNames ? state.Vm(vm.Key).Origin?.Name ?? vm.Key.Value : null,
        });
        // First: the driver gives a VM back as soon as it is missing from the list.
        (hypervisor as IObservesVms)?.Know(state.GivenBack.Where(vm => GiveBackRules.HasLeft(state, vm.Key)).ToDictionary());
        (hypervisor as IKnowsVms)?.Know(defined);
        (hypervisor as IFollowsOperations)?.Know(state.Config.Vms.Keys.ToDictionary(vm => vm, vm => PlaceOf(state, vm)));
        foreach (var vm in state.Vms.Keys.Where(vm => !_supervisors.ContainsKey(vm)))
            _supervisors[vm] = SupervisorOf(vm, state.Config.Timers, hypervisor, searcher);
    }

    /// <summary>Has every fencer check its device now. Any thread may call it.</summary>
    public void CheckFencing()
    {
        foreach (var fencer in _fencers.Values) fencer.Tell(new CheckProtection());
    }

    /// <inheritdoc/>
    public void Confirm(bool isCurrent)
    {
        if (isCurrent) _hasBeenCurrent = true;
        (hypervisor as IKnowsVms)?.Confirm(isCurrent);
    }

    /// <inheritdoc/>
    public void Obey(Orders orders)
    {
        foreach (var (host, fencer) in _fencers) fencer.Tell(new Walk(new FenceOrdered(orders.Fences.GetValueOrDefault(host))));
        if (orders.KillAll)
        {
            // A start that waits for a silent hypervisor would be carried out as soon as that answers.
            foreach (var supervisor in _supervisors.Values) supervisor.Tell(new VmOrdered(VmOrder.Watch(Epoch.None)));
            _host?.Tell(new KillEverything { Spared = orders.Spared });
            return;
        }
        foreach (var (vm, order) in orders.Vms) _supervisors.GetValueOrDefault(vm)?.Tell(new VmOrdered(order));
    }

    /// <inheritdoc/>
    public void Hold(WatchdogOrder order) => _watchdog?.Hold(order);

    /// <summary>Ends the watchdog's thread. To be called when the actors have ended.</summary>
    public void Dispose() => _watchdog?.Dispose();

    /// <inheritdoc/>
    public void Stamp(MemberName host) => bench.Stamp(host);

    /// <summary>Of a host that never joined nothing is proven.</summary>
    private static bool IsOver(HostState host) => host.Joined > Incarnation.None && !host.IsLiving;

    private VmPlace PlaceOf(ClusterState s, VmName vm)
    {
        var state = s.Vm(vm);
        var isSettled = s.OperationOf(vm) is null && s.PhaseOf(vm) is VmPhase.Active or VmPhase.Stopped or VmPhase.Waiting;
        return new VmPlace(GiveBackRules.HomeOf(s, vm) == who.Name, state.SavedOn == who.Name, isSettled);
    }

    private IActorRef FencerOf(MemberName host)
    {
        var walk = new FenceExecutor(new Timers(), clock.Now);
        Func<PeerView?> newest = () => _seen.GetValueOrDefault(host);
        var log = logs.CreateLogger("fencer");
        return actors.ActorOf(Props.Create(() => new FencerActor(host, walk, bench, Quorum, log, newest)), $"fencer-{host}");
    }

    private IActorRef SupervisorOf(VmName vm, Timers timers, IHypervisor on, IActorRef searcher)
    {
        var watch = new VmLifecycle(clock.Now, timers.RetryFirst);
        var log = logs.CreateLogger("vm");
        Func<bool> runsHere = () => MayBeRecordedAsRunning(vm);
        return actors.ActorOf(Props.Create(() => new VmSupervisorActor(vm, watch, on, searcher, Quorum, runsHere, log)), $"vm-{vm}");
    }

    private bool MayBeRecordedAsRunning(VmName vm)
    {
        if (!_hasBeenCurrent) return true;
        var state = _state;
        return state.Owns(who.Name, vm) && state.Vm(vm).Active;
    }

    private void Watch(ClusterState s)
    {
        var started = clock.Now;
        foreach (var peer in _peers)
        {
            var parts = new WatcherParts(Quorum, () => _fencers.GetValueOrDefault(peer), view => _seen[peer] = view, AsksPower: who.IsHost, probe);
            var watch = new PeerFailureDetector(peer, s.Config.Hosts.ContainsKey(peer), s.Config.Timers, started);
            var log = logs.CreateLogger("watcher");
            _watchers[peer] = actors.ActorOf(Props.Create(() => new NodeWatcherActor(watch, parts, log)), $"watcher-{peer}");
        }
        hub.Connect(_watchers.Select(w => (w.Key, w.Value)));
    }
}
