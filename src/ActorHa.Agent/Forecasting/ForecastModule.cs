using ActorHa.Agent.Clustering;
using ActorHa.Agent.History;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Forecasting;

/// <summary>Says what would happen if a host died now. It works only when it is asked.</summary>
public sealed class ForecastModule
{
    private readonly AgentContext _agent;
    private readonly EtcdHealthMonitor _etcd;
    private readonly PeerAlarmExchange _peers;
    private readonly ClusterModule _cluster;

    /// <summary>Lets this host tell the others what it lacks for a failover.</summary>
    public ForecastModule(AgentContext agent, VmModule vms, MonitorModule monitors, HistoryModule history, ClusterModule cluster)
    {
        (_agent, _etcd, _peers, _cluster) = (agent, monitors.Etcd, monitors.PeerAlarms, cluster);
        Past = new FailoverHistory(history.Queries.Find);
        cluster.LocalStatus.Lacks = () => vms.Failover?.Lacks;
        cluster.LocalStatus.UncheckedNeeds = () => vms.Failover?.UncheckedNeeds;
    }

    /// <summary>The newest failovers.</summary>
    public FailoverHistory Past { get; }

    /// <summary>The forecast, after the other members have been asked.</summary>
    public Task<ForecastDto> AnswerAsync() => WithReportsAsync(Of);

    /// <summary>Asks the other members, and makes an answer from their reports on a thread that may block.</summary>
    public async Task<T> WithReportsAsync<T>(Func<SiteDto, T> answer)
    {
        var site = await _cluster.Members.GatherAsync();
        return await BlockingWork.RunAsync(() => answer(site));
    }

    /// <summary>The forecast. It may read the history database.</summary>
    /// <param name="site">The members' status reports; null = none yet.</param>
    public ForecastDto Of(SiteDto? site)
    {
        if (_agent.ReadModel.Now is not { } now) return new(false, 0, []);
        var facts = ForecastMapper.Facts(now.State, site, _etcd.Voters) with
        {
            SilentVoters = [.. _etcd.Unreached],
            SilentVotersOf = _peers.UnreachedBy,
            Snapshot = _peers.SnapshotOn,
        };
        var times = new FailoverTimes(now.State.Config, Past.Newest(now))
        {
            DeviceCall = host => ForecastMapper.DeviceCall(site, host),
            Starts = Past.Starts(now),
        };
        return ForecastMapper.Of(now.State, now.View, facts, times);
    }
}
