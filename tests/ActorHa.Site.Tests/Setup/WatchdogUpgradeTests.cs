using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A member of the last release must wait long enough for a new host with a watchdog.</summary>
[Trait("Length", "Long")]
[Trait("Part", "upgrade")]
public sealed class WatchdogUpgradeTests(OlderSurvivorSite site, ITestOutputHelper output)
    : OlderSurvivorTestBase<OlderSurvivorSite>(site, output)
{
    [TwoVersionFact]
    public Task An_older_survivor_waits_longer_than_a_new_host_lives_whose_agent_is_restarted() => CutOffAsync(
        Core.WatchdogTiming.Wait(new Core.Timers().QuorumTimeout, TimeSpan.FromSeconds(10), staysOpen: true),
        afterTheCut: () => Lab.KillAsync(Host, "agent"));
}

/// <summary>A member of the last release must also wait for the longer time that a failed link gives a new host.</summary>
[Trait("Length", "Long")]
[Trait("Part", "upgrade")]
public sealed class FailedLinkWatchdogUpgradeTests(OlderSurvivorWithCableSite site, ITestOutputHelper output)
    : OlderSurvivorTestBase<OlderSurvivorWithCableSite>(site, output)
{
    [TwoVersionFact]
    public async Task An_older_survivor_waits_longer_than_a_new_host_lives_whose_second_link_has_failed()
    {
        var lab = new SiteDescription();
        await Site.ConfigureAsync($$"""
            {{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}}
            cluster.links.direct { {{Host}} = "{{lab.DirectAddress(Host)}}", {{Survivor}} = "{{lab.DirectAddress(Survivor)}}" }
            cluster.hosts.{{Host}}.watchdog.takeover-within = 127s
            """, Survivor);
        await Lab.AskAsync("cable", Host, "direct", "down");
        await Running.AwaitAsync("the longer times", HasLongerTimesAsync, TimeSpan.FromMinutes(5));

        var longestLife = Core.WatchdogTiming.Wait(Core.SiteDefaults.FeedForWithOneLink, TimeSpan.FromSeconds(10), staysOpen: true);
        await CutOffAsync(longestLife);

        async Task<bool> HasLongerTimesAsync() =>
            (await Running.StatusAsync(Host))?.Members.Single(member => member.Name == Host).Protection?.Watchdog
                is { WhyNot: null, FailoverSeconds: > 65 };
    }
}

public abstract class OlderSurvivorTestBase<TSite>(TSite site, ITestOutputHelper output) : SiteTests<TSite>(site, output)
    where TSite : OlderSurvivorSite
{
    protected const string Host = "applejack", Survivor = "rainbowdash";

    /// <summary>Cuts the new host off. The older one must wait beyond its reset, and beyond the longest time that it may live.</summary>
    protected async Task CutOffAsync(TimeSpan longestLife, Func<Task>? afterTheCut = null)
    {
        var boot = (await Lab.StatusAsync())[Host].BootId;
        await Lab.ChassisAsync("silent", "on");
        var fault = await Lab.IsolateAsync(Host, alsoFromChassis: true);
        if (afterTheCut is not null) await afterTheCut();
        await Running.AwaitAsync(
            $"the watchdog to reset {Host}", async () => (await Lab.StatusAsync())[Host].BootId != boot, TimeSpan.FromMinutes(5));
        var livedMs = ActorHa.Lab.Guests.LabClock.Now - fault.AtMs;
        var recovery = await RecoveredAsync(fault, TimeSpan.FromMinutes(3));
        Report($"beside {ReleasedVersion.Number}: reset after {livedMs / 1000:0.0} s, proven off after {recovery.Proven / 1000:0.0} s");

        var proof = Assert.Single(await HistoryAsync(), entry => entry.Command == "watchdog-expired");
        Assert.StartsWith(Survivor, proof.Who);
        Assert.True(recovery.Proven > Math.Max(livedMs, longestLife.TotalMilliseconds), $"{recovery}");
        Assert.True((await Lab.RefereeAsync()).Clean);
        Site.IsUnfinished = false;
    }
}

/// <summary>applejack has today's agent and a drilled watchdog. rainbowdash has the released agent, which cannot use the lab's.</summary>
public class OlderSurvivorSite : TwoVersionSite
{
    /// <summary>
    /// The startup hook replaces only the watchdog. The faulty agent itself records no disks, so the survivor would wait for a person.
    /// </summary>
    protected override string TodaysCommand =>
        $"env DOTNET_STARTUP_HOOKS='{Path.Combine(AppContext.BaseDirectory, "actorha-faulty-agent.dll")}' {base.TodaysCommand}";

    protected override bool BeginsReleased(string member) => member == "rainbowdash";

    protected override SiteDescription Describe(SiteDescription site) =>
        base.Describe(site) with { DrilledWatchdogs = ["applejack"], Configurer = "rainbowdash" };
}

public sealed class OlderSurvivorWithCableSite : OlderSurvivorSite
{
    protected override SiteDescription Describe(SiteDescription site) => base.Describe(site) with { DirectLink = true };
}
