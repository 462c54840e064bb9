using ActorHa.Agent.Clustering;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Os;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.Extensions.Hosting.Systemd;

namespace ActorHa.Agent.Composition;

/// <summary>Announces the agent's stop to the cluster. If the host is shutting down, its VMs are handed over first.</summary>
internal sealed class GracefulStop(AgentContext agent, ClusterSystemHost cluster, ISystemdNotifier systemd)
{
    private static readonly TimeSpan AwayWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan DisarmWithin = TimeSpan.FromSeconds(3);

    public async Task RunAsync()
    {
        var shutdown = agent.Who.IsHost && HostShutdown.IsUnderWay(agent.Settings.ApiSocket);
        agent.Commands.Tell(new StopBegun());
        systemd.Notify(new ServiceState(shutdown ? "STATUS=the host is being shut down" : "STATUS=the agent stops"));
        var answer = await IssueAsync(shutdown ? new LeaveHost("system") : new AnnounceStop(AwayWithin, "system"));
        var log = agent.Logs.CreateLogger("agent");
        AgentLog.Leaving(log, answer.Because);
        if (shutdown) await new HandOver(Owned, agent.Parts.Hypervisor, ExtendTimeout, TimeProvider.System).RunAsync(answer.Accepted);
        await cluster.LeaveAsync();
        // The watchdog is disarmed before the thread that feeds it ends. Without quorum it stays armed.
        var deadline = MonotonicClock.System.Now + DisarmWithin;
        while (MonotonicClock.System.Now < deadline && IsWatchdogArmed) await Task.Delay(50);
    }

    private bool IsWatchdogArmed => agent.ReadModel.Now?.State.Host(agent.Who.Name).Watchdog is not null;

    private void ExtendTimeout(TimeSpan more) => systemd.Notify(new ServiceState($"EXTEND_TIMEOUT_USEC={(long)more.TotalMicroseconds}"));

    private OwnedVms? Owned() => agent.ReadModel.Now is { } now ? OwnedVms.By(agent.Who.Name, now.State, now.View) : null;

    private async Task<CommandResult> IssueAsync(Command command)
    {
        try
        {
            return await agent.Commands.IssueAsync(command);
        }
        catch (TimeoutException e)
        {
            return new(false, e.Message);
        }
    }
}
