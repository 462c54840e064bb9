using ActorHa.Agent.Api;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Guests;
using ActorHa.Agent.History;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Dashboard;
using ActorHa.Setup;

namespace ActorHa.Agent.Dashboard;

/// <summary>Serves the dashboard as a background job, where one is configured. Other members load none of its code.</summary>
public static class DashboardModule
{
    private static readonly TimeSpan LookAtFiles = TimeSpan.FromSeconds(5), LookAtCertificate = TimeSpan.FromMinutes(10);

    /// <summary>Registers the module.</summary>
    public static void Register(
        AgentContext agent, ApiModule api, ForecastModule forecasts, HistoryModule history, ClusterModule cluster, GuestModule guests)
    {
        if (agent.Settings.Dashboard is not { } settings) return;
        cluster.LocalStatus.Dashboard = settings.Url?.ToString();
        agent.Jobs.Add("dashboard", stop => ServeAsync(agent, settings, Source(), stop));

        DashboardSource Source() =>
            new(agent, api.Status, forecasts, history, cluster.Members, new(agent, cluster.Forwarder, guests.Adder));
    }

    private static async Task ServeAsync(AgentContext agent, DashboardSettings settings, DashboardSource source, CancellationToken stop)
    {
        var (folder, log) = (Path.Combine(agent.Settings.StateDir, "dashboard"), agent.Logs.CreateLogger("dashboard"));
        var own = settings.NeedsOwnCertificate ? DashboardCertificate.Of(agent.Settings, settings) : null;
        if (own is not null) settings = settings with { Tls = (own.PairFile, own.PairFile) };
        await RenewAsync();
        // The files may be on Proxmox VE's cluster file system, which can hang.
        await using var server = await BlockingWork.RunAsync(() => new DashboardServer(settings, folder, source, TimeProvider.System, log));
        await server.StartAsync(stop);
        var renewed = TimeProvider.System.GetTimestamp();
        await PeriodicLoop.RunAsync(LookAtFiles, TimeProvider.System, LookAsync, stop, atOnce: false);

        Task RenewAsync() => BlockingWork.RunAsync(() => own?.Renew(TimeProvider.System.GetUtcNow()));

        async Task LookAsync()
        {
            if (TimeProvider.System.GetElapsedTime(renewed) > LookAtCertificate)
            {
                await RenewAsync();
                renewed = TimeProvider.System.GetTimestamp();
            }

            await BlockingWork.RunAsync(server.Reload);
        }
    }
}
