using ActorHa.Agent.Actors;
using ActorHa.Agent.Api;
using ActorHa.Agent.History;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Hooks;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hooks;
using Akka.Actor;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;
using Host = ActorHa.Hooks.Host;

namespace ActorHa.Agent.Composition;

/// <summary>One agent, put together: the same on hosts and witness, with fewer hands there.</summary>
public sealed class AgentHost : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan StuckAfter = WatchdogTiming.StuckMind;
    private static readonly ServiceState Works = new("WATCHDOG=1");
    private static readonly TimeSpan LastWords = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan AwayWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan DisarmWithin = TimeSpan.FromSeconds(3);

    private readonly MemberSettings _settings;
    private readonly MemberIdentity _who;
    private readonly AgentParts _parts;
    private readonly ILogger _log;
    private readonly LocalActorSystem _engine;
    private readonly HeartbeatThread _beats;
    private readonly HeartbeatRouter _hub;
    private readonly FencePlugs _bench;
    private readonly WorkerActors _workers;
    private readonly Watching.ChassisTraps _traps;
    private readonly Watching.EtcdHealthMonitor _voters;
    private readonly Watching.DiskMonitor _disks;
    private readonly Watching.CertificateMonitor _certificates;
    private readonly Watching.PeerAlarmExchange _notes;
    private readonly Vms.FailoverCheck? _failover;
    private readonly SeenHead _seen;
    private readonly HistoryModule _copy;
    private readonly Clustering.ClusterSystemHost _site;
    private readonly NotificationModule _notices;
    private readonly ManagedListWriter? _hooks;
    private readonly HookInstaller _finisher;
    private readonly ApiServer _api;
    private readonly ISystemdNotifier _systemd;
    private readonly IHostApplicationLifetime _process;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _tasks = [];

    /// <summary>Puts the agent together; nothing runs before <see cref="StartAsync"/>.</summary>
    public AgentHost(
        MemberSettings settings,
        MemberIdentity who,
        AgentParts parts,
        ILoggerFactory logs,
        ISystemdNotifier systemd,
        IHostApplicationLifetime process)
    {
        (_settings, _who, _parts, _systemd, _process) = (settings, who, parts, systemd, process);
        _log = logs.CreateLogger("agent");
        var clock = MonotonicClock.System;
        _engine = new LocalActorSystem(logs.CreateLogger("actors"), TimeProvider.System);
        ClusterReadModel = new ClusterReadModel();
        Commands = new CommandGateway();
        _bench = new FencePlugs(parts.MakeDevice);
        _hub = new HeartbeatRouter(who.Name, Core.Wire.WireIds.Of(who.Boot), clock, ClusterReadModel);
        _beats = new HeartbeatThread(
            new HeartbeatOptions(who.Name, who.Boot, who.Run, who.Cluster, settings.Heartbeat.Key.Reveal().ToArray(), settings.Heartbeat.Listen, new Timers().Beat),
            _hub, _hub, logs.CreateLogger("heartbeat"), clock);
        _traps = new Watching.ChassisTraps(TimeProvider.System, logs.CreateLogger("traps"));
        _voters = new Watching.EtcdHealthMonitor(parts.Probe, [who.Name, .. settings.Peers.Where(p => p.Value.Etcd is not null).Select(p => p.Key)], TimeProvider.System);
        var workers = new WorkerActors(who, _engine.Actors, _bench, parts.Hypervisor, parts.Probe, _hub, _beats, clock, _traps, logs);
        _seen = new SeenHead(settings.StateDir);
        var view = new View
        {
            Self = who.Name,
            Run = who.Run,
            Version = who.Version,
            IsHost = who.IsHost,
            Boot = who.Boot,
            Macs = who.Macs,
            CanSleep = who.CanSleep,
            DisksOf = VmDisks.Of,
            Started = clock.Now,
            Now = clock.Now,
        };
        var engine = new DecisionEngine(view, _seen.Read());
        _copy = new HistoryModule(settings, _engine.Actors, parts.Journal, ClusterReadModel, logs);
        void Learned(JournalHead head)
        {
            _ = _seen.Keep(head);
            _copy.Journal.Wake();
        }
        var hooks = AllHooks.Of(Host.This);
        if (who.IsHost) _hooks = new ManagedListWriter(who.Name, ClusterReadModel, FoldersOf(settings), hooks);
        void Turned(Instant at)
        {
            _hub.Turned(at);
            _hooks?.Turned();
        }
        _disks = new Watching.DiskMonitor(who.Name, Needed(settings));
        _certificates = new Watching.CertificateMonitor(who.Name, settings.Etcd.Tls, () => parts.Figures.Certificates, TimeProvider.System);
        if (parts.Hypervisor is not null) _failover = new Vms.FailoverCheck(who.Name, parts.Hypervisor, ClusterReadModel, TimeProvider.System);
        IEnumerable<Ports.Api.AlarmDto> Own() => [.. _disks.Alarms, .. _certificates.Own, .. _failover?.Alarms ?? [], .. workers.Troubles.Alarms];
        _notes = new Watching.PeerAlarmExchange(who.Name, Own, TimeProvider.System) { PausedHere = () => workers.Troubles.Paused };
        var quorumParts = new QuorumParts(parts.Journal, workers, Commands, ClusterReadModel, Learned, Turned, () => DateTimeOffset.UtcNow)
        {
            Notes = _notes,
            NearlyFull = () => Watching.StoreAlarms.WhyNearlyFull(parts.Figures.Members),
        };
        var quorum = _engine.Actors.ActorOf(Props.Create(() => new QuorumActor(engine, quorumParts, logs.CreateLogger("quorum"))), "quorum");
        Commands.Quorum = quorum;
        workers.Begin(quorum, settings.Peers.Keys, parts.MakeWatchdog);
        _workers = workers;
        var own = new Clustering.LocalStatusProvider(who.Version, () => ClusterReadModel.Now, parts.Figures, settings.Etcd.Tls?.CertificateFile)
        {
            Hooks = () => _hooks?.Say(),
        };
        var words = new Clustering.MemberStatusCollector(who.Name, own, () => ClusterReadModel.Now, () => _site!.Now, settings.Etcd.Tls is not null);
        var page = new StatusPage(who, ClusterReadModel, () => _beats.Counters, Alarms, _copy.Words)
        {
            WhyNobodyAnswers = () => _certificates.WhyNobodyAnswers,
            Stores = () => parts.Figures.Members,
            IsPaused = _notes.IsPaused,
        };
        _notices = new NotificationModule(
            settings, who, ClusterReadModel, () => ClusterReadModel.Now is { } now ? Alarms(now).Concat(words.Alarms()) : [], logs.CreateLogger("notices"));
        bool IsHost(MemberName member) => ClusterReadModel.Now?.State.Config.Hosts.ContainsKey(member) == true;
        var orders = new Clustering.CommandForwarder(Commands, (path, json) => _api!.Read(path, json), () => _site!.Now, IsHost);
        // What lives in the site system.
        Clustering.IClusterService[] services = [words, orders, _notices.Office];
        var siteSettings = Clustering.ClusterSystemSettings.Of(settings, who.Run);
        _site = new Clustering.ClusterSystemHost(siteSettings, parts.Register, () => ClusterReadModel.Now, services, logs.CreateLogger("site"));
        var history = new HistoryQueryService(ClusterReadModel, _copy.Database);
        _api = new ApiServer(settings.ApiSocket, who.Cluster, page, ClusterReadModel, Commands, logs, history) { Give = orders.GiveAsync };
        _api.Show(Ports.Api.ApiContract.Site, words.GatherAsync);
        IEnumerable<MemberName> Hosts() => _hooks is { IsFresh: true } && ClusterReadModel.Now is { } now ? now.State.Config.Hosts.Keys : [];
        _finisher = new HookInstaller(FoldersOf(settings).List, hooks, Hosts, words.GatherAsync, logs.CreateLogger("hooks"));
        _api.Take<Ports.Api.NotifyTestCommand>(Ports.Api.ApiContract.NotifyTest, _notices.TestAsync);
        Quorum = quorum;
    }

    private static HookFolders FoldersOf(MemberSettings settings) =>
        new(ManagedList.FolderIn(settings.StateDir), Path.Combine(settings.Qemu.RuntimeDir, StartPermits.Folder));

    /// <summary>What the mind knows.</summary>
    public ClusterReadModel ClusterReadModel { get; }

    /// <summary>Where commands are given.</summary>
    public CommandGateway Commands { get; }

    /// <summary>The mind's mailbox.</summary>
    public IActorRef Quorum { get; }

    /// <summary>What the process ends with: 0 where it was told to stop, 70 where the agent itself was wrong.</summary>
    public int ExitCode { get; private set; }

    /// <summary>Starts beats, watch, local interface.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _tasks.Add(_copy.RunAsync(state => Quorum.Tell(state), _stop.Token));
        _beats.Start([.. _settings.Peers.Select(p => new HeartbeatPeer(p.Key, p.Value.Heartbeat))]);
        _tasks.Add(_parts.Journal.WatchAsync(() => Quorum.Tell(new JournalWoken()), _stop.Token));
        Task[] keeping = [.. _parts.KeepStore.Select(keep => keep(_stop.Token))];
        _tasks.AddRange(keeping);
        if (_settings.Traps is { } listen) _tasks.Add(_traps.RunAsync(listen, _stop.Token));
        _tasks.Add(GuardAsync());
        _tasks.Add(_voters.RunAsync(_stop.Token));
        _tasks.Add(_disks.RunAsync(_stop.Token));
        _tasks.Add(_certificates.RunAsync(_stop.Token));
        _tasks.Add(new Watching.AlarmLogger(Trouble, _log).RunAsync(_stop.Token));
        if (_parts.Hypervisor is { } hypervisor)
            _tasks.Add(new Vms.VmPrerequisiteMonitor(_who.Name, hypervisor, ClusterReadModel, Quorum.Tell, TimeProvider.System).RunAsync(_stop.Token));
        if (_failover is not null) _tasks.Add(_failover.RunAsync(_stop.Token));
        _tasks.Add(_notices.Office.RunAsync(_stop.Token));
        if (_hooks is not null) _tasks.AddRange(_hooks.RunAsync(_stop.Token), _finisher.RunAsync(_stop.Token));
        _site.Start();
        await ListenAsync();
        AgentLog.Started(_log, _who.Name, _who.Run, _who.Boot);
        _systemd.Notify(new ServiceState($"STATUS={_who.Name} of {_who.Cluster}"));
        _tasks.AddRange(TellFailuresAsync([.. _tasks]), EndWithTheMindAsync(keeping));
    }

    /// <summary>VMs are watched also where nobody can be answered, because nothing can be written there.</summary>
    private async Task ListenAsync()
    {
        try
        {
            await _api.StartAsync();
        }
        catch (Exception e) when (WriteErrors.IsSaidBy(e))
        {
            AgentLog.Unheard(_log, _settings.ApiSocket, e.Message);
        }
    }

    /// <summary>All that needs a person, as this member knows it: the status page and notices tell it.</summary>
    private IEnumerable<Ports.Api.AlarmDto> Alarms(Snapshot now) =>
    [
        .. RefusalAlarms.Of(now, ClusterReadModel),
        .. _engine.Alarms,
        .. _seen.Alarms,
        .. _copy.Words.Alarms,
        .. _voters.Alarms(now.View),
        .. Trouble(),
        .. _notices.Alarms,
        .. _workers.Troubles.Alarms,
        .. _hooks?.Alarms ?? [],
        .. HeartbeatAlarms.OfLate(_beats.Counters),
    ];

    /// <summary>The part of them that the log is told of, too: what is wrong with machines, disks, networks and keys.</summary>
    private IEnumerable<Ports.Api.AlarmDto> Trouble()
    {
        var (store, voters) = (_parts.Figures, _settings.Peers.Count(p => p.Value.Etcd is not null));
        var all = Watching.StoreAlarms.Of(store.Members).Concat(_disks.Alarms).Concat(_certificates.All).Concat(_notes.Alarms);
        all = all.Concat(_failover?.Alarms ?? []);
        if (Watching.StoreAlarms.Behind(_who.Name, voters, store.LargeLost) is { } behind) all = all.Append(behind);
        // A member says of itself what others see of it, too.
        return all.Concat(HeartbeatAlarms.OfKeys(_who.Name, _beats.OtherKeys)).Distinct();
    }

    /// <summary>Folders that this member cannot do without.</summary>
    private static IReadOnlyList<Watching.NeededFolder> Needed(MemberSettings settings)
    {
        var sockets = Path.GetDirectoryName(settings.ApiSocket) ?? "/";
        List<Watching.NeededFolder> all =
        [
            new(settings.Etcd.DataDir, "etcd's data", IsOwn: false),
            new(settings.StateDir, "the agent's state", IsOwn: true),
            new(sockets, "the agent's socket", IsOwn: true),
        ];
        if (settings.Role == MemberRole.Host) all.Add(new(settings.Qemu.RuntimeDir, "sockets of running VMs", IsOwn: true));
        return all;
    }

    /// <summary>Told to stop. Who was wrong leaves without a word: what it would say may be wrong as well.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => ExitCode == 0 ? LeaveAsync() : Task.CompletedTask;

    /// <summary>What the cluster needs of an agent ends with it alone: where it has ended before, a new agent is started.</summary>
    private async Task EndWithTheMindAsync(Task[] keeping)
    {
        var first = await Task.WhenAny([_engine.Escalated, _beats.Completion, .. keeping, Task.Delay(Timeout.Infinite, _stop.Token)]);
        if (_stop.IsCancellationRequested) return;
        var reason = first == _beats.Completion ? "the heartbeat has ended" : "nobody keeps the journal's store in order any more";
        if (first == _engine.Escalated) reason = (await _engine.Escalated).Reason;
        AgentLog.Escalated(_log, reason);
        ExitCode = 70;
        _process.StopApplication();
    }

    /// <summary>Whoever works beside the mind does so until the agent stops: that one has failed is said.</summary>
    private async Task TellFailuresAsync(Task[] beside)
    {
        await foreach (var ended in Task.WhenEach(beside))
            if (ended.Exception is { } cause && !_stop.IsCancellationRequested) AgentLog.Failed(_log, cause.GetBaseException());
    }

    /// <summary>A graceful stop is announced; where the host is being shut down its VMs leave it first.</summary>
    private async Task LeaveAsync()
    {
        var shutdown = _who.IsHost && HostShutdown.IsUnderWay(_settings.ApiSocket);
        Quorum.Tell(new StopBegun());
        _systemd.Notify(new ServiceState(shutdown ? "STATUS=the host is being shut down" : "STATUS=the agent stops"));
        if (shutdown)
        {
            var answer = await SayAsync(new LeaveHost("system"));
            AgentLog.Leaving(_log, answer.Because);
            await new HandOver(Owned, _parts.Hypervisor, WaitLonger, TimeProvider.System).RunAsync(answer.Accepted);
        }
        else
        {
            var answer = await SayAsync(new AnnounceStop(AwayWithin, "system"));
            AgentLog.Leaving(_log, answer.Because);
        }
        await _site.LeaveAsync();
        // The watchdog's promise is taken back before the thread that keeps it ends; without a quorum it stays.
        var disarmed = MonotonicClock.System.Now + DisarmWithin;
        while (MonotonicClock.System.Now < disarmed && ClusterReadModel.Now is { } seen && seen.State.Host(_who.Name).Watchdog is not null) await Task.Delay(50);
    }

    /// <summary>A stop may take so much longer from now on, whatever the unit says.</summary>
    private void WaitLonger(TimeSpan more) => _systemd.Notify(new ServiceState($"EXTEND_TIMEOUT_USEC={(long)more.TotalMicroseconds}"));

    private OwnedVms? Owned() => ClusterReadModel.Now is { } now ? OwnedVms.By(_who.Name, now.State, now.View) : null;

    private async Task<Ports.Api.CommandResult> SayAsync(Command command)
    {
        try
        {
            return await Commands.IssueAsync(command);
        }
        catch (TimeoutException e)
        {
            return new(false, e.Message);
        }
    }

    /// <summary>A stuck mind does not come loose by itself: the process ends, the init system starts a new one.</summary>
    private Task GuardAsync()
    {
        var started = MonotonicClock.System.Now;
        var guard = new StallDetector(StuckAfter);
        var allowance = new StartupAllowance(new ProcessorWait().SinceLastCall);
        return Watching.PeriodicLoop.RunAsync(TimeSpan.FromSeconds(1), TimeProvider.System, Look, _stop.Token, atOnce: false);

        void Look()
        {
            var uptime = MonotonicClock.System.Now - started;
            var age = allowance.Stalled(uptime, _hub.MindAge);
            if (age < StuckAfter) _systemd.Notify(Works);
            if (!guard.IsStuck(age) || uptime <= StuckAfter * 2) return;
            // The log may be what the mind is stuck on.
            var reason = $"the mind has not turned for {age.TotalSeconds:0} s";
            var said = new Thread(() => AgentLog.Escalated(_log, reason)) { IsBackground = true };
            said.Start();
            said.Join(LastWords);
            Environment.Exit(71);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // The container knows it under two names, and asks twice.
        if (_stop.IsCancellationRequested) return;
        await _stop.CancelAsync();
        await _site.DisposeAsync();
        await _api.DisposeAsync();
        await _engine.DisposeAsync();
        _workers.Dispose();
        _beats.Dispose();
        await _bench.DisposeAsync();
        await Task.WhenAny(Task.WhenAll(_tasks), Task.Delay(TimeSpan.FromSeconds(2)));
        _notices.Dispose();
        _copy.Dispose();
        await _parts.Dispose();
        _stop.Dispose();
    }
}

internal static partial class AgentLog
{
    [LoggerMessage(1, LogLevel.Information, "{Member} runs as {Run}, boot {Boot}")]
    public static partial void Started(ILogger log, MemberName member, AgentRun run, BootId boot);

    [LoggerMessage(2, LogLevel.Critical, "the agent stops: {Reason}")]
    public static partial void Escalated(ILogger log, string reason);

    [LoggerMessage(3, LogLevel.Information, "leaving: {Because}")]
    public static partial void Leaving(ILogger log, string because);

    [LoggerMessage(4, LogLevel.Error, "nobody can ask this agent at {Socket}: {Reason}; start it anew when there is room")]
    public static partial void Unheard(ILogger log, string socket, string reason);

    [LoggerMessage(5, LogLevel.Error, "a part of the agent has failed, and is missing until the agent starts anew")]
    public static partial void Failed(ILogger log, Exception cause);
}
