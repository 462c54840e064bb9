using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A member of 0.5.0 knows neither <c>feed-for</c> nor a device that stays open, and must still wait long enough.</summary>
[Trait("Length", "Long")]
public sealed class WatchdogUpgradeTests(SurvivorWithoutFeedForSite site, ITestOutputHelper output)
    : OlderSurvivorTestBase<SurvivorWithoutFeedForSite>(site, output)
{
    [MixedSiteTheory]
    [InlineData("0.5.0")]
    public async Task An_older_survivor_waits_longer_than_a_new_host_lives(string release)
    {
        var longer = $"\ncluster.hosts.{Host}.watchdog {{ feed-for = 65s, takeover-within = 127s }}\n";
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf) + longer;
        var number = (await Running.StatusAsync(Host))!.ConfigNumber;
        var answer = await Running.PostAsync(Host, ApiContract.ConfigApply, new ApplyConfigCommand(text, number, "test"));
        Say(answer.Because);
        Assert.False(answer.Accepted);
        Assert.All(["feed-for", Survivor, release], word => Assert.Contains(word, answer.Because));
        await CutOffAsync(release, Core.WatchdogTiming.Wait(new Core.Timers().QuorumTimeout, TimeSpan.FromSeconds(10)));
    }
}

/// <summary>A member of 0.6.0 knows nothing of feeding on echoes or on an inherited deadline, and must still wait long enough.</summary>
[Trait("Length", "Long")]
public sealed class EchoWatchdogUpgradeTests(SurvivorWithoutEchoesSite site, ITestOutputHelper output)
    : OlderSurvivorTestBase<SurvivorWithoutEchoesSite>(site, output)
{
    [MixedSiteTheory]
    [InlineData("0.6.0")]
    public Task An_older_survivor_waits_longer_than_a_new_host_lives_whose_agent_is_restarted(string release) => CutOffAsync(
        release,
        Core.WatchdogTiming.Wait(new Core.Timers().QuorumTimeout, TimeSpan.FromSeconds(10), staysOpen: true),
        afterTheCut: () => Lab.KillAsync(Host, "agent"));
}

/// <summary>A member of 0.7.0 knows nothing of failed links, and must still wait for the longer time.</summary>
[Trait("Length", "Long")]
public sealed class FailedLinkWatchdogUpgradeTests(SurvivorWithFixedTermsSite site, ITestOutputHelper output)
    : OlderSurvivorTestBase<SurvivorWithFixedTermsSite>(site, output)
{
    [MixedSiteTheory]
    [InlineData("0.7.0")]
    public async Task An_older_survivor_waits_longer_than_a_new_host_lives_whose_second_link_has_failed(string release)
    {
        var lab = new SiteDescription();
        await Site.ConfigureAsync($$"""
            {{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}}
            cluster.links.direct { {{Host}} = "{{lab.DirectAddress(Host)}}", {{Survivor}} = "{{lab.DirectAddress(Survivor)}}" }
            cluster.hosts.{{Host}}.watchdog.takeover-within = 127s
            """);
        await Lab.AskAsync("cable", Host, "direct", "down");
        await Running.AwaitAsync("the longer times", HasLongerTimesAsync, TimeSpan.FromMinutes(5));

        var longestLife = Core.WatchdogTiming.Wait(Core.NewSiteSettings.FeedForWithOneLink, TimeSpan.FromSeconds(10), staysOpen: true);
        await CutOffAsync(release, longestLife);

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
    protected async Task CutOffAsync(string release, TimeSpan longestLife, Func<Task>? afterTheCut = null)
    {
        var boot = (await Lab.StatusAsync())[Host].BootId;
        await Lab.ChassisAsync("silent", "on");
        var fault = await Lab.IsolateAsync(Host, alsoFromChassis: true);
        if (afterTheCut is not null) await afterTheCut();
        await Running.AwaitAsync(
            $"the watchdog to reset {Host}", async () => (await Lab.StatusAsync())[Host].BootId != boot, TimeSpan.FromMinutes(5));
        var livedMs = ActorHa.Lab.Guests.LabClock.Now - fault.AtMs;
        var recovery = await RecoveredAsync(fault, TimeSpan.FromMinutes(3));
        Report($"beside {release}: reset after {livedMs / 1000:0.0} s, proven off after {recovery.Proven / 1000:0.0} s");

        var proof = Assert.Single(await HistoryAsync(), entry => entry.Command == "watchdog-expired");
        Assert.StartsWith(Survivor, proof.Who);
        Assert.True(recovery.Proven > Math.Max(livedMs, longestLife.TotalMilliseconds), $"{recovery}");
        Assert.True((await Lab.RefereeAsync()).Clean);
        Site.IsUnfinished = false;
    }
}

public sealed class SurvivorWithoutFeedForSite() : OlderSurvivorSite("0.5.0");

public sealed class SurvivorWithoutEchoesSite() : OlderSurvivorSite("0.6.0");

public sealed class SurvivorWithFixedTermsSite() : OlderSurvivorSite("0.7.0")
{
    protected override SiteDescription Describe(SiteDescription site) => base.Describe(site) with { DirectLink = true };
}

/// <summary>applejack has today's agent and a drilled watchdog. rainbowdash has a released agent, which cannot use the lab's.</summary>
public abstract class OlderSurvivorSite(string release) : SiteUnderTest
{
    protected override string Agent => LinkOf("{host}");

    protected override string? Missing => ReleasedVersion.Missing;

    protected override SiteDescription Describe(SiteDescription site)
    {
        var older = Path.Combine(ReleasedVersion.Programs(release), "actorha-agent.dll");
        var today = Path.Combine(AppContext.BaseDirectory, "actorha-faulty-agent.dll");
        Directory.CreateDirectory(Path.GetDirectoryName(Agent)!);
        foreach (var member in site.Members)
        {
            File.Delete(LinkOf(member.Name));
            File.CreateSymbolicLink(LinkOf(member.Name), member.Name == "rainbowdash" ? older : today);
        }
        return site with { DrilledWatchdogs = ["applejack"] };
    }

    private string LinkOf(string member) => Path.Combine(Paths.Dir, "agents", $"{member}-actorha-agent.dll");
}
