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

    /// <summary>A guest that is paused for a migration is handed over, or resumed, before this agent exits.</summary>
    private static readonly TimeSpan MigrationsWithin = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Begins to migrate the VMs of a host that is being shut down, before the init system has its hypervisor stop them. It does nothing
    /// under any other policy, or if the host stays up.
    /// </summary>
    public static async Task<CommandResult> EvacuateAsync(AgentContext agent, string who)
    {
        if (!agent.Who.IsHost || agent.ReadModel.Now?.State.Config.Policies.Shutdown != ShutdownPolicy.Migrate)
            return new(true, "nothing is migrated: the policy is not shutdown = migrate");
        if (!agent.Gate.IsOpen) return new(true, "nothing is migrated: the cluster is in observe mode");
        if (!HostShutdown.IsUnderWay(agent.Settings.ApiSocket)) return new(true, "nothing is migrated: this host is not being shut down");
        return await agent.Commands.IssueAsync(Leave(who));
    }

    public async Task RunAsync()
    {
        var shutdown = agent.Who.IsHost && HostShutdown.IsUnderWay(agent.Settings.ApiSocket);
        agent.Commands.Tell(new StopBegun());
        systemd.Notify(new ServiceState(shutdown ? "STATUS=the host is being shut down" : "STATUS=the agent stops"));
        var answer = await IssueAsync(shutdown ? Leave("system") : new AnnounceStop(AwayWithin, "system"));
        var log = agent.Logs.CreateLogger("agent");
        AgentLog.Leaving(log, answer.Because);
        if (shutdown)
            await new ShutdownHandover(Owned, agent.Hypervisor, ExtendTimeout, TimeProvider.System).RunAsync(answer.Accepted);
        await WhileAsync(() => IsMigrating, MigrationsWithin);
        await cluster.LeaveAsync();
        // The watchdog is disarmed before the thread that feeds it ends. Without quorum it stays armed.
        await WhileAsync(() => IsWatchdogArmed, DisarmWithin);
    }

    private static LeaveHost Leave(string who) => new(who) { IsReboot = HostShutdown.IsReboot() };

    private static async Task WhileAsync(Func<bool> condition, TimeSpan most)
    {
        var deadline = MonotonicClock.System.Now + most;
        while (MonotonicClock.System.Now < deadline && condition()) await Task.Delay(50);
    }

    private bool IsMigrating => agent.ReadModel.Now is { View.Quorate: true, State: var s }
        && s.Vms.Values.Any(vm => vm.Operation is { Migration.IsOurs: true } operation && operation.Involves(s, agent.Who.Name));

    private bool IsWatchdogArmed => agent.ReadModel.Now?.State.Host(agent.Who.Name).Watchdog is not null;

    private void ExtendTimeout(TimeSpan more) => systemd.Notify(new ServiceState($"EXTEND_TIMEOUT_USEC={(long)more.TotalMicroseconds}"));

    private OwnedVms? Owned() => agent.ReadModel.Now is { } now ? OwnedVms.By(agent.Who.Name, now.State, now.View) : null;

    private async Task<CommandResult> IssueAsync(Command command)
    {
        // An agent that has not read the journal keeps a command waiting until its timeout.
        if (agent.ReadModel.Now is not { View.Quorate: true }) return new(false, "not quorate, so the stop is not announced");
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
