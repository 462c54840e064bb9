using System.Net.Sockets;
using ActorHa.Agent.Api;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Dashboard;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Health;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.History;
using ActorHa.Agent.Hooks;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Setup;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Composition;

/// <summary>Composes one agent from its modules, starts and stops it. Hosts and the witness run the same modules.</summary>
public sealed class AgentHost : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan StuckAfter = WatchdogTiming.StuckMind;
    private static readonly TimeSpan StallCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LastLogLineWithin = TimeSpan.FromMilliseconds(200);

    private readonly AgentContext _agent;
    private readonly HeartbeatModule _heartbeats;
    private readonly FencingModule _fencing;
    private readonly HistoryModule _history;
    private readonly ClusterModule _cluster;
    private readonly NotificationModule _notifications;
    private readonly ApiModule _api;
    private readonly ILogger _log;
    private readonly ISystemdNotifier _systemd;
    private readonly IHostApplicationLifetime _process;
    private readonly CancellationTokenSource _stop = new();
    private Task _background = Task.CompletedTask;

    /// <summary>Composes the agent. Only the decision loop runs before <see cref="StartAsync"/>.</summary>
    public AgentHost(
        MemberSettings settings,
        MemberIdentity who,
        AgentDrivers parts,
        ILoggerFactory logs,
        ISystemdNotifier systemd,
        IHostApplicationLifetime process,
        ActionGate gate,
        WatchdogThread? watchdog = null)
    {
        (_systemd, _process, _log) = (systemd, process, logs.CreateLogger("agent"));
        _agent = new AgentContext(settings, who, parts, logs, gate);
        _history = new HistoryModule(_agent);
        _heartbeats = new HeartbeatModule(_agent);
        _fencing = new FencingModule(_agent);
        var vms = new VmModule(_agent);
        var monitors = new MonitorModule(_agent, vms);
        _cluster = new ClusterModule(_agent);
        _notifications = new NotificationModule(_agent, monitors);
        var setup = SetupModule.Register(_agent, _heartbeats);
        DoctorModule.Register(_agent, _cluster, vms);
        DefaultsUpgradeJob.Register(_agent, _cluster);
        FirstRotationJob.Register(_agent, _cluster);
        HookModule.Register(_agent, _cluster);
        HealthModule.Register(_agent, vms);
        if (who.IsHost) _agent.Jobs.Add("failover rehearsal", FailoverRehearsal.RunAsync);
        _agent.Jobs.Add("memory trim", MemoryTrimmer.RunAsync);
        DecisionModule.Start(_agent, _heartbeats, _fencing, vms, monitors, watchdog);
        var forecasts = new ForecastModule(_agent, vms, monitors, _history, _cluster);
        var guests = new Guests.GuestModule(_agent, forecasts);
        _api = new ApiModule(_agent, _heartbeats, monitors, _history, _cluster, _notifications, forecasts, guests, setup);
        DashboardModule.Register(_agent, _api, forecasts, _history, _cluster, guests);
    }

    /// <summary>The process's exit code: 0 if it was told to stop, 70 if a part that the cluster relies on has failed.</summary>
    public int ExitCode { get; private set; }

    /// <summary>Starts heartbeats, background jobs, the management cluster and the API.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var who = _agent.Who;
        _heartbeats.Start();
        var stop = _stop.Token;
        _background = _agent.Jobs.RunAsync(stop);
        new Thread(() => ExitOnStall(stop)) { Name = "stall check", IsBackground = true }.Start();
        _cluster.Host.Start();
        await _api.StartAsync();
        AgentLog.Started(_log, who.Name, who.Run, who.Boot);
        _systemd.Notify(new ServiceState($"STATUS={who.Name} of {who.Cluster}"));
        _background = Task.WhenAll(_background, ExitOnFailureAsync());
    }

    /// <summary>Announces the stop to the cluster, unless the agent has failed, in which case its state cannot be trusted.</summary>
    public Task StopAsync(CancellationToken cancellationToken) =>
        ExitCode == 0 ? new GracefulStop(_agent, _cluster.Host, _systemd).RunAsync() : Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // The container holds this object under two service types, and disposes it twice.
        if (_stop.IsCancellationRequested) return;
        await _stop.CancelAsync();
        await _cluster.Host.DisposeAsync();
        await _api.DisposeAsync();
        await _agent.Actors.DisposeAsync();
        _heartbeats.Dispose();
        await _fencing.DisposeAsync();
        await _background.EndsWithinAsync(TimeSpan.FromSeconds(2));
        _notifications.Dispose();
        _history.Dispose();
        await _agent.Parts.Dispose();
        _stop.Dispose();
    }

    /// <summary>The decision loop, its actors and the heartbeat are not restarted in place: the init system starts a new agent.</summary>
    private async Task ExitOnFailureAsync()
    {
        var escalated = _agent.Actors.Escalated;
        var first = await Task.WhenAny(escalated, _heartbeats.Thread.Completion, Task.Delay(Timeout.Infinite, _stop.Token));
        if (_stop.IsCancellationRequested) return;
        AgentLog.Escalated(_log, first == escalated ? (await escalated).Reason : "the heartbeat has ended");
        ExitCode = 70;
        _process.StopApplication();
    }

    /// <summary>
    /// A stalled decision loop does not recover by itself: the process exits, and the init system starts a new one. The check has a
    /// preferred thread of its own, so that the init system also hears from an agent whose other threads wait for a processor.
    /// </summary>
    private void ExitOnStall(CancellationToken stop)
    {
        Heartbeats.ThreadPriority.RaiseNice();
        var meter = new CpuWaitMeter();
        var detector = new StallDetector(StuckAfter);
        var started = MonotonicClock.System.Now;
        var checkedAt = started;
        // The first reading has all waits since the process began.
        _ = meter.SinceLastCall();
        while (!stop.IsCancellationRequested)
        {
            NotifyAlive();
            Thread.Sleep(StallCheckInterval);
            var now = MonotonicClock.System.Now;
            var passed = now - checkedAt;
            checkedAt = now;
            var starved = _agent.Processor.Note(passed, meter.SinceLastCall());
            var isStuck = detector.IsStuck(_heartbeats.Router.DecisionLoopAge, passed, starved);
            var isStarting = now - started <= StuckAfter * 2;
            if (isStuck && !isStarting && !stop.IsCancellationRequested) ExitStalled();
        }
    }

    private void NotifyAlive()
    {
        try
        {
            _systemd.Notify(new ServiceState("WATCHDOG=1"));
        }
        catch (SocketException)
        {
            // The next check tries again. The init system replaces this agent if it hears nothing for long.
        }
    }

    private void ExitStalled()
    {
        // The log may be what the decision loop is blocked on.
        var reason = $"the decision loop has been stalled for {StuckAfter.TotalSeconds:0} s";
        var logger = new Thread(() => AgentLog.Escalated(_log, reason)) { IsBackground = true };
        logger.Start();
        logger.Join(LastLogLineWithin);
        Environment.Exit(71);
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

    [LoggerMessage(4, LogLevel.Error, "the API socket {Socket} is unavailable: {Reason}; restart the agent when there is disk space")]
    public static partial void Unheard(ILogger log, string socket, string reason);

    [LoggerMessage(5, LogLevel.Warning, "held snapshots that are no longer needed could not be removed: {Reason}")]
    public static partial void HoldsRemain(ILogger log, string reason);
}
