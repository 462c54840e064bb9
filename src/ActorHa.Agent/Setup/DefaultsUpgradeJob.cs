using System.Text;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Setup;

/// <summary>
/// Gives an upgraded site today's defaults, as one ordinary change of its configuration. Every host runs this, and the configuration's
/// number lets only one succeed.
/// </summary>
/// <param name="now">The state; null unless it is current.</param>
/// <param name="gather">Collects the members' status reports.</param>
/// <param name="decide">Has the decision loop decide a command.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Gets each new reason for which the change waits.</param>
public sealed class DefaultsUpgradeJob(
    Func<ClusterState?> now, Func<Task<SiteDto>> gather, Func<Command, Task<CommandResult>> decide, TimeProvider time, Action<string> log)
{
    /// <summary>How long the hosts get to report their first checks of the fence devices.</summary>
    public static readonly TimeSpan ChecksWithin = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private long? _dueSince;
    private string? _obstacle;

    /// <summary>Adds the job on a host. A witness may not change the configuration.</summary>
    internal static void Register(AgentContext agent, ClusterModule cluster)
    {
        if (!agent.Who.IsHost) return;
        var logger = agent.Logs.CreateLogger("setup");
        var job = new DefaultsUpgradeJob(
            () => agent.ReadModel.Confirmed,
            cluster.Members.GatherAsync,
            agent.Commands.IssueAsync,
            TimeProvider.System,
            why => SetupLog.DefaultsWait(logger, why));
        agent.Jobs.Add("new defaults", job.RunAsync);
    }

    /// <summary>Checks periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Every, time, LookAsync, cancel);

    /// <summary>Makes the change if it is due.</summary>
    public async Task LookAsync()
    {
        if (now() is not { ConfigNumber: > 0, Config.DefaultsRevision: < SiteDefaults.Revision } s || !s.AllRunThisRelease()) return;
        _dueSince ??= time.GetTimestamp();
        try
        {
            var hostsReachDevices = HostsReachDevices(s.Config, await gather());
            if (!hostsReachDevices && time.GetElapsedTime(_dueSince.Value) < ChecksWithin) return;
            Report(await ApplyAsync(s, DefaultsUpgrade.Of(s.ConfigText, s.Config, hostsReachDevices)));
        }
        catch (TimeoutException e)
        {
            Report(e.Message);
        }
    }

    /// <summary>Whether each host's fence devices are known to answer all other hosts.</summary>
    private static bool HostsReachDevices(ClusterConfig config, SiteDto site)
    {
        var answering =
            from target in config.Hosts
            from host in config.Hosts.Keys
            where host != target.Key
            let report = site.Members.FirstOrDefault(member => member.Name == host.Value)?.Word
            let check = report?.Checks.FirstOrDefault(each => each.Host == target.Key.Value)
            select (check?.AnsweringLevels ?? 0) == target.Value.Fencing.Length;
        return answering.All(doAll => doAll);
    }

    /// <summary>Returns why it was refused; null = it was not. A fault that is in force already is no reason.</summary>
    private async Task<string?> ApplyAsync(ClusterState s, DefaultsUpgrade upgrade)
    {
        if (upgrade.Read is not { Config: { } config, Text: var text }) return $"{upgrade.Read.Errors[0]}";
        var hash = JournalCodec.Hash(Encoding.UTF8.GetBytes(text));
        var command = new ApplyConfig(text, hash, config, s.ConfigNumber, $"the upgrade to {Readers.Today}") { Notes = upgrade.Notes };
        var result = await decide(command);
        return result.Accepted ? null : result.Because;
    }

    private void Report(string? obstacle)
    {
        if (obstacle is not null && obstacle != _obstacle) log(obstacle);
        _obstacle = obstacle;
    }
}
