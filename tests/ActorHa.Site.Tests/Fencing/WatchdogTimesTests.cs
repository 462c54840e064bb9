using System.Net.Sockets;
using System.Text;
using ActorHa.Configuration;
using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>What a new site with BMCs and watchdogs survives without a reset, and how long a pulled cord takes.</summary>
[Trait("Length", "Long")]
public sealed class WatchdogTimesTests(NewWatchdogSite site, ITestOutputHelper output) : SiteTests<NewWatchdogSite>(site, output)
{
    private const string Host = "applejack";

    /// <summary>Longer than the short <c>feed-for</c> and the timeout together.</summary>
    private static readonly TimeSpan UntilAReset = TimeSpan.FromSeconds(20);

    [SiteFact]
    public async Task With_a_second_link_only_a_pulled_cord_fails_over_and_after_the_short_wait()
    {
        var lab = new SiteDescription();
        await ConfigureAsync($$"""
            cluster.links.direct { applejack = "{{lab.DirectAddress(Host)}}", rainbowdash = "{{lab.DirectAddress("rainbowdash")}}" }
            """);
        await UntilAsync("the direct link to be up", async () =>
            (await Running.StatusAsync(Host))?.Links?.Contains(new("direct", "rainbowdash", true, false)) == true);

        await SurvivesAsync("a restart of the switch", RestartSwitchAsync);
        await SurvivesAsync("a crash of its agent", () => Lab.KillAsync(Host, "agent"));
        await SurvivesAsync("a stall of 5 s", async () =>
        {
            await Lab.FreezeAsync(Host);
            await Task.Delay(TimeSpan.FromSeconds(5));
            await Lab.ThawAsync(Host);
        });
        await PullCordAsync("a second link", goalSeconds: 36);
    }

    [SiteFact]
    public async Task With_one_link_a_minute_without_a_majority_resets_nobody_and_a_pulled_cord_fails_over()
    {
        await ConfigureAsync("");
        await UntilAsync("the watchdog to be armed with the long time", async () =>
            (await EventsAsync(Host)).Any(e => e is { Name: "WatchdogArmed", Host: Host }));
        await SurvivesAsync("60 s without a majority", RestartSwitchAsync);
        await PullCordAsync("one link", goalSeconds: 100);
    }

    [SiteFact]
    public async Task The_last_host_disarms_and_its_next_agent_takes_the_timer_over_without_a_majority()
    {
        await AwaitArmedAsync();
        await Lab.AskAsync("cable", "witness", "main", "down");
        await UntilAsync("the timer to be idle", async () => await AskTimerAsync("timeout") == "600");
        await Lab.PowerOffAsync("rainbowdash");
        await Lab.KillAsync(Host, "agent");
        await Task.Delay(UntilAReset);
        await UntilAsync("the new agent to hold the timer", async () => await AskTimerAsync("open") == "busy");
        Assert.NotEmpty(await VmProcessesAsync(Host));
        await RenewAsync();
    }

    private async Task<string?> AskTimerAsync(string word)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(LabWatchdog.SocketOf(Site.Paths.Home(Host))));
        await socket.SendAsync(Encoding.ASCII.GetBytes($"{word}\n"));
        using var reader = new StreamReader(new NetworkStream(socket));
        return await reader.ReadLineAsync();
    }

    /// <summary>Applies these links, with the keys that <c>doctor</c> then offers.</summary>
    private async Task ConfigureAsync(string links)
    {
        var text = $"{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}\n{links}\n";
        var offered = NewSiteKeys.MissingIn(ClusterConfigReader.Parse(text).Whole());
        await Site.ConfigureAsync(text + string.Concat(offered.Select(key => $"cluster.{key.Key} = {key.Value}\n")));
    }

    private async Task RestartSwitchAsync()
    {
        string[] members = [Host, "rainbowdash", "witness"];
        foreach (var member in members) await Lab.AskAsync("cable", member, "main", "down");
        await Task.Delay(TimeSpan.FromSeconds(60));
        foreach (var member in members) await Lab.AskAsync("cable", member, "main", "up");
    }

    private async Task SurvivesAsync(string what, Func<Task> fault)
    {
        await AwaitArmedAsync();
        var boot = (await Lab.StatusAsync())[Host].BootId;
        var guests = await VmProcessesAsync(Host);
        await fault();
        await HoldsForAsync(UntilAReset, $"{Host} has survived {what}", async () => (await Lab.StatusAsync())[Host].BootId == boot);
        await Running.AwaitReadyAsync(Say, TimeSpan.FromMinutes(5));
        Assert.Equal(guests, await VmProcessesAsync(Host));
        await NobodyFencedAsync();
        Say($"{Host} has survived {what}");
    }

    private async Task PullCordAsync(string network, int goalSeconds)
    {
        var announced = await AwaitArmedAsync();
        var recovery = await RecoveredAsync(await Lab.PowerOffAsync(Host), TimeSpan.FromMinutes(5));
        Report($"a pulled cord with {network}: proven after {recovery.Proven / 1000:0.0} s, started after {recovery.Started / 1000:0.0} s "
            + $"(announced {announced:0.0} s, the goal is {goalSeconds} s)");
        var proof = Assert.Single(await EventsAsync("witness"), e => e.Name == "HostFenced");
        Assert.Equal("watchdog", proof.Json.GetProperty("proof").GetProperty("method").GetString());
        Assert.InRange(announced, 0, goalSeconds);
        var wait = TimeSpan.FromSeconds(announced) - Core.NewSiteSettings.SuspectAfter;
        Assert.True(recovery.Proven - recovery.Noticed >= wait.TotalMilliseconds, $"{recovery}");
        await RenewAsync();
    }

    /// <summary>Returns the failover's time in seconds, as the status announces it.</summary>
    private async Task<double> AwaitArmedAsync()
    {
        Ports.Api.WatchdogDto? watchdog = null;
        await UntilAsync("the watchdog to be armed", async () =>
        {
            watchdog = (await Running.StatusAsync(Host))?.Members.Single(member => member.Name == Host).Protection?.Watchdog;
            return watchdog is { WhyNot: null };
        });
        return watchdog!.FailoverSeconds;
    }
}

/// <summary>BMCs that die with their hosts, a drilled watchdog under the guests, and a direct cable that is not configured yet.</summary>
public sealed class NewWatchdogSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(AppContext.BaseDirectory, "actorha-faulty-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) => site with
    {
        Device = "redfish",
        BmcsDieWithHosts = true,
        DirectLink = true,
        DrilledWatchdogs = ["applejack"],
    };
}
