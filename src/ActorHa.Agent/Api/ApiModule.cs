using ActorHa.Agent.Clustering;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.History;
using ActorHa.Agent.Hooks;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Os;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>The API on this member's Unix socket.</summary>
public sealed class ApiModule : IAsyncDisposable
{
    private readonly AgentContext _agent;
    private readonly ApiServer _server;

    /// <summary>Registers the routes. Nothing listens before <see cref="StartAsync"/>.</summary>
    public ApiModule(
        AgentContext agent, HeartbeatModule heartbeats, MonitorModule monitors, HistoryModule history, ClusterModule cluster,
        NotificationModule notifications, ForecastModule forecasts, Guests.GuestModule guests, Setup.SetupModule setup)
    {
        _agent = agent;
        var (who, model) = (agent.Who, agent.ReadModel);
        var page = Status =
            new StatusBuilder(who, model, () => heartbeats.Thread.Counters, _ => agent.Alarms.For(AlarmTargets.Status), history.Status)
            {
                Uptime = () => cluster.LocalStatus.Uptime,
                WhyExcluded = agent.Parts.WhyExcluded,
                Reached = () => Reached(heartbeats, monitors.Etcd),
                LastKnownGuests = () => notifications.Site.GuestsThatMayBeDown(who.Boot),
                OwnFenceFault = () => monitors.PeerAlarms.OwnFenceFault,
                IsRevoked = () => setup.IsRevoked,
                ProxmoxQuorumOn = monitors.PeerAlarms.ProxmoxQuorumOn,
                WhyNobodyAnswers = () => monitors.Certificates.WhyNobodyAnswers,
                Stores = () => agent.Parts.Figures.Members,
                IsPaused = monitors.PeerAlarms.IsPaused,
                CopiedPercent = monitors.PeerAlarms.CopiedPercent,
                SnapshotOn = monitors.PeerAlarms.SnapshotOn,
            };
        _server = new ApiServer(agent.Settings.ApiSocket, who.Cluster, page, model, agent.Commands, agent.Logs, history.Queries)
        {
            IssueCommand = cluster.Forwarder.IssueAsync,
            AskHistory = history.Forwarder.AnswerAsync,
        };
        notifications.BeginWith(() => page.Build().Situation);
        _server.MapGet(ApiContract.Site, cluster.Members.GatherAsync);
        _server.MapGet(ApiContract.Forecast, forecasts.AnswerAsync);
        guests.Map(_server, page);
        ConfigRoutes.Map(_server, model, history.Queries);
        SecretRoutes.Map(_server, model);
        Observing.ObserveRoutes.Map(_server, agent, cluster.Members.GatherAsync);
        Fencing.FenceProbeRoute.Map(_server, agent);
        Procedures.ProcedureModule.Register(agent, _server);
        _server.MapPost<NotifyTestCommand>(ApiContract.NotifyTest, notifications.TestAsync);
        _server.MapPost<ProcedureNoticeCommand>(ApiContract.NotifyProcedure, notice => Task.FromResult(notifications.Announce(notice)));
        var requests = new HookRequestHandler(agent.Hypervisor, agent.Commands.DecideAsync, TimeProvider.System)
        {
            IsQuorate = () => model.Now?.View.Quorate == true,
        };
        _server.MapPost<HookRequestCommand>(ApiContract.HookRequest, requests.AnswerAsync);
        _server.MapPost<FencePeerCommand>(ApiContract.FencePeer, c => agent.Storage.AnswerAsync(agent.Hypervisor, c));
        _server.MapPost<EvacuateCommand>(ApiContract.HostEvacuate, command => GracefulStop.EvacuateAsync(agent, command.Operator));
    }

    /// <summary>Makes this member's status.</summary>
    public StatusBuilder Status { get; }

    /// <summary>Listens. If the socket cannot be created because its disk is full or read-only, the agent runs without an API.</summary>
    public async Task StartAsync()
    {
        try
        {
            await _server.StartAsync();
        }
        catch (Exception e) when (DiskWriteErrors.IsDiskUnwritable(e))
        {
            AgentLog.Unheard(_agent.Logs.CreateLogger("agent"), _agent.Settings.ApiSocket, e.Message);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private Dictionary<MemberName, bool> Reached(HeartbeatModule heartbeats, EtcdHealthMonitor etcd)
    {
        var reached = etcd.Voters.Except(etcd.Unreached).Concat(heartbeats.Thread.Senders).ToHashSet();
        return _agent.Settings.Peers.Keys.ToDictionary(peer => peer, reached.Contains);
    }
}
